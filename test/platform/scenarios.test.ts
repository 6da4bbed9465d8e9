// The main scenarios, with the deployed script in three regions under all of the platform's rules.

import { hash } from "node:crypto";
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { brotliDecompressSync } from "node:zlib";
import { afterEach, expect, test } from "vitest";
import type { Explanation } from "../../config/runtime/explain/explanation-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { LONG_POLL_MILLIS } from "../../edge/shard/fetch/observations.ts";
import { closedPort } from "../fixtures/free-ports.node.ts";
import { SITE } from "./fixture/platform.node.ts";
import { CACHEABLE, THREE_REGIONS, useSite } from "./fixture/site.node.ts";
import { regionOf } from "./fixture/wire.ts";

const site = useSite(
  {
    origins: {
      stopped: { url: "https://stopped.example.com", place: "weur" },
      unknown: { url: "https://unknown.example.com", place: "weur" },
      breaking: { url: "https://origin.example.com", place: "weur" },
    },
    regions: { weur: { jurisdiction: "eu" }, enam: {}, apac: {} },
    routes: [
      ...["stopped", "unknown"].map((name) => ({ name, origin: name, match: { paths: [`/${name}/*`] } })),
      // A response that is never fresh is shared only with `sameForAll`.
      { name: "breaking", origin: "breaking", match: { paths: ["/breaking/*"] }, sameForAll: true },
      { name: "bound", origin: "site", match: { paths: ["/bound/*"] }, residency: ["weur"] },
    ],
  },
  { farMillis: 20, names: { "stopped.example.com": `http://127.0.0.1:${await closedPort()}` } },
);

afterEach(async () => expect((await site.platform.calls()).refused).toEqual([]));

/** A page whose text a test changes. */
function page(path: string, headers: Record<string, string> = {}) {
  const state = { text: "first" };
  const requests = site.serve(path, (_, response) =>
    response.writeHead(200, { ...CACHEABLE, ...headers }).end(state.text),
  );
  return Object.assign(state, { requests });
}

const everywhere = (path: string) => Promise.all(THREE_REGIONS.map((from) => site.platform.fetch(path, { from })));
const storeEverywhere = (path: string) => Promise.all(THREE_REGIONS.map((from) => site.platform.store(path, { from })));
const textsOf = async (path: string) => (await everywhere(path)).map(({ text }) => text);
const inAll = (text: string) => THREE_REGIONS.map(() => text);

/** What `explain` says about the shield's region, for a request without any header. */
async function atShield(path: string) {
  const { live }: Explanation = JSON.parse((await site.platform.api(`/v1/explain?live=true&url=${SITE}${path}`)).text);
  return live?.find(({ region }) => region === "weur");
}

test("the first request without any header is a scout, and is explained as one", async () => {
  page("/bare");
  expect((await atShield("/bare"))?.next.cause).toBe("scout");
  expect((await site.platform.fetch("/bare")).headers["cache-status"]).toMatch(/;detail=scout$/);
});

test("a page costs a scout and a fill, and is then a hit in each client's own region", async () => {
  const { requests } = page("/page");
  await storeEverywhere("/page");
  const responses = await everywhere("/page");
  expect(responses.map(({ headers }) => headers["meridian-region"])).toEqual(THREE_REGIONS);
  for (const { headers } of responses) expect(headers["cache-status"]).toMatch(/;hit/);
  expect(requests).toHaveLength(2);
});

test("a crowd in three regions costs the origin a scout and a fill", async () => {
  const { platform } = site;
  const waiting: ServerResponse[] = [];
  const scouts = site.serve("/crowd", (_, response) => waiting.push(response));
  await platform.calls();
  const crowd = Promise.all(Array.from({ length: 30 }, () => textsOf("/crowd")));
  let arrived = 0;
  const countArrived = async (): Promise<number> => {
    const { all } = await platform.calls();
    arrived += all.filter(({ from, path }) => from.startsWith("edge") && path === "/request").length;
    return Math.min(arrived, THREE_REGIONS.length * waiting.length);
  };
  // Each region gets one request from the edge, for all of its clients.
  await expect.poll(countArrived).toBe(THREE_REGIONS.length);
  const respond = (response: ServerResponse) => response.writeHead(200, CACHEABLE).end("for all");
  const fills = site.serve("/crowd", (_, response) => respond(response));
  waiting.forEach(respond);
  expect((await crowd).flat()).toEqual(Array(90).fill("for all"));
  expect([scouts.length, fills.length]).toEqual([1, 1]);
});

test("many cold pages at once all arrive, although each shard has only six connections", async () => {
  site.serve("/cold", ({ url }, response) => response.writeHead(200, CACHEABLE).end(url));
  const paths = Array.from({ length: 32 }, (_, index) => `/cold?page=${index}`);
  expect(await Promise.all(paths.map(textsOf))).toEqual(paths.map(inAll));
});

test("many cold files at once cost a scout and a fill each, which need connections too", async () => {
  const requestedPaths: string[] = [];
  site.serve("/cold.png", ({ method, url = "" }, response) => {
    requestedPaths.push(`${method} ${url}`);
    const headers = { "content-type": "image/png", etag: '"1"', "content-length": url.length };
    response.writeHead(200, { ...CACHEABLE, ...headers }).end(url);
  });
  const paths = Array.from({ length: 16 }, (_, index) => `/cold.png?file=${index}`);
  expect(await Promise.all(paths.map(textsOf))).toEqual(paths.map(inAll));
  await expect
    .poll(() => requestedPaths.toSorted())
    .toEqual(paths.flatMap((path) => [`GET ${path}`, `GET ${path}`]).toSorted());
});

test.each([
  ["URL", "/one/a", { urls: [`${SITE}/one/a`] }],
  ["prefix", "/many/a", { prefixes: [`${SITE}/many/`] }],
])("once a purge by %s is complete, every region has the new page, and keeps others", async (_, path, scope) => {
  const [purged, other] = [page(path), page(`/other${path}`)];
  await Promise.all([storeEverywhere(path), storeEverywhere(`/other${path}`)]);
  purged.text = other.text = "second";
  expect(await site.platform.purge(scope, "apac")).toMatchObject({ state: "complete" });
  expect(await textsOf(path)).toEqual(inAll("second"));
  expect(await textsOf(`/other${path}`)).toEqual(inAll("first"));
});

test("a client that posts to a page then reads the new one", async () => {
  const edited = page("/edited");
  await storeEverywhere("/edited");
  edited.text = "second";
  await site.platform.fetch("/edited", { from: "apac", method: "POST", body: "text=second" });
  expect((await site.platform.fetch("/edited", { from: "apac" })).text).toBe("second");
});

test("if the origin breaks its connections, clients get the stale page instead of the platform's error", async () => {
  page("/breaking/page", { "cache-control": "max-age=0, stale-if-error=3600", etag: '"1"' });
  await storeEverywhere("/breaking/page");
  const requests = site.serve("/breaking/page", (_, response) => response.destroy());
  expect(await textsOf("/breaking/page")).toEqual(inAll("first"));
  expect(requests.length).toBeGreaterThan(0);
});

test.each([
  ["stopped", "connection_refused"],
  ["unknown", "dns_error"],
])("the platform's status for the %s origin becomes a 502 that names %s", async (origin, error) => {
  for (const method of ["GET", "POST"]) {
    const { status, headers } = await site.platform.fetch(`/${origin}/page`, { method, from: "enam" });
    expect([status, headers["proxy-status"]]).toEqual([502, expect.stringContaining(error)]);
  }
});

test("one fill of a plain text is enough, and each client gets it in its own encoding", async ({ onTestFinished }) => {
  await site.platform.set({ rules: { compression: false } });
  onTestFinished(() => site.platform.set({ rules: { compression: true } }));
  const text = "A line of text.\n".repeat(10_000);
  const { requests } = Object.assign(page("/text"), { text });
  const options = { from: "enam", headers: { "accept-encoding": "gzip, br, zstd" } } as const;
  await site.platform.store("/text", options);
  const packed = await site.platform.fetch("/text", options);
  expect(packed.headers["content-encoding"]).toBe("br");
  expect(brotliDecompressSync(packed.body).toString()).toBe(text);
  expect(await textsOf("/text")).toEqual(inAll(text));
  expect(requests).toHaveLength(2);
});

test("a WebSocket reaches the origin, and the origin's message the client", async () => {
  site.serve("/socket", ({ headers, socket }) => {
    const key = `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    const accept = `Sec-WebSocket-Accept: ${hash("sha1", key, "base64")}`;
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n${accept}\r\n\r\n`);
    // One text frame of five bytes (RFC 6455 section 5.2).
    socket.write(Buffer.from("\x81\x05hello", "latin1"));
  });
  const socket = new WebSocket(`${site.platform.url.replace("http", "ws")}/socket`);
  expect(await once(socket, "message")).toMatchObject([{ data: "hello" }]);
  socket.close();
});

// The objects on the way are billed while they wait.
test.each<[string, string, RegionId, Record<string, string>]>([
  ["a scout in the shield's region", "/near", "weur", {}],
  ["a scout from another region", "/far", "apac", {}],
  ["a request for events", "/events", "apac", { accept: "text/event-stream" }],
  ["a request for events under residency", "/bound/events", "apac", { accept: "text/event-stream" }],
])("a silent event stream ends at the origin when its client leaves: %s", async (_name, path, from, headers) => {
  const closed = Promise.withResolvers<unknown>();
  site.serve(path, (_request, response) => {
    closed.resolve(once(response, "close"));
    response.writeHead(200, { "content-type": "text/event-stream" }).write("data: first\n\n");
  });
  const { text } = await site.platform.fetch(path, { from, headers, leavesAfterBytes: 1 });
  expect(text).toBe("data: first\n\n");
  await closed.promise;
});

test("a bound route is handled only within its jurisdiction, even if that cannot be reached", async () => {
  const { platform } = site;
  page("/bound/page");
  await platform.calls();
  expect(await textsOf("/bound/page")).toEqual(inAll("first"));
  await platform.set({ unreachable: ["weur"] });
  const { status } = await platform.fetch("/bound/page", { from: "apac" });
  await platform.set({ unreachable: [] });
  expect(status).toBe(503);
  const requests = (await platform.calls()).all.filter(({ path }) => path === "/request");
  expect(new Set(requests.map(({ to, jurisdiction }) => `${regionOf(to)} ${jurisdiction}`))).toEqual(
    new Set(["weur eu"]),
  );
});

test("after a restart, stored pages come from disk, and purged ones do not come back", async () => {
  const { platform } = site;
  const [unpurged, purged] = [page("/kept"), page("/purged")];
  const tiersAtShield = async (path: string) => (await atShield(path))?.stored.flatMap(({ tiers }) => tiers);
  for (const path of ["/kept", "/purged"]) {
    // A shard writes what is used again.
    await storeEverywhere(path);
    await expect.poll(() => tiersAtShield(path)).toContain("disk");
  }
  unpurged.text = purged.text = "second";
  expect(await platform.purge({ urls: [`${SITE}/purged`] })).toMatchObject({ state: "complete" });
  await platform.restart();
  expect(await textsOf("/kept")).toEqual(inAll("first"));
  expect(await textsOf("/purged")).toEqual(inAll("second"));
});

test("shards that tell each other of many long polls still reach their hub", async () => {
  const { platform } = site;
  const held: ServerResponse[] = [];
  const respond = (response: ServerResponse) => response.writeHead(200, CACHEABLE).end("late");
  const textsAt = (path: string) =>
    Promise.all(
      Array.from({ length: 24 }, async (_, n) => (await platform.fetch(`${path}?${n}`, { from: "weur" })).text),
    );
  const scouted = new Set<string | undefined>();
  site.serve("/late", ({ url }, response) => {
    if (scouted.has(url)) held.push(response);
    else respond(response);
    scouted.add(url);
  });
  const polls = textsAt("/late").then(() => textsAt("/late"));
  await expect.poll(() => held.length).toBeGreaterThanOrEqual(8);
  // Only its duration makes a response a long poll.
  await sleep(LONG_POLL_MILLIS);
  // The warm hint arrives after its receivers' leases have ended.
  await platform.set({ slow: { to: "shard", millis: 6_000 } });
  site.serve("/late", (_, response) => respond(response));
  held.forEach(respond);
  await sleep(4_000);
  await platform.set({ slow: null });
  await polls;
  page("/afterwards");
  expect(await textsAt("/afterwards")).toEqual(Array(24).fill("first"));
});
