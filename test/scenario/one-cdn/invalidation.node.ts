// What an unsafe request invalidates (RFC 9111 section 4.4, RFC 9875), with real processes: at once in its own region
// and at the shield; in the other regions only on a route that sends it everywhere, through the purge log.

import { expect, test } from "vitest";
import { cacheStatusOf, HIT } from "../../fixtures/cluster.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { addSite, cdn } from "./cdn.node.ts";

let version = 1;
/** Every page belongs to the group "prices" and is fresh for an hour. A POST invalidates that group. */
const origin = await serve((request, response) => {
  if (request.method === "POST") {
    version += 1;
    response.writeHead(200, { "cache-group-invalidation": '"prices"' }).end("changed");
  } else {
    response.writeHead(200, { "cache-control": "max-age=3600", "cache-groups": '"prices"' }).end(`version ${version}`);
  }
});

addSite("groups", { url: origin.url, shield: "enam" }, [
  { name: "loud", match: { paths: ["/loud/*"] }, invalidation: "everywhere" },
  { name: "quiet", match: { paths: ["/quiet/*"] } },
]);

test("a group is invalidated at once in its region and at the shield, and expires elsewhere", async () => {
  const { text: before } = await cdn.prime("/quiet/a", "DE");
  expect((await cdn.prime("/quiet/a", "JP")).text).toBe(before);
  expect((await cdn.visit("/quiet/order", "DE", { method: "POST" })).text).toBe("changed");
  const after = await cdn.visit("/quiet/a", "DE");
  expect(after.text).not.toBe(before);
  expect(cacheStatusOf(after)).toMatch(/meridian-shield;fwd=uri-miss.*meridian-shard;fwd=uri-miss/);
  expect((await cdn.visit("/quiet/a", "JP")).text).toBe(before);
});

test("on a route that says so it is invalidated everywhere, as a purge in the log", async () => {
  const { text: before } = await cdn.prime("/loud/a", "JP");
  expect(cacheStatusOf(await cdn.visit("/loud/a", "JP"))).toMatch(HIT);
  await cdn.visit("/loud/order", "DE", { method: "POST" });
  const { json } = await cdn.api("/v1/purges");
  const [purge] = (json as { purges: { id: string; by: string; scopes: object }[] }).purges;
  expect(purge?.by).toBe("route:loud");
  expect(JSON.stringify(purge?.scopes)).toContain("prices");
  const demand = { "meridian-min-purge": purge?.id ?? "" };
  expect((await cdn.visit("/loud/a", "JP", { headers: demand })).text).not.toBe(before);
});
