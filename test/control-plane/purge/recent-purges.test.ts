// The list of recent purges may match more than was purged, never less: whatever its length, and however its
// purge set got the purges.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { PurgeEvent, Scope } from "../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import {
  mayBePurged,
  type RecentPurges,
  RecentPurgesWriter,
  scopeHashesOf,
} from "../../../control-plane/purge/recent-purges.ts";
import { absoluteUrls } from "../../../control-plane/purge/scope.ts";
import { covers, EMPTY_VECTOR, type Vector } from "../../../control-plane/purge/vector.ts";

const RUNS = { seed: 1, numRuns: 100 };
const HUBS = ["weur.aaaa", "enam.bbbb", "enam.cccc"];
const URLS = ["https://a.test/", "https://a.test/x/1", "http://a.test/x/1", "https://s.b.test/x/2?q=1"];
const TARGETS = URLS.flatMap((url) => [[], ["Red"], ["red", "blue"]].map((tags) => purgeTarget(url, tags)));

const NAMED: readonly Scope[] = [
  ...[...URLS, "//a.test/x/1", "//a.test/other"].map((url) => ({ kind: "url", url }) as const),
  ...["//a.test/x/", "https://s.b.test/x"].map((prefix) => ({ kind: "prefix", prefix }) as const),
  ...["a.test", "*.b.test", "c.test"].map((host) => ({ kind: "host", host }) as const),
  // The last tag is spelled like a host.
  ...["RED", "blue", "green", "s.b.test"].map((tag) => ({ kind: "tag", tag }) as const),
];

/** Purges of three hubs, whose clocks disagree. `fate`: what becomes of the message that brings one to a shard. */
const histories = (scopes: readonly Scope[]) =>
  fc.array(
    fc.record({
      hub: fc.constantFrom(...HUBS),
      scopes: fc.array(fc.constantFrom(...scopes), { minLength: 1, maxLength: 3 }),
      severity: fc.constantFrom("hard", "soft"),
      at: fc.nat(20),
      fate: fc.constantFrom("lost", "pushed", "fetched", "listed", "listed"),
    }),
    { maxLength: 20, size: "max" },
  );
type History = ReturnType<typeof histories> extends fc.Arbitrary<infer Value> ? Value : never;

/** Each list that a shard writes during a history, with the unfolded set of exactly the purges in its vector. */
function* listsOf(history: History, records: number, listed: number): Generator<[RecentPurges, PurgeSet]> {
  const hub = new PurgeSet();
  const shard = new PurgeSet(undefined, { records, bytes: 1e9 });
  const writer = new RecentPurgesWriter(absoluteUrls, listed);
  const events: PurgeEvent[] = [];
  for (const { hub: id, at, fate, ...purge } of history) {
    const before = hub.vector;
    const dot = { hub: id, counter: (before[id] ?? 0) + 1 };
    const event = { v: 1, kind: "purge", by: "test", requestDigest: "", dot, at: epochMillis(at), ...purge } as const;
    events.push(event);
    hub.apply(event);
    if (fate === "lost") continue;
    // A push after a lost one leaves a gap.
    shard.merge(hub.deltaSince(fate === "pushed" ? before : shard.vector));
    if (fate === "fetched") continue;
    const recent = JSON.parse(JSON.stringify(writer.of(shard))) as RecentPurges;
    expect(recent.vector).toEqual(shard.vector);
    const exact = new PurgeSet();
    for (const one of events) if (covers(recent.vector, one.dot)) exact.apply(one);
    yield [recent, exact];
  }
}

/** Stamps that lack a few of the latest purges of each hub, or have later ones. */
const lags = fc.array(fc.array(fc.integer({ min: -1, max: 3 }), { minLength: 3, maxLength: 3 }), { minLength: 3 });

/** For each response and stamp: whether the purges match it, and whether the list does. */
function verdictsOf(recent: RecentPurges, exact: PurgeSet, lagging: readonly (readonly number[])[]) {
  const behind = (lag: readonly number[]): Vector =>
    Object.fromEntries(HUBS.map((hub, index) => [hub, Math.max(0, (recent.vector[hub] ?? 0) - (lag[index] ?? 0))]));
  return [EMPTY_VECTOR, ...lagging.map(behind)].flatMap((seen) =>
    TARGETS.map((target) => ({
      seen,
      target,
      isPurged: exact.verdict(target, seen) !== "alive",
      isMatched: mayBePurged(recent, seen, scopeHashesOf(target)),
    })),
  );
}

test("the list never passes a response that a purge in its vector matches", async () => {
  const sizes = [fc.constantFrom(2, 4, 1_000), fc.constantFrom(1, 2, 5, 512)] as const;
  await fc.assert(
    fc.property(histories([...NAMED, { kind: "everything" }]), ...sizes, lags, (history, records, listed, lagging) => {
      for (const [recent, exact] of listsOf(history, records, listed)) {
        expect(verdictsOf(recent, exact, lagging).filter(({ isPurged, isMatched }) => isPurged && !isMatched)).toEqual(
          [],
        );
      }
    }),
    RUNS,
  );
});

test("a list with room for all scopes matches nothing else", async () => {
  await fc.assert(
    fc.property(histories(NAMED), lags, (history, lagging) => {
      const gapless = history.filter(({ fate }) => fate !== "pushed");
      for (const [recent, exact] of listsOf(gapless, 1_000, 512)) {
        expect(verdictsOf(recent, exact, lagging).filter(({ isPurged, isMatched }) => isPurged !== isMatched)).toEqual(
          [],
        );
      }
    }),
    RUNS,
  );
});

test("the list has no more scopes than it may", async () => {
  await fc.assert(
    fc.property(histories(NAMED), fc.integer({ min: 1, max: 5 }), (history, listed) => {
      for (const [{ dots }] of listsOf(history, 1_000, listed)) {
        const hashes = Object.values(dots).flatMap((pairs) => pairs.filter((_, index) => index % 2 === 0));
        expect(new Set(hashes).size).toBeLessThanOrEqual(listed);
      }
    }),
    RUNS,
  );
});
