// A partly stored response of a large object: its Cache-Status (RFC 9211) and the counted bytes.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { SEGMENT_BYTES } from "../../../edge/segments/segments.ts";
import { segmentsWith, shareOf } from "../../../edge/segments/stored-share.ts";
import { bytesOf, LargeOrigin, taken, untilDone } from "../../fixtures/large-origin.ts";
import { ShardWorld, statusOf } from "../../fixtures/shard-world.ts";

const SIZE = SEGMENT_BYTES;

function large(total = 6 * SIZE) {
  const origin = new LargeOrigin(total);
  const world = new ShardWorld();
  const get = async (range?: string) => {
    const before = { ...world.served };
    const response = await untilDone(world, origin, world.send("/a", range === undefined ? {} : { range }));
    const { bytes, broke } = await untilDone(world, origin, taken(response));
    await world.settle();
    const served = { stored: world.served.stored - before.stored, fetched: world.served.fetched - before.fetched };
    return { response, bytes, broke, served, status: statusOf(response), answered: response.meta.answered };
  };
  return { origin, world, get };
}

describe("a response from a large object", () => {
  test("is not a hit if only some bytes were stored, and reports both shares", async () => {
    const { get } = large();
    await get("bytes=0-0");
    const got = await get(`bytes=0-${4 * SIZE - 1}`);
    const [stored, fetched] = [SIZE, 3 * SIZE];
    const share = `meridian-stored=${stored};meridian-fetched=${fetched}`;
    expect(got.status).toBe(`meridian-shard;fwd=partial;stored;${share};ttl=600`);
    expect(got.answered).toEqual({ outcome: "partial", by: "shard" });
    expect(got.served).toEqual({ stored, fetched });
  });

  test("is a hit if all requested bytes are stored", async () => {
    const { get, origin } = large();
    await get(`bytes=${SIZE}-${3 * SIZE - 1}`);
    const requestsBefore = origin.requests.length;
    const got = await get(`bytes=${SIZE + 5}-${3 * SIZE - 7}`);
    expect(got.status).toBe("meridian-shard;hit;ttl=600");
    expect([got.answered.outcome, got.served]).toEqual(["hit", { stored: 2 * SIZE - 11, fetched: 0 }]);
    expect(origin.requests).toHaveLength(requestsBefore);
  });

  test("is a miss if the head is stored and none of the requested bytes are", async () => {
    const { get } = large();
    await get("bytes=0-0");
    const got = await get(`bytes=${2 * SIZE}-${4 * SIZE - 1}`);
    expect(got.status).toContain(`fwd=partial;fwd-status=206;stored;meridian-stored=0;meridian-fetched=${2 * SIZE}`);
    expect(got.answered).toEqual({ outcome: "miss", by: "origin" });
    expect(got.served).toEqual({ stored: 0, fetched: 2 * SIZE });
  });

  test("is a partial hit if only the last of several parts is fetched", async () => {
    const { get } = large();
    await get("bytes=0-0");
    const got = await get(`bytes=0-9,${5 * SIZE}-${5 * SIZE + 4}`);
    expect(got.status).toContain("fwd=partial;stored;meridian-stored=10;meridian-fetched=5");
    expect(got.served).toEqual({ stored: 10, fetched: 5 });
  });

  test("for the whole object reports the stored share, and the next one is a hit", async () => {
    const { get } = large();
    await get(`bytes=0-${2 * SIZE - 1}`);
    expect((await get()).status).toContain(`meridian-stored=${2 * SIZE};meridian-fetched=${4 * SIZE}`);
    expect((await get()).status).toBe("meridian-shard;hit;ttl=600");
  });

  test("counts the bytes that its reader took, not those announced", async () => {
    const { get, world } = large();
    await get();
    const before = world.served.stored;
    const response = await world.send("/a");
    if (response.body.kind !== "stream") throw new Error("no stream");
    const source = response.body.open();
    const chunk = await source.read();
    source.cancel();
    await world.settle();
    expect(world.served.stored - before).toBe(chunk?.byteLength);
  });

  test("for any ranges in any order, the announced shares match the sent bytes and the origin's requests", async () => {
    const place = fc.integer({ min: 0, max: 6 * SIZE - 1 });
    await fc.assert(
      fc.property(fc.array(fc.tuple(place, place), { minLength: 2, maxLength: 6 }), async (ranges) => {
        const { get, origin } = large();
        for (const [a, b] of ranges) {
          const [first, last] = [Math.min(a, b), Math.max(a, b)];
          const requestsBefore = origin.requests.length;
          const got = await get(`bytes=${first}-${last}`);
          expect(Buffer.compare(got.bytes, bytesOf(1, first, last))).toBe(0);
          expect(got.served.stored + got.served.fetched).toBe(last - first + 1);
          const isHit = got.status.includes(";hit");
          expect(isHit).toBe(origin.requests.length === requestsBefore);
          if (isHit) expect(got.served.fetched).toBe(0);
          const said = /meridian-stored=(\d+);meridian-fetched=(\d+)/.exec(got.status);
          if (said !== null) expect(got.served).toEqual({ stored: Number(said[1]), fetched: Number(said[2]) });
        }
      }),
      { numRuns: 25 },
    );
  });
});

test("a share counts each requested byte once, on either side of a segment boundary", async () => {
  const set = { total: 25, size: 10, etag: '"1"', variant: "", tags: [] };
  const byte = fc.integer({ min: 0, max: 24 });
  await fc.assert(
    fc.property(byte, byte, fc.uniqueArray(fc.integer({ min: 0, max: 2 })), (a, b, held) => {
      const range = { first: Math.min(a, b), last: Math.max(a, b) };
      const bytes = Array.from({ length: range.last - range.first + 1 }, (_, index) => range.first + index);
      const stored = bytes.filter((at) => held.includes(Math.floor(at / 10))).length;
      expect(shareOf(set, [range], new Set(held))).toEqual({ stored, fetched: bytes.length - stored });
      expect(segmentsWith(set, [range])).toEqual([...new Set(bytes.map((at) => Math.floor(at / 10)))]);
    }),
  );
});
