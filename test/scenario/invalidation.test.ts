// What an unsafe request invalidates (RFC 9111 section 4.4, RFC 9875), with real processes: at once in its own region
// and at the shield; in the other regions only on a route that sends it everywhere, through the purge log.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/tools/testing/cdn.node.ts";

let version = 1;
/** Every page belongs to the group "prices" and is fresh for an hour. A POST invalidates that group. */
const origin = createServer((request, response) => {
  if (request.method === "POST") {
    version += 1;
    response.writeHead(200, { "cache-group-invalidation": '"prices"' }).end("changed");
  } else {
    response.writeHead(200, { "cache-control": "max-age=3600", "cache-groups": '"prices"' }).end(`version ${version}`);
  }
});
let cdn: Cdn;

beforeAll(async () => {
  await new Promise<void>((resolve) => {
    origin.listen(0, "127.0.0.1", resolve);
  });
  cdn = await startCdn({
    config: {
      origins: { shop: { url: `http://127.0.0.1:${(origin.address() as AddressInfo).port}`, shield: "enam" } },
      regions: { weur: {}, enam: {}, apac: {} },
      routes: [
        { name: "loud", origin: "shop", match: { paths: ["/loud/*"] }, invalidation: "everywhere" },
        { name: "pages", origin: "shop" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.stop();
  origin.close();
});

const textOf = async (response: Promise<Response>) => (await response).text();

test("a group is invalidated at once in its region and at the shield, and expires elsewhere", async () => {
  const before = await textOf(cdn.cached("/a", { from: "DE" }));
  expect(await textOf(cdn.cached("/a", { from: "JP" }))).toBe(before);
  expect(await textOf(cdn.fetch("/order", { method: "POST", from: "DE" }))).toBe("changed");
  const after = await cdn.fetch("/a", { from: "DE" });
  expect(await after.text()).not.toBe(before);
  expect(after.headers.get("cache-status")).toMatch(/meridian-shield;fwd=uri-miss.*meridian-shard;fwd=uri-miss/);
  expect(await textOf(cdn.fetch("/a", { from: "JP" }))).toBe(before);
});

test("on a route that says so it is invalidated everywhere, as a purge in the log", async () => {
  const before = await textOf(cdn.cached("/loud/a", { from: "JP" }));
  await cdn.fetch("/loud/order", { method: "POST", from: "DE" });
  const { api, token } = cdn.control;
  const listed = await fetch(`${api}/v1/purges`, { headers: { authorization: `Bearer ${token}` } });
  const [purge] = ((await listed.json()) as { purges: { id: string; by: string; scopes: object }[] }).purges;
  expect(purge?.by).toBe("route:loud");
  expect(JSON.stringify(purge?.scopes)).toContain("prices");
  const demand = { "meridian-min-purge": purge?.id ?? "" };
  expect(await textOf(cdn.fetch("/loud/a", { from: "JP", headers: demand }))).not.toBe(before);
});
