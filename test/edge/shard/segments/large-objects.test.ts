// Large objects in a shard: the segments that a request fetches, bytes at every boundary, one fetch for many clients,
// and readers of an object that changes, is purged or is truncated.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { MiB } from "../../../../config/runtime/units.ts";
import { flightMemory } from "../../../../edge/body/flight-memory.ts";
import { VERSION_CHECK_MILLIS } from "../../../../edge/segments/large-response.ts";
import { SEGMENT_BYTES, WHOLE_BYTES } from "../../../../edge/segments/segments.ts";
import { bodyOf, bytesOf, LargeOrigin, taken, untilDone } from "../../../fixtures/large-origin.ts";
import { CONFIG, ShardWorld, statusOf } from "../../../fixtures/shard-world.ts";
import { pushPurge } from "../steps.ts";

const SIZE = SEGMENT_BYTES;
const URL_A = { kind: "url", url: "http://site.test/a" } as const;

/** A world with a large object at the origin, and one way to request it. */
function large(total = 4 * SIZE + 1) {
  const origin = new LargeOrigin(total);
  const world = new ShardWorld();
  const get = async (range?: string, headers: Record<string, string> = {}) => {
    const sent = world.send("/a", range === undefined ? headers : { range, ...headers });
    const response = await untilDone(world, origin, sent);
    const read = response.body.kind === "none" ? Promise.resolve(new Uint8Array()) : bodyOf(response);
    read.catch(() => undefined);
    const bytes = await untilDone(world, origin, read);
    await world.settle();
    return { response, bytes, status: response.status, contentRange: response.headers.get("content-range") };
  };
  return { origin, world, get };
}

const sameBytes = (bytes: Uint8Array, version: number, first: number, last: number): boolean =>
  Buffer.compare(bytes, bytesOf(version, first, last)) === 0;

describe("the fetched bytes", () => {
  test("a range of a cold large object costs one segment and nothing else", async () => {
    const { origin, get } = large();
    const got = await get(`bytes=${2 * SIZE + 5}-${2 * SIZE + 9}`);
    expect([got.status, got.contentRange]).toEqual([206, `bytes ${2 * SIZE + 5}-${2 * SIZE + 9}/${origin.total}`]);
    expect(sameBytes(got.bytes, 1, 2 * SIZE + 5, 2 * SIZE + 9)).toBe(true);
    expect(origin.requests).toEqual([`${2 * SIZE}-${3 * SIZE - 1}`]);
    expect(origin.bytesTaken).toBe(SIZE);
  });

  test("fetched segments are stored, and an adjacent range costs only the missing ones", async () => {
    const { origin, get } = large();
    await get(`bytes=${SIZE}-${SIZE}`);
    expect(statusOf((await get(`bytes=${SIZE + 7}-${SIZE + 8}`)).response)).toMatch(/hit/);
    expect(origin.requests).toHaveLength(1);
    const over = await get(`bytes=${2 * SIZE - 2}-${2 * SIZE + 1}`);
    expect(sameBytes(over.bytes, 1, 2 * SIZE - 2, 2 * SIZE + 1)).toBe(true);
    expect(origin.requests.slice(1)).toEqual([`${2 * SIZE}-${3 * SIZE - 1}`]);
  });

  test("a stored head is not a hit if bytes had to be fetched", async () => {
    const { get } = large();
    await get("bytes=0-0");
    expect(statusOf((await get(`bytes=${SIZE}-${SIZE}`)).response)).toMatch(/fwd=partial;fwd-status=206/);
  });

  test("the whole object is fetched once, split as it streams through, and read from the store by the next client", async () => {
    const { origin, get, world } = large();
    const first = await get();
    expect([first.status, sameBytes(first.bytes, 1, 0, origin.total - 1)]).toEqual([200, true]);
    expect(origin.requests).toEqual(["whole"]);
    const second = await get();
    expect(sameBytes(second.bytes, 1, 0, origin.total - 1)).toBe(true);
    expect(statusOf(second.response)).toMatch(/hit;ttl=600/);
    expect(origin.requests).toEqual(["whole"]);
    // The head and five segments.
    expect(world.entries.held.items).toBe(6);
  });

  test("HEAD and conditions are served from the head alone", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    const head = await world.send("/a", {}, {}, "HEAD");
    expect([head.status, head.headers.get("content-length")]).toEqual([200, `${origin.total}`]);
    expect((await world.send("/a", { "if-none-match": '"v1"' })).status).toBe(304);
    expect((await world.send("/a", { range: `bytes=${origin.total}-` })).status).toBe(416);
    expect(origin.requests).toHaveLength(1);
  });

  test("several ranges are sent in one body, each from its own segment", async () => {
    const { origin, get } = large();
    const got = await get(`bytes=${3 * SIZE}-${3 * SIZE + 2},0-1,-1`);
    expect(got.status).toBe(206);
    expect(got.response.headers.get("content-type")).toMatch(/^multipart\/byteranges; boundary=/);
    const text = Buffer.from(got.bytes).toString("latin1");
    expect([...text.matchAll(/Content-Range: (.*)\r/g)].map((match) => match[1])).toEqual([
      `bytes ${3 * SIZE}-${3 * SIZE + 2}/${origin.total}`,
      `bytes 0-1/${origin.total}`,
      `bytes ${origin.total - 1}-${origin.total - 1}/${origin.total}`,
    ]);
    expect(text).toContain(Buffer.from(bytesOf(1, 3 * SIZE, 3 * SIZE + 2)).toString("latin1"));
    expect(got.bytes.byteLength).toBe(Number(got.response.headers.get("content-length")));
    expect(new Set(origin.requests)).toEqual(
      new Set([`0-${SIZE - 1}`, `${3 * SIZE}-${4 * SIZE - 1}`, `${4 * SIZE}-${4 * SIZE}`]),
    );
  });

  test.each([
    ["a weak tag", { etag: 'W/"v1"' }],
    ["no ranges", { "accept-ranges": "none" }],
  ])("an object with %s passes through and is not cut", async (_name, headers) => {
    const { origin, get, world } = large(9 * MiB);
    origin.headers = headers;
    const { bytes } = await get();
    expect(sameBytes(bytes, 1, 0, origin.total - 1)).toBe(true);
    await world.settle();
    expect(world.entries.held.items).toBe(0);
  });

  test("an object that must not be stored is forwarded in the part that the client requested", async () => {
    const { origin, get } = large();
    origin.headers = { "cache-control": "no-store" };
    const got = await get("bytes=5-9");
    expect([got.status, got.contentRange, got.bytes.byteLength]).toEqual([206, `bytes 5-9/${origin.total}`, 5]);
    expect(origin.requests.at(-1)).toBe("5-9");
  });

  test("a small object is fetched whole, whichever range is requested first", async () => {
    const { origin, get } = large(WHOLE_BYTES);
    const got = await get(`bytes=${SIZE}-${SIZE + 3}`);
    expect(sameBytes(got.bytes, 1, SIZE, SIZE + 3)).toBe(true);
    expect(origin.requests.at(-1)).toBe("whole");
    const count = origin.requests.length;
    expect((await get()).bytes.byteLength).toBe(WHOLE_BYTES);
    expect(origin.requests).toHaveLength(count);
  });
});

describe("boundaries", () => {
  const totals = [4 * SIZE - 1, 4 * SIZE, 4 * SIZE + 1];
  test.each(totals)("of %i bytes every range has its bytes, wherever the segments end", async (total) => {
    const { get } = large(total);
    const edge = fc
      .tuple(fc.integer({ min: 0, max: Math.ceil(total / SIZE) }), fc.integer({ min: -2, max: 2 }))
      .map(([index, offset]) => Math.max(0, index * SIZE + offset));
    const range = fc.oneof(
      fc.tuple(edge, edge).map(([a, b]) => `bytes=${Math.min(a, b)}-${Math.max(a, b)}`),
      edge.map((first) => `bytes=${first}-`),
      edge.map((wanted) => `bytes=-${wanted}`),
    );
    await fc.assert(
      fc.property(range, async (header) => {
        const { status, bytes, contentRange } = await get(header);
        const [, from = "", to = ""] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
        const first = from === "" ? Math.max(0, total - Number(to)) : Number(from);
        const last = from === "" || to === "" ? total - 1 : Math.min(total - 1, Number(to));
        if (first > last) {
          expect([status, contentRange]).toEqual([416, `bytes */${total}`]);
          return;
        }
        expect([status, contentRange, bytes.byteLength]).toEqual([
          206,
          `bytes ${first}-${last}/${total}`,
          last - first + 1,
        ]);
        expect(sameBytes(bytes, 1, first, last)).toBe(true);
      }),
      { numRuns: 30 },
    );
  });

  test.each([
    [-1, 1],
    [0, 1],
    [1, 4],
  ])("an object %i bytes from the threshold is stored in one piece or in segments", async (beyond, items) => {
    const threshold = WHOLE_BYTES;
    const { get, world } = large(threshold + beyond);
    await get();
    expect(world.entries.held.items).toBe(beyond > 0 ? 1 + Math.ceil((threshold + beyond) / SIZE) : items);
  });
});

describe("many at once", () => {
  test("fifty clients that request overlapping ranges of a cold object cost each segment once", async () => {
    const { origin, world } = large(8 * SIZE);
    const sent = Array.from({ length: 50 }, (_, index) => {
      const first = (index % 10) * (SIZE / 4);
      return { first, last: first + SIZE, response: world.send("/a", { range: `bytes=${first}-${first + SIZE}` }) };
    });
    const read = sent.map(async ({ first, last, response }) => sameBytes(await bodyOf(await response), 1, first, last));
    const same = await untilDone(world, origin, Promise.all(read));
    expect(same.every(Boolean)).toBe(true);
    expect(new Set(origin.requests).size).toBe(origin.requests.length);
    expect(origin.requests).toHaveLength(4);
    expect(origin.bytesTaken).toBe(4 * SIZE);
  });

  test("readers of the whole object share one fetch, including a late one and a slow one", async () => {
    const { origin, world } = large(6 * SIZE);
    const slow = await untilDone(world, origin, world.send("/a"));
    const fast = await untilDone(world, origin, world.send("/a"));
    const reading = bodyOf(fast);
    await untilDone(world, origin, reading);
    const late = await untilDone(world, origin, world.send("/a"));
    const all = await untilDone(world, origin, Promise.all([bodyOf(slow), reading, bodyOf(late)]));
    for (const bytes of all) expect(sameBytes(bytes, 1, 0, origin.total - 1)).toBe(true);
    expect(origin.requests).toEqual(["whole"]);
  });

  test("a reader that leaves ends the fetch after the current segment, and the next one continues there", async () => {
    const { origin, world, get } = large(8 * SIZE);
    const response = await untilDone(world, origin, world.send("/a"));
    if (response.body.kind !== "stream") throw new Error("expected a stream");
    response.body.open().cancel();
    for (let round = 0; round < 20; round += 1) await world.settle();
    expect(origin.bytesTaken).toBeLessThanOrEqual(3 * SIZE);
    const { bytes } = await get();
    expect(sameBytes(bytes, 1, 0, origin.total - 1)).toBe(true);
    expect(origin.requests.filter((range) => range === "whole")).toHaveLength(1);
  });

  test("a reader that stops uses only a few segments of memory, and leaves none behind", async () => {
    const before = flightMemory.held;
    const { origin, world } = large(9 * SIZE);
    const response = await untilDone(world, origin, world.send("/a"));
    for (let round = 0; round < 100; round += 1) await world.settle();
    expect(flightMemory.held - before).toBeLessThanOrEqual(4 * SIZE);
    expect(origin.bytesTaken).toBeLessThanOrEqual(4 * SIZE);
    if (response.body.kind === "stream") response.body.open().cancel();
    for (let round = 0; round < 100; round += 1) await world.settle();
    expect(flightMemory.held).toBe(before);
  });
});

/** The version of these bytes. Fails the test if they belong to several versions or none. */
function versionOf(bytes: Uint8Array, first: number): number {
  const version = [1, 2, 3].find((one) => sameBytes(bytes, one, first, first + bytes.byteLength - 1));
  if (version === undefined) throw new Error("bytes of more than one version");
  return version;
}

describe("an object that changes", () => {
  test("between two segments: before the first byte, the response is the new version", async () => {
    const { origin, get } = large();
    await get("bytes=0-0");
    origin.version = 2;
    const got = await get(`bytes=${SIZE}-${SIZE + 9}`);
    expect([got.status, got.response.headers.get("etag"), versionOf(got.bytes, SIZE)]).toEqual([206, '"v2"', 2]);
    // The old set is dropped, so its first segment is no longer served.
    expect(versionOf((await get("bytes=0-9")).bytes, 0)).toBe(2);
  });

  test.each([
    ["a download", undefined, 4 * SIZE],
    ["a range", `bytes=0-${2 * SIZE}`, 2 * SIZE],
  ])("while it is stored in part: %s that begins in the stored part gets the new version", async (_, range, last) => {
    const { origin, get } = large();
    await get("bytes=0-99");
    origin.version = 2;
    expect(sameBytes((await get(range)).bytes, 2, 0, last)).toBe(true);
    expect(statusOf((await get(range)).response)).toContain(";hit");
  });

  test("is looked for without fetching a byte twice", async () => {
    const { origin, get } = large();
    await get("bytes=0-99");
    await get();
    expect(origin.bytesTaken).toBe(origin.total);
  });

  test.each([
    ["delays a player not at all", { range: "bytes=0-" }, 0],
    ["delays a download for a limited time", {}, VERSION_CHECK_MILLIS],
  ])("at a silent origin %s", async (_, headers, delay) => {
    const { origin, get, world } = large();
    await get("bytes=0-99");
    const sent = world.send("/a", headers);
    await world.settle();
    await world.pass(delay);
    // The edge may still release it, and does not blame the way for the wait.
    const { validFor, timings } = (await sent).meta;
    expect(validFor).toBeGreaterThan(delay);
    expect(timings).toEqual({ shard: delay });
    expect((await untilDone(world, origin, taken(await sent))).broke).toBe(false);
  });

  test("between two segments: after the first byte, the response fails, and the next reader gets the new version", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    const response = await untilDone(world, origin, world.send("/a"));
    origin.version = 2;
    expect(response.headers.get("etag")).toBe('"v1"');
    const got = await untilDone(world, origin, taken(response));
    expect([got.broke, versionOf(got.bytes, 0)]).toEqual([true, 1]);
    expect(got.bytes.byteLength).toBeLessThan(origin.total);
    expect(versionOf((await get()).bytes, 0)).toBe(2);
  });

  test("at every lookup still gives a response with one version", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    // Each request gets another version.
    let looks = 0;
    Object.defineProperty(origin, "version", {
      get: () => {
        looks += 1;
        return (looks % 3) + 1;
      },
    });
    const sent = world.send("/a", { range: `bytes=${SIZE}-${SIZE + 9}` });
    const response = await untilDone(world, origin, sent);
    const got = await untilDone(world, origin, taken(response));
    expect([response.status, got.broke]).toEqual([206, false]);
    versionOf(got.bytes, SIZE);
  });

  test("any schedule of changes and purges gives bytes of one version, and a proper end only with all of them", async () => {
    const step = fc.constantFrom("change", "purge", "read", "range");
    await fc.assert(
      fc.property(fc.array(step, { minLength: 2, maxLength: 8 }), async (steps) => {
        const { origin, world } = large(4 * SIZE);
        const reading: Promise<void>[] = [];
        for (const [index, what] of steps.entries()) {
          if (what === "change") origin.version = (origin.version % 3) + 1;
          else if (what === "purge") {
            pushPurge(world, URL_A);
          } else {
            const first = what === "read" ? 0 : (index % 4) * SIZE;
            const response = await untilDone(
              world,
              origin,
              world.send("/a", what === "read" ? {} : { range: `bytes=${first}-` }),
            );
            reading.push(
              taken(response).then(({ bytes, broke }) => {
                const version = versionOf(bytes, first);
                expect(response.headers.get("etag")).toBe(`"v${version}"`);
                if (!broke) expect(bytes.byteLength).toBe(origin.total - first);
              }),
            );
            await world.settle();
          }
        }
        await untilDone(world, origin, Promise.all(reading));
      }),
      { numRuns: 12 },
    );
  });
});

describe("purges", () => {
  test("a purge between two segments invalidates head and segments; a current reader gets one version or an error", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    const response = await untilDone(world, origin, world.send("/a"));
    pushPurge(world, URL_A);
    origin.version = 2;
    const got = await untilDone(world, origin, taken(response));
    expect(versionOf(got.bytes, 0)).toBe(1);
    expect(got.broke || got.bytes.byteLength === origin.total).toBe(true);
    expect(versionOf((await get()).bytes, 0)).toBe(2);
  });

  test("a purge that arrives while the first segment is fetched keeps the head and those bytes from the client", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    const sent = world.send("/a", { range: `bytes=${SIZE}-${SIZE + 9}` });
    origin.respond(await world.only());
    // The origin keeps its entity tag, so only the purge says that the response is outdated.
    Object.assign(origin, { version: 2, headers: { etag: '"v1"', "x-new": "yes" } });
    pushPurge(world, URL_A);
    const response = await untilDone(world, origin, sent);
    expect([response.headers.get("x-new"), versionOf(await bodyOf(response), SIZE)]).toEqual(["yes", 2]);
  });

  test("a purge that completes while the edge looks for a change keeps the stored start from the client", async () => {
    const { origin, get, world } = large();
    await get("bytes=0-0");
    const sent = world.send("/a");
    await world.settle();
    // The origin is silent, the lease expires, and the purge is complete without this shard.
    world.requests.length = 0;
    origin.version = 2;
    world.purge(URL_A);
    await world.pass(Math.max(LIMITS.leaseMillis, VERSION_CHECK_MILLIS));
    expect((await untilDone(world, origin, sent)).headers.get("etag")).toBe('"v2"');
  });

  test("a purge by a tag that only the head has invalidates the segments, too", async () => {
    const { origin, get, world } = large();
    origin.headers = { "cache-tag": "films" };
    await get();
    origin.headers = {};
    pushPurge(world, { kind: "tag", tag: "films" });
    const before = origin.requests.length;
    await get(`bytes=${SIZE}-${SIZE}`);
    expect(origin.requests.slice(before)).toEqual([`${SIZE}-${2 * SIZE - 1}`]);
  });

  test("after a soft purge the head is revalidated and the segments are used again", async () => {
    const { origin, get, world } = large();
    await get();
    pushPurge(world, URL_A, "soft");
    const sent = world.send("/a", { range: "bytes=7-9" });
    const call = await world.only();
    expect(call.request.headers.get("if-none-match")).toBe('"v1"');
    call.respond(304, { etag: '"v1"', "cache-control": "max-age=600" });
    const got = await bodyOf(await sent);
    expect(sameBytes(got, 1, 7, 9)).toBe(true);
    expect(origin.requests).toEqual(["whole"]);
  });
});

describe("a truncated body", () => {
  test.each(["breaks", "ends"] as const)(
    "the whole: one that %s breaks off for its reader, and what is missing is not stored",
    async (truncation) => {
      const { origin, get, world } = large();
      Object.assign(origin, { truncation, truncateAfter: SIZE / 2 });
      const response = await untilDone(world, origin, world.send("/a"));
      const got = await untilDone(world, origin, taken(response));
      expect([got.broke, versionOf(got.bytes, 0)]).toEqual([true, 1]);
      expect(got.bytes.byteLength).toBeLessThanOrEqual(SIZE / 2);
      origin.truncateAfter = Number.POSITIVE_INFINITY;
      expect(sameBytes((await get()).bytes, 1, 0, origin.total - 1)).toBe(true);
    },
  );

  test.each(["breaks", "ends"] as const)(
    "a segment: one that %s breaks off, and is fetched again by the next",
    async (truncation) => {
      const { origin, get, world } = large();
      await get("bytes=0-0");
      Object.assign(origin, { truncation, truncateAfter: SIZE / 2 });
      const response = await untilDone(world, origin, world.send("/a", { range: `bytes=${SIZE}-` }));
      expect((await untilDone(world, origin, taken(response))).broke).toBe(true);
      origin.truncateAfter = Number.POSITIVE_INFINITY;
      expect(sameBytes((await get(`bytes=${SIZE}-`)).bytes, 1, SIZE, origin.total - 1)).toBe(true);
    },
  );

  test("of the whole object: the bytes of the incomplete segment are released", async () => {
    const before = flightMemory.held;
    const { origin, world } = large();
    Object.assign(origin, { truncation: "breaks", truncateAfter: SIZE + SIZE / 2 });
    const response = await untilDone(world, origin, world.send("/a"));
    await untilDone(world, origin, taken(response));
    for (let round = 0; round < 20; round += 1) await world.settle();
    expect(flightMemory.held).toBe(before);
  });

  test("of the whole object: the missing bytes are fetched as segments, if the origin supports ranges", async () => {
    const { origin, get } = large();
    origin.truncateAfter = 2 * SIZE + 100;
    expect(sameBytes((await get()).bytes, 1, 0, origin.total - 1)).toBe(true);
    expect(origin.requests).toContain(`${3 * SIZE}-${4 * SIZE - 1}`);
  });

  test("a segment whose origin fails before its first byte is an error, not an empty response", async () => {
    const { get, world, origin } = large();
    await get("bytes=0-0");
    const sent = world.send("/a", { range: `bytes=${SIZE}-${SIZE}` });
    (await world.only()).fail();
    expect((await sent).status).toBe(502);
    expect(origin.requests).toHaveLength(1);
  });
});

describe("tiers", () => {
  test("a shard requests segments from its shield by their own keys, and both store them", async () => {
    const { origin, world } = large();
    const shield = new ShardWorld(CONFIG);
    const pending = world.send("/a", { range: `bytes=${SIZE}-${SIZE + 3}` });
    const relay = async () => {
      for (let round = 0; round < 200; round += 1) {
        await world.settle();
        for (const call of world.requests.splice(0)) {
          const { request } = call;
          const below = shield.shard.handle({ ...request, context: { ...request.context, tier: "shield" } });
          void untilDone(shield, origin, below).then((response) => {
            if (!("status" in response)) throw new Error("behind");
            call.hand(response);
          });
        }
        await shield.settle();
      }
    };
    const read = pending.then(bodyOf);
    await relay();
    expect(sameBytes(await read, 1, SIZE, SIZE + 3)).toBe(true);
    expect(origin.requests).toEqual([`${SIZE}-${2 * SIZE - 1}`]);
    // Each has a head and a segment.
    expect([world.entries.held.items, shield.entries.held.items]).toEqual([2, 2]);
  });
});
