// Shards that start together after an import, with the real hub and the shards' real purge state.

import { expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { LargeSyncs } from "../../../control-plane/hub/large-syncs.ts";
import { LOG_LIMITS } from "../../../control-plane/hub/log/compaction.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { PURGE_SET_LIMITS } from "../../../control-plane/purge/room.ts";
import { IsolatePurgeState } from "../../../edge/shard/purges/isolate-purge-state.ts";
import { type CallHub, LEASE_RETRY_MILLIS, PurgeState } from "../../../edge/shard/purges/purge-state.ts";
import { Network } from "./network.ts";

const TRANSFER_MILLIS = 450;

/**
 * A region after the purge of `count` tags. Responses with hashes are slow, and the first `lost` of them never arrive.
 */
async function imported(count: number, lost = 0) {
  const network = new Network(["weur"], 1, 4, { ...LOG_LIMITS, purges: { ...PURGE_SET_LIMITS, records: 100 } });
  const scopes = Array.from({ length: count }, (_, index) => ({ kind: "tag", tag: `p-${index}` }) as const);
  // A new hub purges everything, so the responses are fetched after that.
  await network.purge("weur", { scopes: [{ kind: "everything" }] });
  const { vector: seen } = await network.finish(
    network.hub("weur").sync({ v: 1, shard: 0, isolate: "earlier", vector: {} }),
  );
  const verdictOn = (tag: string, purges: PurgeSet) => purges.verdict(purgeTarget("https://a.test/", [tag]), seen);
  await network.purge("weur", { scopes });
  const isolates = { a: new IsolatePurgeState(new PurgeSet()), b: new IsolatePurgeState(new PurgeSet()) };
  const tablesTo: number[] = [];

  /** Starts a shard. Returns its verdict on a purged response, or why it has no lease. */
  async function start(isolate: keyof typeof isolates, shard: number): Promise<string> {
    const callHub: CallHub = async (vector) => {
      const delta = await network.hub("weur").sync({ v: 1, shard, isolate, vector });
      if (!delta.records.some(({ hashed }) => hashed)) return delta;
      if (tablesTo.push(shard) <= lost) throw new Error("no answer");
      return new Promise((resolve) => network.at(TRANSFER_MILLIS, () => resolve(delta)));
    };
    const purgeState = new PurgeState(callHub, () => epochMillis(network.now), isolates[isolate]);
    const { kind } = await purgeState.ensure({});
    return kind === "leased" ? verdictOn("p-7", purgeState.purges) : kind;
  }
  return { network, tablesTo, start, verdictOn };
}

test.each([
  ["a large table is sent once to each isolate", 6_500, [0, 3]],
  ["a small table is sent to each shard", 200, [0, 1, 2, 3]],
])("%s, and no shard serves without it", async (_, count, receivers) => {
  const { network, tablesTo, start } = await imported(count);
  const verdicts = await network.finish(Promise.all((["a", "a", "a", "b"] as const).map(start)));
  expect(verdicts).toEqual(["hard", "hard", "hard", "hard"]);
  expect(tablesTo).toEqual(receivers);
});

test("if a large table is lost, one other shard gets it before the rest stop waiting", async () => {
  const { network, tablesTo, start } = await imported(6_500, 1);
  const verdicts = await network.finish(Promise.all((["a", "a", "a"] as const).map(start)));
  expect(verdicts).toEqual(["cut-off", "hard", "hard"]);
  expect(tablesTo).toHaveLength(2);
});

test("while too many tables are in transit, a further isolate gets its purges widened", async () => {
  const { network, verdictOn } = await imported(6_500);
  const request = { v: 1, shard: 0, isolate: "a", vector: {} } as const;
  const ofHub = new PurgeSet();
  ofHub.merge(await network.finish(network.hub("weur").sync(request)));
  const largeSyncs = new LargeSyncs(100_000);
  const verdicts = [0, 0, 1_499, 1_500].map((at, shard) => {
    const purges = new PurgeSet();
    purges.merge(largeSyncs.deltaFor({ ...request, shard, isolate: `${shard}` }, ofHub, epochMillis(at)));
    return ["p-7", "p-9999"].map((tag) => verdictOn(tag, purges)).join();
  });
  expect(verdicts).toEqual(["hard,alive", "hard,alive", "hard,hard", "hard,alive"]);
});

test.each([[[0]], [[0, 1]]])("if no table arrives in time, the shards %j get a lease without one", async (shards) => {
  const { network, tablesTo, start } = await imported(6_500, Number.POSITIVE_INFINITY);
  const startAll = () => network.finish(Promise.all(shards.map((shard) => start("a", shard))));
  expect(await startAll()).toEqual(shards.map(() => "cut-off"));
  await network.finish(new Promise<void>((resolve) => network.at(LEASE_RETRY_MILLIS, resolve)));
  expect(await startAll()).toEqual(shards.map(() => "hard"));
  expect(tablesTo).toEqual(shards);
});

test("a shard whose table has arrived also gets that of the next import", async () => {
  const { network, tablesTo, start } = await imported(6_500);
  await network.finish(start("a", 0));
  await network.purge("weur", {
    scopes: Array.from({ length: 200 }, (_, index) => ({ kind: "tag", tag: `q-${index}` })),
  });
  await network.finish(new Promise<void>((resolve) => network.at(LIMITS.leaseMillis, resolve)));
  await network.finish(start("a", 0));
  expect(tablesTo).toEqual([0, 0]);
});

test("a shard that repeats its request while its table is on its way does not get its purges widened", async () => {
  const { network, verdictOn } = await imported(6_500);
  const request = { v: 1, shard: 0, isolate: "a", vector: {} } as const;
  const responses = await network.finish(Promise.all([request, request].map((each) => network.hub("weur").sync(each))));
  const purges = new PurgeSet();
  for (const delta of responses) purges.merge(delta);
  expect(["p-7", "p-9999"].map((tag) => verdictOn(tag, purges))).toEqual(["hard", "alive"]);
});
