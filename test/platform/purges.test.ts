// Purges in a deployment. A site's tags arrive in a route's `tagHeader`, and its BAN and PURGE through the relay. The
// zone's own cache is between the deployed script and its origins, and no purge of Meridian reaches it.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { request } from "undici";
import { expect, onTestFinished, test } from "vitest";
import { startRelay } from "../../control-plane/relay/relay.node.ts";
import { SITE } from "./fixture/platform.node.ts";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const site = useSite({
  routes: [
    { name: "drupal", origin: "site", match: { paths: ["/node/*"] }, tagHeader: "Purge-Cache-Tags" },
    { name: "passed", origin: "site", match: { paths: ["/admin/*"] }, tagHeader: "purge-cache-tags", mode: "bypass" },
  ],
});

test("a BAN purges the tags of a route's tagHeader, which clients do not get, and a PURGE its URL", async () => {
  const { platform } = site;
  const paths = ["/node/1", "/node/10", "/other/1", "/other/2", "/admin/1"];
  let version = "old";
  for (const path of paths) {
    const tags = `node_list node:${path.split("/")[2]},rendered`;
    site.serve(path, (_, response) => response.writeHead(200, { ...CACHEABLE, "purge-cache-tags": tags }).end(version));
  }
  const visit = () => Promise.all(paths.map((path) => platform.fetch(path, { from: "apac" })));
  const first = await visit();
  await visit();
  version = "new";

  const state = await mkdtemp(join(tmpdir(), "meridian-relay-"));
  const relay = await startRelay({
    listen: { host: "127.0.0.1", port: 0 },
    endpoint: { api: platform.env.MERIDIAN_API, token: platform.env.MERIDIAN_TOKEN },
    sites: [new URL(SITE).host],
    state,
    log: ({ text }) => console.log(text),
  });
  onTestFinished(() => relay.stop().then(() => rm(state, { recursive: true })));
  const address = `http://127.0.0.1:${relay.address.port}`;
  await (await request(address, { method: "BAN", headers: { "cache-tags": "node:1|node:3" } })).body.dump();
  await (await request(`${address}/other/2`, { method: "PURGE" })).body.dump();

  await expect.poll(async () => (await visit()).map(({ text }) => text)).toEqual(["new", "old", "old", "new", "new"]);
  for (const responses of [first, await visit()]) {
    const hasTags = responses.map(({ headers }) => JSON.stringify(headers).includes("node_list"));
    expect(hasTags).toEqual([false, false, true, true, false]);
  }
});

/** What a client gets for a file that has changed and was purged, and the headers of the origin's last request. */
async function afterChange(path: string) {
  const { platform } = site;
  let version = "old";
  const headers = { ...CACHEABLE, "content-type": "text/css" };
  const requests = site.serve(path, (_, response) => response.writeHead(200, headers).end(version));
  await platform.store(path);
  version = "new";
  expect(await platform.purge({ urls: [`${SITE}${path}`] })).toMatchObject({ state: "complete" });
  return { text: (await platform.fetch(path)).text, originHeaders: requests.at(-1) };
}

test("after a purge, a file comes from the origin and not from the zone's cache", async () => {
  expect(await afterChange("/a.css")).toMatchObject({
    text: "new",
    originHeaders: { "cache-control": "min-fresh=0", pragma: "0" },
  });
});

test("a cache that cannot be bypassed returns the old file", async () => {
  await site.platform.set({ rules: { cacheBypass: false } });
  expect((await afterChange("/b.css")).text).toBe("old");
});
