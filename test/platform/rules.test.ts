// The fixture itself: each rule has its effect while it is on, and only then. The script is a small one that
// reports what happens to it.

import type { ServerResponse } from "node:http";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { RULES, type Rules } from "./fixture/rules.ts";
import { useSite } from "./fixture/site.node.ts";

const site = useSite({}, { entry: new URL("./rules/probe.worker.ts", import.meta.url), isNew: true });
beforeEach(() => site.platform.set({ rules: RULES }));

const ORIGIN = "https://origin.example.com";
const PACKED = gzipSync("text");

site.serve("/tagged", (_, response) => response.writeHead(200, { "cache-tag": "a", "surrogate-key": "b" }).end());
site.serve("/page", (_, response) => response.writeHead(200, { "content-type": "text/html", etag: '"1"' }).end());
site.serve("/text", (_, response) =>
  response.writeHead(200, { "content-type": "text/plain", "content-length": 48, etag: '"1"' }).end("a".repeat(48)),
);
site.serve("/style.css", (_, response) => response.end("p {}"));
site.serve("/broken", (_, response) => response.destroy());
for (const status of [200, 206])
  site.serve(`/${status}`, (_, response) =>
    response.writeHead(status, { "content-encoding": "gzip", "content-length": PACKED.length }).end(PACKED),
  );
site.serve("/requested", ({ headers }, response) =>
  response.writeHead(200, { requested: headers["accept-encoding"] }).end(),
);

const get = (path: string) => site.platform.fetch(path, { headers: { "accept-encoding": "deflate" } });
const textOf = async (path: string) => (await get(path)).text;
const jsonOf = async (path: string) => JSON.parse(await textOf(path));

/** The headers of the response to the script's `fetch`. */
const headersOf = (url: string, init = {}) =>
  jsonOf(`/fields?${new URLSearchParams({ url, init: JSON.stringify(init) })}`);

async function isSecondFetchCached(init = {}): Promise<boolean> {
  await get(`/relay?url=${ORIGIN}/style.css`);
  return (await headersOf(`${ORIGIN}/style.css`, init))["cf-cache-status"] === "HIT";
}

/** What the origin is asked for if the script accepts no encoding, and what the script then sees of a body in gzip. */
async function withoutEncodings(): Promise<unknown> {
  const plain = { "accept-encoding": "identity" };
  const requested = [];
  for (const origin of [ORIGIN, "http://origin.example.com"])
    for (const headers of [plain, { ...plain, range: "bytes=0-0" }])
      requested.push((await headersOf(`${origin}/requested`, { headers })).requested);
  const arrivalOf = async (status: number) => {
    const headers = await headersOf(`http://origin.example.com/${status}`, { headers: plain });
    return [headers["content-encoding"], "content-length" in headers];
  };
  return { requested, whole: await arrivalOf(200), part: await arrivalOf(206) };
}

let objects = 0;
/** The number of an object that has not started yet. */
const newObject = (): number => ++objects;

function callsInARow(count: number): Promise<string> {
  const object = newObject();
  return textOf(`/object/${object}/calls?count=${count}&url=shard:weur:${object}`);
}

/** Whether an object's call to another one gets its response while six of its fetches wait for headers. */
async function doesCallReturnFirst(): Promise<boolean> {
  const [object, waiting] = [newObject(), [] as ServerResponse[]];
  site.serve("/held", (_, response) => waiting.push(response));
  const fetches = get(`/object/${object}/together?count=6&url=${ORIGIN}/held`);
  await expect.poll(() => waiting.length).toBe(6);
  const callee = `shard:weur:${newObject()}`;
  await site.platform.calls();
  const call = get(`/object/${object}/calls?count=1&url=${callee}`);
  await expect.poll(async () => (await site.platform.calls()).all.some(({ to }) => to === callee)).toBe(true);
  // A call that was sent has arrived by the time a later one has its response.
  await get(`/object/${newObject()}/visits`);
  const hasArrived = (await site.platform.objects()).includes(callee);
  for (const response of waiting) response.end();
  await Promise.all([fetches, call]);
  return hasArrived;
}

/** How many of seven fetches reach an origin that holds its headers back. */
async function fetchesAtOnce(): Promise<number> {
  const waiting: ServerResponse[] = [];
  site.serve("/held", (_, response) => waiting.push(response));
  const before = site.platform.fetched.length;
  const fetches = get(`/together?count=7&url=${ORIGIN}/held`);
  await expect.poll(() => waiting.length).toBeGreaterThanOrEqual(6);
  // Another invocation's fetch leaves after all that the first one has sent.
  await get(`/fields?url=${ORIGIN}/tagged`);
  const count = site.platform.fetched.length - before - 1;
  // Headers are enough to free a connection.
  waiting[0]?.flushHeaders();
  await expect.poll(() => waiting.length).toBe(7);
  for (const response of waiting) response.end();
  await fetches;
  return count;
}

async function visitsInTwoObjects(): Promise<number> {
  const first = Number(await textOf(`/object/${newObject()}/visits`));
  return Number(await textOf(`/object/${newObject()}/visits`)) - first;
}

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);

/** For each rule: an observation, and its result with the rule and without it. */
const OBSERVED: Record<keyof Rules, readonly [observe: () => Promise<unknown>, on: unknown, off: unknown]> = {
  removedHeaders: [async () => (await headersOf(`${ORIGIN}/tagged`))["cache-tag"], undefined, "a"],
  acceptEncoding: [
    () => jsonOf("/request").then((seen) => [seen["accept-encoding"], seen.cf.clientAcceptEncoding]),
    ["br, gzip", "deflate"],
    ["deflate", undefined],
  ],
  conversion: [
    () => Promise.all([200, 206].map(async (status) => (await get(`/relay?url=${ORIGIN}/${status}`)).body)),
    [Buffer.from("text"), PACKED],
    [PACKED, PACKED],
  ],
  originEncodings: [
    withoutEncodings,
    { requested: ["gzip, br", "identity", "gzip", "gzip"], whole: [undefined, false], part: ["gzip", true] },
    { requested: Array(4).fill("identity"), whole: ["gzip", true], part: ["gzip", true] },
  ],
  compression: [
    async () => {
      const headers = await headersOf(`${ORIGIN}/text`, { headers: { "accept-encoding": "gzip" } });
      return [headers["content-encoding"], headers["content-length"], headers.etag];
    },
    ["gzip", undefined, 'W/"1"'],
    [undefined, "48", '"1"'],
  ],
  clientCookies: [async () => (await get("/visits")).headers["set-cookie"], [matching(/^__cf_bm=door/)], undefined],
  originCookies: [
    async () => (await headersOf(`${ORIGIN}/tagged`))["set-cookie"],
    matching(/^__cf_bm=origin/),
    undefined,
  ],
  clientHeaders: [async () => (await jsonOf("/request"))["cf-connecting-ip"], matching(/^203\.0\.113\./), undefined],
  failureStatuses: [() => textOf(`/relay?url=${ORIGIN}/broken`), "error code: 520", matching(/connection lost/)],
  callDepth: [
    async () => [await callsInARow(14), await callsInARow(15)],
    ["done", matching(/depth limit exceeded/)],
    ["done", "done"],
  ],
  newestRequest: [() => callsInARow(15), matching(/depth limit exceeded/), "done"],
  zoneCache: [isSecondFetchCached, true, false],
  cacheBypass: [() => isSecondFetchCached({ cache: "no-store" }), false, true],
  emailObfuscation: [async () => (await headersOf(`${ORIGIN}/page`)).etag, undefined, '"1"'],
  resolveOverride: [
    async () =>
      (await headersOf("https://unlisted.invalid/page", { cf: { resolveOverride: "origin.example.com" } })).etag,
    '"1"',
    undefined,
  ],
  connections: [fetchesAtOnce, 6, 7],
  sharedConnections: [doesCallReturnFirst, false, true],
  callsAreConnections: [doesCallReturnFirst, false, true],
  separateMemory: [visitsInTwoObjects, 0, 1],
  heldClock: [
    () => jsonOf(`/object/${newObject()}/late-timer?count=200&url=${ORIGIN}/tagged`),
    [true, true, false],
    [false, false, false],
  ],
  rowSize: [
    async () => [await textOf("/object/0/row?count=2000000"), await textOf("/object/0/row?count=2000001")],
    ["done", matching(/SQLITE_TOOBIG/)],
    ["done", "done"],
  ],
};

test.each(Object.entries(OBSERVED))("the rule %s holds until it is switched off", async (rule, [observe, on, off]) => {
  await site.platform.set({ rules: { [rule]: true } });
  expect(await observe()).toEqual(on);
  await site.platform.set({ rules: { [rule]: false } });
  expect(await observe()).toEqual(off);
});

test("code without an asynchronous context can clear and start timers", async () => {
  // A snapshot of the context is valid only in the request that evaluated the script.
  await site.platform.newEdges();
  expect(await textOf("/timers-without-context")).toBe("started,later");
});

test("a test can read the deepest call, and those that were refused", async () => {
  await site.platform.calls();
  await callsInARow(20);
  expect(await site.platform.calls()).toMatchObject({ deepest: 17, refused: [{ path: "/visits", depth: 17 }] });
});

test("an object finds its memory again after an eviction, but not after a move, until it returns", async () => {
  const { platform } = site;
  const visit = () => textOf("/object/moving/visits");
  const seen = [await visit()];
  await platform.evict("shard:weur:moving");
  seen.push(await visit());
  await platform.move("shard:weur:moving", () => "elsewhere");
  seen.push(await visit());
  await platform.move("shard:weur:moving", (name) => name);
  expect([...seen, await visit()]).toEqual(["1", "2", "1", "3"]);
});

test("a name that the test has not listed is not resolved", async () => {
  expect((await get("/relay?url=https://unlisted.invalid/")).status).toBe(530);
});
