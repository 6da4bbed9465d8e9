// The hashes of folded scopes acquit unrelated responses, and never one that a purge has named.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { shortHash } from "../../../config/runtime/hash.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { configSchema } from "../../../config/schema/schema.ts";
import type { PurgeEvent, Scope } from "../../../control-plane/purge/event.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import { matchingPurges } from "../../../control-plane/purge/matching-purges.ts";
import { PurgeSet, type Verdict } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { absoluteUrls, EVERYTHING } from "../../../control-plane/purge/scope.ts";
import { HASH_VERSION, hashesOf, namedBy } from "../../../control-plane/purge/scope-hashes.ts";
import { covers } from "../../../control-plane/purge/vector.ts";
import { canonicalUrls } from "../../../edge/request/cache-key.ts";
import { Chance } from "../../sim/chance.ts";
import { purgeEvent } from "./purge-event.ts";

const [HUB, OTHER] = ["weur.aaaa", "enam.bbbb"];

const url = (text: string): Scope => ({ kind: "url", url: text });
const small = (hashes = 1_000): PurgeSet => new PurgeSet(undefined, { records: 8, bytes: 1e9, hashes });
const verdictOf = (set: PurgeSet, path: string, seen = 0): Verdict =>
  set.verdict(purgeTarget(`https://a.test/${path}`, []), { [HUB]: seen });

/** Purges `/1`, `/2` and so on. A page's number is also its purge's counter and time. */
function imported(count: number, set = small()): PurgeSet {
  const known = set.vector[HUB] ?? 0;
  for (let counter = known + 1; counter <= known + count; counter++) {
    set.apply(purgeEvent(HUB, counter, [url(`//a.test/${counter}`)], { at: epochMillis(counter) }));
  }
  return set;
}

test("a fold whose hashes fit invalidates only what was purged, and is not reported", () => {
  const set = imported(500);
  expect([verdictOf(set, "logo"), verdictOf(set, "7", 6), verdictOf(set, "7", 7)]).toEqual(["alive", "hard", "alive"]);
  expect([set.folds.host, set.widenedTo]).toEqual([0, []]);
  expect(matchingPurges(set, absoluteUrls, purgeTarget("https://a.test/logo", []), {})).toEqual([]);
  expect(set.snapshot()[0]?.hashed?.marks).toHaveLength(64);
});

test("a set that has not folded holds and sends no hashes", () => {
  const set = imported(8);
  expect(set.hashBytes).toBe(0);
  expect(JSON.stringify(set.deltaSince({}))).not.toMatch(/hashed|isFold/);
});

test("a full table widens the oldest purges, and reports that", () => {
  const set = imported(200, small(100));
  expect(set.hashBytes).toBeLessThanOrEqual(800);
  expect([verdictOf(set, "logo", 80), verdictOf(set, "logo", 110)]).toEqual(["hard", "alive"]);
  expect([set.isFading({ [HUB]: 130 }), set.isFading({ [HUB]: 160 })]).toEqual([true, false]);
  expect(set.widenedTo).toEqual([{ kind: "host", host: "a.test" }]);
});

test.each([
  [5, false],
  [10, false],
  [20, true],
])("a table that fills as fast as at %i new scopes a second reports widening: %s", (perSecond, isReported) => {
  const set = small(300);
  const apartMillis = (1_000 * PURGE_LIMITS.foldedHashes) / 300 / perSecond;
  for (let counter = 1; counter <= 900; counter++) {
    const at = epochMillis(Math.round(counter * apartMillis));
    set.apply(purgeEvent(HUB, counter, [url(`//a.test/${counter}`)], { at }));
  }
  expect([verdictOf(set, "7", 6), set.folds.host > 0]).toEqual(["hard", isReported]);
});

test("expired hashes take no room, and their purges still hold", () => {
  const set = imported(100);
  set.expireHashes(epochMillis(50));
  expect([verdictOf(set, "7"), verdictOf(set, "logo", 50)]).toEqual(["hard", "alive"]);
  set.expireHashes(epochMillis(101));
  expect([set.hashBytes, set.folds.host, verdictOf(set, "70", 69)]).toEqual([0, 0, "hard"]);
});

test("a fold applies in full if its hashes are missing, or have another spelling", () => {
  const delta = imported(20).deltaSince({});
  const verdicts = [HASH_VERSION, HASH_VERSION + 1, undefined].map((spelling) => {
    const records = delta.records.map(({ hashed, ...rest }) =>
      hashed && spelling ? { ...rest, hashed: { ...hashed, spelling } } : rest,
    );
    const set = small();
    set.merge({ ...delta, records });
    return verdictOf(set, "logo");
  });
  expect(verdicts).toEqual(["alive", "hard", "hard"]);
});

test("hashes that fill a gap have entries checked again, although no record changes", () => {
  const [hub, shard] = [imported(40), small()];
  shard.merge(hub.deltaSince({ [HUB]: 10 }));
  const { version } = shard;
  expect(shard.merge(hub.deltaSince({})).scopes).toEqual([]);
  expect(verdictOf(shard, "7")).toBe("hard");
  expect(shard.version).toBeGreaterThan(version);
});

test("a purge whose counter is too great for the table still holds", () => {
  const set = small();
  set.merge({ v: 1, vector: { [HUB]: 2 ** 32 }, records: [] });
  expect(verdictOf(imported(20, set), `${2 ** 32 + 1}`, 2 ** 32)).toBe("hard");
});

const ORIGINS = ["https://a.s.test", "//a.s.test", "//a.s.test:443", "http://B.s.test.:80", "https://bü.s.test"];
const PATHS = [
  "/",
  "/1.jpg",
  "/d",
  "/d/",
  "/d//1",
  "/d%2F1",
  "/d/..%2F1",
  "/d/./%7Ee;v=1",
  "/D/index.html",
  "/é%",
  "/d.data",
];
const QUERIES = [
  "",
  "?",
  "?a=1",
  "?b=x+y&a=1",
  "?a=%31&&b=x%20y",
  "?w=50&a",
  "?_rsc=1&_routes=r&a=",
  "?query={a}&b",
  "?a=%26?&a=1&utm_id=1",
];
const URLS = ORIGINS.flatMap((origin) => PATHS.flatMap((path) => QUERIES.map((query) => origin + path + query)));
const TAGS = ["p-1", "P-1", "p-2", "p-3", "p-4", "c1", "c2", "7"];
const OTHER_SCOPES: readonly Scope[] = [
  ...TAGS.map((tag) => ({ kind: "tag", tag }) as const),
  { kind: "prefix", prefix: "//a.s.test/d" },
  { kind: "host", host: "a.s.test" },
  { kind: "host", host: "*.s.test" },
  EVERYTHING,
];
const KEY_RULES = ["all", "none", "except-campaigns", { only: ["a"] }, { except: ["a"] }].map((query) => {
  const routes = [{ name: "all", origin: "site", key: { query }, images: { widths: [100] } }];
  const origins = { site: { url: "https://origin.test" } };
  const rule = canonicalUrls(configSchema.parse({ origins, regions: { enam: { shards: 1 } }, routes }).routes);
  const known = new Map<string, string[]>();
  return (text: string) => known.getOrInsertComputed(text, () => rule(text));
});

test("scopes keep their hashes for as long as HASH_VERSION stays the same", () => {
  const characters = Array.from({ length: 256 }, (_, code) => [
    String.fromCharCode(code),
    `%${code.toString(16).padStart(2, "0")}`,
  ]).flat();
  const scopes: Scope[] = [
    ...[...URLS, ...characters.flatMap((text) => [`//a.test/a${text}b`, `//a.test/?a${text}=${text}b`])].map(url),
    ...[...PATHS, "/d".repeat(99)].map((path) => ({ kind: "prefix", prefix: `//a.test${path}` }) as const),
    ...OTHER_SCOPES,
  ];
  // Never change a digest: stored hashes would acquit purged responses. Raise HASH_VERSION, and add its digest.
  const digests: Record<number, string> = { 1: "1wsppbj2yvd21" };
  expect(shortHash(JSON.stringify(scopes.map(hashesOf)))).toBe(digests[HASH_VERSION]);
});

test("the hashes of a URL name all responses that it matches, under any key rules", () => {
  const missed = URLS.filter((text) => {
    const hashes = hashesOf(url(text));
    const matched = KEY_RULES.flatMap((rule) => rule(text));
    return !matched.every((keyed) => namedBy(purgeTarget(keyed, []))((hash) => hashes.includes(hash)));
  });
  expect(missed).toEqual([]);
});

test("no verdict is milder than that of a set that never folds, despite gaps, restarts, expiry and other key rules", async () => {
  const severity = (verdict: Verdict): number => ["alive", "soft", "hard"].indexOf(verdict);
  const run = (seed: number): void => {
    const chance = new Chance(seed);
    const urls = Array.from({ length: 16 }, () => chance.pick(URLS.filter((text) => text.includes("//a.s"))));
    const scope = (): Scope => (chance.is(0.6) ? url(chance.pick(urls)) : chance.pick(OTHER_SCOPES));
    let rule = chance.pick(KEY_RULES);
    const start = (): PurgeSet =>
      new PurgeSet((text) => rule(text), {
        records: chance.between(1, 8),
        bytes: 1e9,
        hashes: chance.pick([8, 30, 999]),
      });
    const sets = [start(), start(), start()];
    const events: PurgeEvent[] = [];
    for (let step = 0; step < 24; step++) {
      const hub = chance.pick([HUB, OTHER]);
      const log = () => events.filter(({ dot }) => dot.hub === hub);
      const event = purgeEvent(hub, log().length + 1, [], { at: epochMillis(step) });
      events.push({
        ...event,
        severity: chance.pick(["hard", "soft"]),
        scopes: [scope(), scope()],
        keepImmutable: chance.pick([true, undefined]),
      });
      const set = chance.pick(sets);
      if (chance.is(0.5)) for (const event of log()) set.apply(event);
      else set.merge(chance.pick(sets).deltaSince(chance.pick([set, ...sets]).vector));
      if (chance.is(0.1)) set.expireHashes(epochMillis(chance.between(0, step)));
      if (chance.is(0.9)) continue;
      const restarted = start();
      restarted.merge(JSON.parse(JSON.stringify({ v: 1, vector: set.vector, records: set.snapshot() })));
      sets[sets.indexOf(set)] = restarted;
    }
    rule = chance.pick(KEY_RULES);
    for (const set of sets) {
      set.addSpelling(rule);
      const exact = new PurgeSet(rule);
      for (const event of events) if (covers(set.vector, event.dot)) exact.apply(event);
      for (const keyed of urls.flatMap(rule)) {
        const target = {
          ...purgeTarget(keyed, [chance.pick(TAGS)]),
          isImmutable: chance.pick([true, undefined] as const),
        };
        const seen = { [HUB]: chance.between(0, 12), [OTHER]: chance.between(0, 12) };
        expect(severity(set.verdict(target, seen))).toBeGreaterThanOrEqual(severity(exact.verdict(target, seen)));
      }
    }
  };
  await fc.assert(fc.property(fc.nat(), run), { seed: 1, numRuns: 50 });
});
