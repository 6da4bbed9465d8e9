// Large and middle-sized bodies at an edge with a data centre's store, in front of a shard of production code.

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { MiB } from "../../../config/runtime/units.ts";
import { sourceOf } from "../../../edge/body/body-parts.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { BODY_MEMORY_BYTES, RESERVATION_MILLIS } from "../../../edge/body/memory-pool.ts";
import { discard } from "../../../edge/body/source.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { setWaits } from "../../../edge/local/lift-timeouts.ts";
import { originFailed, SEGMENT_FAILURES } from "../../../edge/tier/failures.ts";
import type { TierResponse, UpstreamFailure } from "../../../edge/tier/tier.ts";
import { originFailure } from "../../../origin/failure.ts";
import { EdgeWorld } from "../../fixtures/edge-world.ts";
import { bytesOf, LargeOrigin, taken, untilDone } from "../../fixtures/large-origin.ts";
import { statusOf } from "../../fixtures/shard-world.ts";

const TOTAL = 4 * MiB + 3;
const PAGE = { kind: "url", url: "http://site.test/page" } as const;

function site(total = TOTAL) {
  const origin = new LargeOrigin(total);
  const world = new EdgeWorld();
  const begin = async (range?: string, url?: string): Promise<TierResponse> => {
    const reply = await untilDone(world, origin, world.reply(range === undefined ? {} : { range }, url ? { url } : {}));
    if (reply.kind !== "response") throw new Error(reply.code);
    return reply.response as TierResponse;
  };
  /** The `Cache-Status` of a download that has the origin's current bytes, without its lifetime. */
  const download = async (first = 0, last = total - 1, url?: string): Promise<string> => {
    const response = await begin(first === 0 && last === total - 1 ? undefined : `bytes=${first}-${last}`, url);
    const { bytes, broke } = await untilDone(world, origin, taken(response));
    await world.settle();
    expect([broke, Buffer.compare(bytes, bytesOf(origin.version, first, last))]).toEqual([false, 0]);
    return statusOf(response).replace(/;ttl=\d+/, "");
  };
  const near = async (url?: string) => {
    for (let round = 0; round < 2; round += 1) await download(0, total - 1, url);
  };
  const lose = (part: string) => {
    for (const name of world.dataCentre.records.keys())
      if (name.startsWith(`segment ${part}\n`)) world.dataCentre.records.delete(name);
  };
  return { origin, world, begin, download, near, lose };
}

describe("a large object that a shard has served", () => {
  test("comes from the data centre without the region, and counts as stored", async () => {
    const { world, near, download } = site();
    await near();
    world.isLost = true;
    const { stored, fetched } = world.served;
    expect(await download()).toBe("meridian-edge;hit");
    expect(await download(MiB - 1, MiB)).toBe("meridian-edge;hit");
    expect(world.served).toEqual({ stored: stored + TOTAL + 2, fetched });
  });

  test("leaves no segment in the data centre that an owner with other key rules has sent", async () => {
    const { world, near } = site();
    const { segment } = world.owners;
    vi.spyOn(world.owners, "segment").mockImplementation(async (request) => {
      const result = await segment(request);
      return result.kind === "response" && result.meta
        ? { ...result, meta: { ...result.meta, hasSameKeyRules: false } }
        : result;
    });
    await near();
    expect([...world.dataCentre.records.keys()].filter((name) => /^segment \d/.test(name))).toEqual([]);
  });

  test("needs only a confirmation without a lease, and calls no owner for its segments", async () => {
    const { world, origin, near, download } = site();
    await near();
    await world.pass(SHARD_LIMITS.sentValidMillis);
    const before = world.ownerCalls;
    expect([await download(), origin.requests]).toEqual(["meridian-shard;hit;detail=confirmed", ["whole"]]);
    expect([before > 0, world.ownerCalls]).toEqual([true, before]);
  });

  test.each(["0", "list"])(
    "is the shard's hit if the store has lost the record %s, which then returns",
    async (part) => {
      const { near, download, lose } = site();
      await near();
      lose(part);
      expect([await download(), await download()]).toEqual([
        "meridian-shard;hit;detail=confirmed",
        "meridian-edge;hit",
      ]);
    },
  );

  test("arrives whole if the store has lost a later segment, which then returns", async () => {
    const { near, download, lose } = site();
    await near();
    lose("2");
    await download();
    expect(await download(2 * MiB, 2 * MiB)).toBe("meridian-edge;hit");
  });

  test("is no hit of the edge after a download that was given up", async () => {
    const { world, begin, download } = site(9 * MiB);
    await download();
    discard((await begin()).body);
    await world.settle();
    expect(await download(0, MiB - 1)).toBe("meridian-edge;hit");
    expect(await download()).toMatch(/^meridian-shard;hit/);
    expect(flightMemory.held).toBe(0);
  });

  test.each(["purge", "change"])(
    "has no old segment after a %s, although the origin keeps its entity tag",
    async (how) => {
      const { world, origin, near, download } = site();
      world.dataCentre.ignoresDeletions = true;
      origin.headers = { etag: '"same"' };
      await near();
      origin.version = 2;
      if (how === "change") await world.change();
      else world.purge(PAGE);
      world.push();
      await world.pass(SHARD_LIMITS.sentValidMillis);
      await download();
      await world.pass(SHARD_LIMITS.changedUncopiedMillis);
      await download();
      expect(await download()).toBe("meridian-edge;hit");
    },
  );

  test.each([
    ["its own lease", 0],
    ["a confirmation", SHARD_LIMITS.sentValidMillis],
  ])("is not released under %s if a purge completes while the store responds", async (_what, pause) => {
    const { world, origin, near, download } = site();
    await near();
    await world.pass(pause);
    const { dataCentre } = world;
    const get = dataCentre.get.bind(dataCentre);
    dataCentre.get = async (name) => {
      if (name.startsWith("segment 0") && origin.version === 1) {
        origin.version = 2;
        world.purge(PAGE);
        world.push();
        await world.pass(SHARD_LIMITS.sentValidMillis + 1);
      }
      return get(name);
    };
    await download();
    expect(origin.version).toBe(2);
  });

  test("is fetched anew if its copy is outdated and a missing segment shows that", async () => {
    const { origin, download } = site();
    await download(0, 9);
    await download(0, 9);
    origin.version = 2;
    await download(3 * MiB, 3 * MiB + 9);
    await download();
  });

  test("continues from its owners after a client's long pause", async () => {
    const { world, origin, near, begin, download } = site();
    await near();
    const response = await begin();
    await world.pass(RESERVATION_MILLIS);
    await download();
    const { bytes, broke } = await untilDone(world, origin, taken(response));
    expect([broke, Buffer.compare(bytes, bytesOf(1, 0, TOTAL - 1))]).toEqual([false, 0]);
  });
});

test.each([
  ["as-deployed", 2, 504],
  ["endless", 2, 200],
  ["endless", Number.POSITIVE_INFINITY, 504],
] as const)("with %s waits, a first segment that outlives its lease %d times gives %d", async (waits, late, status) => {
  const { world, begin } = site();
  setWaits(waits);
  onTestFinished(() => setWaits("as-deployed"));
  const { segment } = world.owners;
  let sends = 0;
  vi.spyOn(world.owners, "segment").mockImplementation(async (request) => {
    const result = await segment(request);
    if (request.context.segment?.index === 0 && ++sends <= late) await world.pass(LIMITS.leaseMillis + 1);
    return result;
  });
  const response = await begin();
  discard(response.body);
  expect(response.status).toBe(status);
});

describe("clients that read nothing", () => {
  test.each([
    ["large objects", TOTAL],
    ["objects of 1 MiB", MiB],
  ])("hold bounded memory for %s, and the others get theirs from the shard", async (_what, total) => {
    const { world, near, begin, download } = site(total);
    const urls = Array.from({ length: 20 }, (_, number) => `http://site.test/${total === MiB ? number : 0}.png`);
    for (const url of new Set(urls)) await near(url);
    const stalled: TierResponse[] = [];
    for (const url of urls) stalled.push(await begin(undefined, url));
    const sources = stalled.map(({ body }) => sourceOf(body));
    expect(flightMemory.held).toBe(BODY_MEMORY_BYTES);
    expect(await download(0, total - 1, urls.at(-1))).toMatch(/^meridian-shard;hit/);
    for (const source of sources) source.cancel();
    await world.settle();
    expect(flightMemory.held).toBe(0);
  });
});

/** The origin's response to a segment's fill, or the failure that takes its place. */
type Fate = number | UpstreamFailure;

async function downloadWith(fate: Fate, route = {}, afterHead: Partial<LargeOrigin> = {}) {
  const origin = new LargeOrigin(TOTAL);
  const world = new EdgeWorld(route);
  const segment: typeof world.owners.segment = async (request) =>
    request.context.segment?.index !== 0 && fate === SEGMENT_FAILURES.noStorage ? fate : world.owners.segment(request);
  const upstream = world.upstream;
  world.upstream = async (request) => {
    if ((request.context.segment?.index ?? 0) === 0) return upstream(request);
    if (typeof fate !== "number") return fate;
    const result = world.heldUpstream(request);
    world.requests.pop()?.respond(fate, { "content-type": "text/html" }, "refused");
    return result;
  };
  const invocation = { segmentOwners: () => ({ ...world.owners, segment }), fetchFromOrigin: world.heldUpstream };
  const begin = async (headers = {}) => {
    const reply = await untilDone(world, origin, world.reply(headers, { invocation }));
    if (reply.kind !== "response") throw new Error(reply.code);
    return untilDone(world, origin, taken(reply.response as TierResponse));
  };
  for (let round = 0; round < 3; round += 1) await begin({ range: "bytes=0-0" });
  Object.assign(origin, afterHead, { requests: [] });
  const { bytes, broke } = await begin({ range: "bytes=0-" });
  await world.settle();
  expect(Buffer.compare(bytes, bytesOf(1, 0, bytes.length - 1))).toBe(0);
  return { broke, requests: origin.requests, records: [...world.dataCentre.records.keys()] };
}

describe.each<[string, Fate]>([
  ["belong to a shard with a full disk", SEGMENT_FAILURES.noStorage],
  ["get 429", 429],
  ["get 503", 503],
  ["get 403", 403],
  ["get a challenge page", 200],
  ["get their connections closed", originFailed(originFailure("connection_terminated"), "shop")],
])("a download whose later segments %s", (_, fate) => {
  const download = (route = {}, afterHead = {}) => downloadWith(fate, route, afterHead);

  test.each([
    ["honours", `${MiB}-${TOTAL - 1}`],
    ["ignores", "whole"],
  ] as const)("gets them by one request from an origin that %s ranges, and stores none", async (manner, range) => {
    const { broke, requests, records } = await download({}, { manner: () => manner });
    expect([broke, requests]).toEqual([false, [range]]);
    expect(records.flatMap((name) => /^segment (\d+)\n/.exec(name)?.[1] ?? [])).toEqual(["0"]);
  });

  test("breaks off if the origin has another version by then", async () => {
    expect((await download({}, { version: 2 })).broke).toBe(true);
  });

  test("breaks off if the origin's body ends early", async () => {
    expect((await download({}, { truncateAfter: MiB })).broke).toBe(true);
  });

  test("breaks off if it is bound to its region", async () => {
    expect((await download({ residency: ["weur"] })).broke).toBe(true);
  });
});

test.each(["breaker-open", "queue-full"] as const)("after %s, no download goes on at the origin", async (error) => {
  const { broke, requests } = await downloadWith(originFailed(originFailure(error), "shop"));
  expect([broke, requests]).toEqual([true, []]);
});
