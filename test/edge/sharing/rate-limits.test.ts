// An origin that limits each address. All fills count as one client there.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { STRANGER_ADDRESS } from "../../../edge/request/forwarded.ts";
import type { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import { originFailed } from "../../../edge/tier/failures.ts";
import { originFailure } from "../../../origin/failure.ts";
import { type Got, type Said, TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, printed } from "../advice/owner.ts";

const CROWD = Array.from({ length: 12 }, (_, number) => `192.0.2.${number + 1}`);

type How = Pick<Said, "status" | "tookMillis">;

/** As in nginx, this status closes the connection. */
const CLOSED = { status: 444 };
const REFUSALS: How[] = [{ status: 503 }, { status: 500 }, CLOSED];

/** A URL that was cached and purged. From then on, the addresses in `limited` get a 429 with these headers. */
async function purged(limited: Set<string>, refusal: Record<string, string> = {}, how: How = {}): Promise<TwoTiers> {
  let isLimiting = false;
  const cdn = new TwoTiers({}, ({ headers }) =>
    isLimiting && limited.has(headers.get("x-forwarded-for") ?? "")
      ? { status: 429, headers: refusal, ...how }
      : { body: "[]", headers: { "content-type": "application/json", "cache-control": "public, max-age=600" } },
  );
  const respond = cdn.shield.upstream;
  cdn.shield.upstream = async (request) => {
    const result = await respond(request);
    for (const tier of isLimiting ? [cdn.shield, cdn.shard] : []) tier.now += how.tookMillis ?? 0;
    const closed = { ...originFailure("connection_terminated"), took: millis(how.tookMillis ?? 0) };
    return result.status === CLOSED.status ? originFailed(closed, "shop") : result;
  };
  await inTurn(cdn);
  cdn.purge({ kind: "everything" });
  isLimiting = true;
  cdn.seen.length = 0;
  return cdn;
}

const atOnce = (cdn: TwoTiers, edge?: EdgeIsolate): Promise<Got[]> =>
  Promise.all(CROWD.map((address) => cdn.get("/a", {}, "GET", { address, edge })));

async function inTurn(cdn: TwoTiers, method = "GET", headers = {}): Promise<Got[]> {
  const all: Got[] = [];
  for (const address of CROWD.slice(0, 5)) all.push(await cdn.get("/a", headers, method, { address }));
  return all;
}

const refused = (all: Got[]): string[] => CROWD.filter((_, index) => (all[index]?.status ?? 0) >= 400);

test.each<[string, (cdn: TwoTiers) => Promise<Got[]>]>([
  ["in turn", inTurn],
  ["with HEAD", (cdn) => inTurn(cdn, "HEAD")],
  ["for a range", (cdn) => inTurn(cdn, "GET", { range: "bytes=1-" })],
  ["at once", atOnce],
  ["at one edge", (cdn) => atOnce(cdn, cdn.newEdge())],
])("of clients that send requests %s, only one above its own limit gets a 429", async (_, visit) => {
  for (const greedy of [[], [CROWD[0]], [CROWD[1]]]) {
    for (const refusal of [
      {},
      { "retry-after": "60" },
      { "cache-control": "no-store" },
      { "cache-control": "public, max-age=600" },
    ]) {
      const cdn = await purged(new Set([STRANGER_ADDRESS, ...greedy]), refusal);
      for (let round = 0; round < 2; round += 1)
        expect(refused(await visit(cdn)), JSON.stringify(refusal)).toEqual(greedy);
    }
  }
});

test.each([
  [5, { "retry-after": "5" }],
  [60, {}],
])("fills pause for %i seconds after a 429 with %j, and then hits return", async (seconds, refusal) => {
  const limited = new Set([STRANGER_ADDRESS]);
  const cdn = await purged(limited, refusal);
  await inTurn(cdn);
  limited.clear();
  await cdn.pass(seconds * 1_000 - 1);
  await inTurn(cdn);
  expect(cdn.records.at(-1)?.cause()).toBe("fill-limited");
  expect(printed(adviceOn(cdn))).toMatch(/rate limit.*Exempt 192\.88\.99\.1/s);
  expect(printed(adviceOn(cdn))).not.toContain("forward");
  await cdn.pass(1);
  expect((await inTurn(cdn))[2].cache).toContain("shard;hit");
});

test.each([
  [1, { "retry-after": "3600" }],
  [2, {}],
])("a known URL and a new one each cost %i fills that get a 429 with %j", async (fills, refusal) => {
  const cdn = await purged(new Set([STRANGER_ADDRESS]), refusal);
  for (const path of ["/a", "/new"]) {
    for (const address of CROWD) await cdn.get(path, {}, "GET", { address });
    expect(cdn.seen.splice(0), path).toHaveLength(CROWD.length + fills);
  }
});

test("a region that has sent no fill itself names the cause, and gets hits again", async () => {
  const limited = new Set([STRANGER_ADDRESS]);
  const cdn = await purged(limited);
  await inTurn(cdn);
  cdn.moveToColdRegion();
  expect(refused(await inTurn(cdn))).toEqual([]);
  expect(cdn.records.at(-1)?.cause()).toBe("fill-limited");
  limited.clear();
  await cdn.pass(60_000);
  expect((await inTurn(cdn))[2].cache).toContain("shard;hit");
});

test.each([{}, { "retry-after": "60" }])(
  "an origin that refuses everybody with %j is spared the crowd",
  async (refusal) => {
    const cdn = await purged(new Set([STRANGER_ADDRESS, ...CROWD]), refusal);
    for (const requests of [5, 2]) {
      expect(refused(await atOnce(cdn))).toEqual(CROWD);
      expect(cdn.seen.splice(0)).toHaveLength(requests);
    }
  },
);

test.each([{ status: 503 }, CLOSED])(
  "an origin that refuses with %j gets fills again after a minute, whatever its Retry-After says",
  async (how) => {
    const limited = new Set([STRANGER_ADDRESS]);
    const cdn = await purged(limited, { "retry-after": "600" }, how);
    await inTurn(cdn);
    limited.clear();
    await cdn.pass(59_999);
    await inTurn(cdn);
    expect(cdn.records.at(-1)?.cause()).toBe("fill-limited");
    expect(printed(adviceOn(cdn))).toContain(STRANGER_ADDRESS);
    await cdn.pass(1);
    expect((await inTurn(cdn))[2].cache).toContain("shard;hit");
  },
);

test.each([500, 502])("a program that sends %i to fills gets no new fill each minute", async (status) => {
  const cdn = await purged(new Set([STRANGER_ADDRESS]), {}, { status });
  await inTurn(cdn);
  cdn.seen.length = 0;
  for (const _ of [1, 2, 3]) {
    await cdn.pass(61_000);
    expect(refused(await inTurn(cdn))).toEqual([]);
  }
  expect(cdn.values("x-forwarded-for")).not.toContain(STRANGER_ADDRESS);
  expect(cdn.records.at(-1)?.cause()).toBe("fill-fails");
  expect(printed(adviceOn(cdn))).toContain(STRANGER_ADDRESS);
});

test("a purged page is cached again while a balancer sends every second request to a dead server", async () => {
  let turn: number | undefined;
  const page = { body: "[]", headers: { "content-type": "application/json", "cache-control": "max-age=600" } };
  const cdn = new TwoTiers({}, () => (turn !== undefined && turn++ % 2 === 0 ? { status: 502 } : page));
  await inTurn(cdn);
  cdn.purge({ kind: "everything" });
  turn = 0;
  const visits: Got[] = [];
  for (let visit = 0; visit < 30; visit += 1) visits.push(await cdn.get("/a", {}, "GET", { address: CROWD[0] }));
  expect(visits.filter(({ status }) => status !== 200).length).toBeLessThanOrEqual(2);
  expect(visits.at(-1)?.cache).toContain("shard;hit");
});

describe.each(REFUSALS)("an origin that refuses with %j", (how) => {
  test.each([inTurn, atOnce, (cdn: TwoTiers) => atOnce(cdn, cdn.newEdge())])(
    "refuses only a visitor who is above their own limit (%#)",
    async (visit) => {
      for (const greedy of [[], [CROWD[0]], [CROWD[1]]]) {
        const cdn = await purged(new Set([STRANGER_ADDRESS, ...greedy]), {}, how);
        for (let round = 0; round < 2; round += 1) expect(refused(await visit(cdn))).toEqual(greedy);
      }
    },
  );

  test("is spared the crowd if it refuses everybody", async () => {
    const cdn = await purged(new Set([STRANGER_ADDRESS, ...CROWD]), {}, how);
    for (const requests of [5, 2]) {
      expect(refused(await atOnce(cdn))).toEqual(CROWD);
      expect(cdn.seen.splice(0).length).toBeLessThanOrEqual(requests);
    }
  });
});

test.each([
  { error: "503", how: { status: 503 }, status: 503 },
  { error: "closed connection", how: CLOSED, status: 502 },
])("a visitor waits only once for a slow $error", async ({ how, status }) => {
  const cdn = await purged(new Set([STRANGER_ADDRESS, ...CROWD]), {}, { ...how, tookMillis: 2_000 });
  expect((await cdn.get("/a", {}, "GET", { address: CROWD[0] })).status).toBe(status);
  expect(cdn.seen).toHaveLength(1);
});
