// Purges that spare immutable files, in a purge set: with other purges in any order, through other nodes, in records
// without `ofImmutable`, and when the set is folded.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { PurgeEvent, Scope } from "../../../control-plane/purge/event.ts";
import { matchingPurges } from "../../../control-plane/purge/matching-purges.ts";
import { PurgeSet, type Verdict } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { mayBePurged, RecentPurgesWriter, scopeHashesOf } from "../../../control-plane/purge/recent-purges.ts";
import { absoluteUrls, EVERYTHING } from "../../../control-plane/purge/scope.ts";
import { covers, type Vector } from "../../../control-plane/purge/vector.ts";
import type { PurgeDelta } from "../../../control-plane/purge/wire.ts";
import { purgeEvent } from "./purge-event.ts";

const PAGE = purgeTarget("https://shop.example/assets/app.js", []);
const FILE = { ...PAGE, isImmutable: true } as const;
const HOST: Scope = { kind: "host", host: "shop.example" };
/** All of them match. The two prefixes share a look-up key. */
const SCOPES: readonly Scope[] = [
  EVERYTHING,
  HOST,
  { kind: "prefix", prefix: "https://shop.example/assets" },
  { kind: "prefix", prefix: "//shop.example/assets" },
];
const HUBS = ["weur.aaaa", "enam.bbbb"] as const;
const SPARING = { keepImmutable: true } as const;

type Purge = Partial<Pick<PurgeEvent, "severity" | "keepImmutable">> & { scope: Scope; hub?: string };

function eventsOf(purges: readonly Purge[]): PurgeEvent[] {
  const counters: Record<string, number> = {};
  return purges.map(({ scope, hub = HUBS[0], severity = "hard", keepImmutable }) => {
    counters[hub] = (counters[hub] ?? 0) + 1;
    return purgeEvent(hub, counters[hub], [scope], { severity, keepImmutable });
  });
}

function setOf(events: readonly PurgeEvent[], set = new PurgeSet()): PurgeSet {
  for (const event of events) set.apply(event);
  return set;
}

const asText = (delta: PurgeDelta): PurgeDelta => JSON.parse(JSON.stringify(delta));

/** Records without `ofImmutable`, as earlier releases have stored them. */
const throughEarlierRelease = (delta: PurgeDelta): PurgeDelta => ({
  ...delta,
  records: delta.records.map(({ scope, soft, hard }) => ({ scope, soft, hard })),
});

/** The verdict by the events themselves. */
function expected(events: readonly PurgeEvent[], seen: Vector): Verdict {
  const unseen = events.filter(({ dot }) => !covers(seen, dot));
  return unseen.some(({ severity }) => severity === "hard") ? "hard" : unseen.length > 0 ? "soft" : "alive";
}

const anyEvents = fc
  .array(
    fc.record({
      scope: fc.constantFrom(...SCOPES),
      hub: fc.constantFrom(...HUBS),
      severity: fc.constantFrom("soft", "hard"),
      keepImmutable: fc.constantFrom(true, undefined),
    }),
    { maxLength: 8 },
  )
  .map(eventsOf);
const anySeen = fc.record({ [HUBS[0]]: fc.nat(4), [HUBS[1]]: fc.nat(4) });

/** What nodes say that know each hub's log up to each of its events. */
const statesOf = (events: readonly PurgeEvent[]): PurgeDelta[] =>
  events.map(({ dot }) =>
    asText(
      setOf(events.filter((other) => other.dot.hub === dot.hub && other.dot.counter <= dot.counter)).deltaSince({}),
    ),
  );

test("a file is checked against the purges that do not spare it, however they arrive and are merged", async () => {
  const cases = anyEvents.chain((events) => {
    const twice = [...statesOf(events), ...statesOf(events)];
    return fc.tuple(fc.constant(events), fc.shuffledSubarray(twice, { minLength: twice.length }), anySeen);
  });
  await fc.assert(
    fc.property(cases, ([events, messages, seen]) => {
      const merged = new PurgeSet();
      for (const delta of messages) merged.merge(delta);
      for (const set of [setOf(events), merged]) {
        expect(set.verdict(PAGE, seen)).toBe(expected(events, seen));
        const unsparing = events.filter(({ keepImmutable }) => !keepImmutable);
        expect(set.verdict(FILE, seen)).toBe(expected(unsparing, seen));
      }
    }),
  );
});

test("a record without `ofImmutable` purges files too, also at a node that receives it", async () => {
  await fc.assert(
    fc.property(anyEvents, anySeen, (events, seen) => {
      const delta = throughEarlierRelease(setOf(events).deltaSince({}));
      for (const set of [new PurgeSet(), setOf(events)]) {
        set.merge(delta);
        expect(set.verdict(FILE, seen)).toBe(expected(events, seen));
      }
    }),
  );
});

test("a repeated delta changes nothing, but the same purge without its sparing does", () => {
  const set = setOf(eventsOf([{ scope: HOST }, { scope: HOST, ...SPARING }]));
  const delta = asText(set.deltaSince({}));
  expect(set.merge(delta).changed).toBe(false);
  const { version } = set;
  set.merge(throughEarlierRelease(delta));
  expect(set.version).toBeGreaterThan(version);
});

test.each([
  ["all of them spare", SPARING, "alive"],
  ["one of them does not spare", {}, "hard"],
] as const)("prefixes that are folded into their host: if %s, a file is %s", (_, first, verdict) => {
  const prefix = (name: string): Scope => ({ kind: "prefix", prefix: `https://shop.example/${name}` });
  const others = Array.from({ length: 20 }, (_, index) => ({ scope: prefix(`${index}`), ...SPARING }));
  const small = new PurgeSet(absoluteUrls, { records: 8, bytes: 1e6 });
  const set = setOf(eventsOf([{ scope: prefix("assets"), ...first }, ...others]), small);
  expect(set.folds.host).toBeGreaterThan(0);
  expect([set.verdict(PAGE, {}), set.verdict(FILE, {})]).toEqual(["hard", verdict]);
});

test("recent purges include one that spares, because they do not know which copies are files", () => {
  const recent = new RecentPurgesWriter(absoluteUrls).of(setOf(eventsOf([{ scope: HOST, ...SPARING }])));
  expect(mayBePurged(recent, {}, scopeHashesOf(PAGE))).toBe(true);
});

test("an explanation names the purge that removed a file, and not a later one that spares it", () => {
  const set = setOf(eventsOf([{ scope: HOST }, { scope: HOST, ...SPARING }]));
  const idsFor = (target: typeof PAGE) => matchingPurges(set, absoluteUrls, target, {}).map(({ id }) => id);
  expect([idsFor(FILE), idsFor(PAGE)]).toEqual([["weur.aaaa.1"], ["weur.aaaa.2"]]);
});
