// A shard may wait for the headers of only six responses at once. A slow origin must not take them all.

import type { ServerResponse } from "node:http";
import { describe, expect, test } from "vitest";
import { CACHEABLE, useSite } from "./fixture/site.node.ts";

const site = useSite({
  regions: { weur: { shards: 1 } },
  routes: [{ name: "stored", origin: "site", match: { paths: ["/stored"] }, edgeCache: "never" }],
});

test.each([
  ["count", true],
  ["do not count", false],
])("a shard renews its lease while its origin is silent, if calls to objects %s", async (_, callsAreConnections) => {
  const { platform } = site;
  await platform.set({ rules: { callsAreConnections } });
  site.serve("/stored", (_, response) => response.writeHead(200, CACHEABLE).end("stored"));
  await platform.store("/stored");
  const respond = (response: ServerResponse) => response.writeHead(200, CACHEABLE).end("late");
  const waiting: ServerResponse[] = [];
  const paths = Array.from({ length: 24 }, (_, index) => `/slow/${callsAreConnections}/${index}`);
  for (const path of paths) site.serve(path, (_, response) => waiting.push(response));
  const slow = Promise.all(paths.map((path) => platform.fetch(path)));
  // Fetchers send the requests for which the shard has no connection.
  await expect.poll(() => waiting.length).toBe(paths.length);

  await platform.calls();
  // A shard requests one lease at a time, so the third request shows that two were granted.
  for (let renewals = 0; renewals < 3;) {
    expect((await platform.fetch("/stored")).headers["cache-status"]).toMatch(/^meridian-shard;hit;ttl=\d+$/);
    renewals += (await platform.calls()).all.filter(({ path }) => path === "/sync").length;
  }

  for (const path of paths) site.serve(path, (_, response) => respond(response));
  waiting.forEach(respond);
  expect((await slow).map(({ text }) => text)).toEqual(paths.map(() => "late"));
});

describe("with MERIDIAN_CONNECTIONS", () => {
  const options = { rules: { connections: false }, bindings: { MERIDIAN_CONNECTIONS: "unlimited" } };
  const lifted = useSite({ regions: { weur: { shards: 1 } } }, options);

  test("a shard sends all requests itself", async () => {
    const waiting = [];
    lifted.serve("/slow", (_, response) => waiting.push(response));
    const slow = Promise.all(Array.from({ length: 12 }, (_, page) => lifted.platform.fetch(`/slow?${page}`)));
    await expect.poll(() => waiting.length).toBe(12);
    for (const response of waiting) response.writeHead(200, { "cache-control": "no-store" }).end();
    for (const { headers } of await slow) expect(headers["cache-status"]).toMatch(/^meridian-shard/);
    expect(await lifted.platform.objects("fetcher")).toEqual([]);
  });
});
