// Requests in which no cache takes part go from the edge straight to the origin, in the real runtime: which objects are
// called, and that a client that writes and then reads never gets the old response.

import type { ServerResponse } from "node:http";
import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { rudeHeaders } from "../fixtures/rude-errors.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

let version = 1;
/** POSTs to `/held` that wait for `release`. */
const held: ServerResponse[] = [];
const origin = await serve(async (request, response) => {
  if (request.method === "GET") {
    response.writeHead(200, { "cache-control": "max-age=3600" }).end(`version ${version}`);
    return;
  }
  let length = 0;
  for await (const piece of request) length += piece.length;
  if (request.url === "/none") return void response.writeHead(404, rudeHeaders()).end();
  version += 1;
  if (request.url === "/held") held.push(response);
  else if (request.url === "/group") response.writeHead(204, { "cache-group-invalidation": '"pages"' }).end();
  else response.writeHead(200).end(`took ${length}`);
});

let miniflare: Miniflare;
let door: URL;
beforeAll(async () => {
  miniflare = await launchScript(new URL("./objects/recorded.worker.ts", import.meta.url), {
    origins: { shop: { url: origin.url, shield: "enam" } },
    regions: { weur: { shards: 2 }, enam: { shards: 1 }, apac: { shards: 1 } },
    routes: [
      { name: "live", origin: "shop", match: { paths: ["/live/*"] }, mode: "bypass" },
      { name: "bound", origin: "shop", match: { paths: ["/bound/*"] }, residency: ["weur"] },
      { name: "all", origin: "shop", edgeCache: "never" },
    ],
  });
  door = await miniflare.ready;
  await order("/started");
  // The second request ends only after the fill that follows the scout.
  for (const _ of ["scout", "fill"]) await visit("/page");
});
afterAll(() => miniflare?.dispose());

const order = async (path: string): Promise<Response> => fetch(new URL(path, door));
/** Requests to shards, purges and returns to the shield since the last call. Hubs gossip and grant leases at times of their own. */
const recorded = async (): Promise<string[]> =>
  ((await (await order("/recorded")).json()) as string[]).filter((one) => /^shard|\/(purges|reshield)$/.test(one));

/** A client in Amsterdam, so in weur. */
async function visit(path: string, body?: string, method = body === undefined ? "GET" : "POST") {
  const cf = { country: "NL", continent: "EU", colo: "AMS" };
  const init = { method, cf, ...(body === undefined ? {} : { body, duplex: "half" }) };
  const response = await miniflare.dispatchFetch(new URL(path, door), init as never);
  return {
    status: response.status,
    text: await response.text(),
    cache: response.headers.get("cache-status"),
    response,
  };
}

beforeEach(async () => {
  for (const index of [0, 1]) await order(`/relieve/shard:weur:${index}`);
  await recorded();
});

describe("no object is called", () => {
  test.each([
    ["a GET on a bypass route", "/live/a", undefined],
    ["an unsafe request that failed", "/none", "x"],
    ["an unsafe request on a bypass route, where nothing is stored", "/live/a", "x"],
  ])("for %s", async (_case, path, body) => {
    // An edge that has not heard of a shard for half a minute first requests its version of the configuration.
    await visit("/page");
    await recorded();
    const { cache, response } = await visit(path, body);
    expect(cache).toMatch(/^meridian-edge;fwd=(?:bypass|method);fwd-status=\d+$/);
    expect(response.headers.get("server-timing")).toMatch(/^edge;dur=\d+, route;dur=\d+, origin;dur=\d+$/);
    expect(await recorded()).toEqual([]);
  });
});

describe("a client that writes", () => {
  beforeAll(async () => {
    // A hub unshields no URL in its first seconds. Once it does, both shards have a change before the shield.
    let calls: string[] = [];
    const write = async (): Promise<void> => {
      await visit("/first", "x");
      calls = await recorded();
      const early = calls.slice(0, [...calls, "shard:enam:0 /forget"].indexOf("shard:enam:0 /forget"));
      expect(early).toEqual(expect.arrayContaining(["shard:weur:0 /forget", "shard:weur:1 /forget"]));
    };
    await vi.waitFor(write, { interval: 300, timeout: 60_000 });
    await vi.waitUntil(async () => [...calls, ...(await recorded())].includes("hub:weur /reshield"), 60_000);
  });

  test("gets the new response right after, from every shard of its region, while the shield lacks the change", async () => {
    const before = await visit("/page");
    expect((await visit("/page")).cache).toMatch(/^meridian-shard;hit/);
    await order("/hold/shard:enam:0");
    await recorded();
    expect((await visit("/page", "x".repeat(100_000))).text).toBe("took 100000");
    expect(await recorded()).toEqual(expect.arrayContaining(["shard:weur:0 /forget", "shard:weur:1 /forget"]));
    const after = await visit("/page");
    expect(after.text).toBe(`version ${version}`);
    expect(after.text).not.toBe(before.text);
    expect(after.cache).not.toContain("meridian-shield");
    expect(await recorded()).not.toContain("hub:weur /reshield");
    await order("/relieve/shard:enam:0");
    await expect.poll(recorded).toContain("hub:weur /reshield");
  });

  test("gets no response before the shield has invalidated a changed group", async () => {
    await order("/hold/shard:enam:0");
    let hasResponded = false;
    const writing = visit("/group", "x").then(() => {
      hasResponded = true;
    });
    await expect.poll(recorded).toContain("shard:enam:0 /forget");
    expect(hasResponded).toBe(false);
    await order("/relieve/shard:enam:0");
    await writing;
  });

  test("gets its response even if a shard cannot be notified, and the change becomes a purge", async () => {
    await visit("/other");
    for (const index of [0, 1]) await order(`/overload/shard:weur:${index}`);
    await recorded();
    const { status, cache } = await visit("/other", "x");
    expect([status, cache]).toEqual([200, "meridian-edge;fwd=method;fwd-status=200;detail=invalidation-delayed"]);
    expect(await recorded()).toContainEqual(expect.stringMatching(/^hub:\w+ \/purges$/));
  });

  test("goes through shards on a route with residency", async () => {
    expect((await visit("/bound/a", "x")).cache).toMatch(/^meridian-shard;fwd=method/);
    expect((await recorded()).filter((one) => one.endsWith("/request"))).toHaveLength(1);
  });
});

test("requests of one isolate do not wait for each other, whatever their number", async () => {
  const waiting = visit("/held", "x");
  await expect.poll(() => held.length).toBe(1);
  const others = await Promise.all(
    Array.from({ length: 40 }, (_, index) => visit(`/live/${index}`, "y".repeat(index + 1))),
  );
  expect(others.map(({ text }) => text)).toEqual(others.map((_, index) => `took ${index + 1}`));
  held.pop()?.writeHead(200).end("released");
  expect((await waiting).text).toBe("released");
});
