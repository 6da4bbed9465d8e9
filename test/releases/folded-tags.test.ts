// Release 0.17.0 knows no stems, and must read folded tags as a purge of everything. These tests run its own code, which
// this command bundles in a checkout of that release:
//
//   echo 'export * from "./control-plane/hub/log/ledger.ts"; export * from "./control-plane/purge/purge-set.ts"' |
//     npx esbuild --bundle --format=esm | gzip -9n > 0.17.0.js.gz

import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { epochMillis } from "../../config/runtime/units.ts";
import { Ledger } from "../../control-plane/hub/log/ledger.ts";
import type { PurgeEvent, Scope } from "../../control-plane/purge/event.ts";
import { PurgeSet, type Verdict } from "../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../control-plane/purge/purge-target.ts";
import { EVERYTHING } from "../../control-plane/purge/scope.ts";
import { MemoryLog } from "../control-plane/hub/memory-log.ts";

const code = gunzipSync(readFileSync(new URL("./ledger/0.17.0.js.gz", import.meta.url))).toString("base64");
const earlier: { Ledger: typeof Ledger; PurgeSet: typeof PurgeSet } = await import(
  `data:text/javascript;base64,${code}`
);
// That release has another name for this method.
earlier.PurgeSet.prototype.deltaSince = Reflect.get(earlier.PurgeSet.prototype, "newsSince");

const PURGE = { kind: "purge", severity: "hard", by: "test", requestDigest: "" } as const;
const at = epochMillis(0);

/** Long tags, so that 1,500 are too many. */
const tags = (stem: string, length: number): Scope[] =>
  Array.from({ length }, (_, index) => ({ kind: "tag", tag: stem + `${index}`.padStart(1_000, "0") }));

/** For a purged product, an article and a response without tags. */
const verdicts = (set: PurgeSet): Verdict[] =>
  [[`product-${"1".padStart(1_000, "0")}`], ["article-1"], []].map((own) =>
    set.verdict(purgeTarget("https://shop.example/", own), {}),
  );
const ONLY_PRODUCTS = ["hard", "alive", "alive"];
const ALL = ["hard", "hard", "hard"];

function folded(hub: string, scopes: readonly Scope[]): PurgeSet {
  const set = new PurgeSet(undefined, { records: 8, bytes: 1e9 });
  set.apply({ ...PURGE, v: 1, dot: { hub, counter: 1 }, at, scopes });
  return set;
}

function told(receiver: PurgeSet, ...senders: PurgeSet[]): PurgeSet {
  for (const sender of senders) receiver.merge(JSON.parse(JSON.stringify(sender.deltaSince({}))), at);
  return receiver;
}

const products = folded("weur.aaaa", tags("product-", 10));

test("an earlier node drops the hashes, and its folds then apply in full at every node", () => {
  const withHashes = new PurgeSet(undefined, { records: 8, bytes: 1e9, hashes: 100 });
  withHashes.apply({ ...PURGE, v: 1, dot: { hub: "weur.aaaa", counter: 1 }, at, scopes: tags("product-", 10) });
  const old = told(new earlier.PurgeSet(), withHashes);
  const sets = [told(new PurgeSet(), withHashes), old, told(new PurgeSet(), old, withHashes)];
  const unnamed = purgeTarget("https://shop.example/", ["product-other"]);
  expect(sets.map((set) => set.verdict(unnamed, {}))).toEqual(["alive", "hard", "hard"]);
});

test("an earlier node reads folded tags as a purge of everything, and passes them on as one", () => {
  expect(verdicts(told(new PurgeSet(), products))).toEqual(ONLY_PRODUCTS);
  const old = told(new earlier.PurgeSet(), products);
  expect(verdicts(old)).toEqual(ALL);
  expect(verdicts(told(new PurgeSet(), old))).toEqual(ALL);
});

test.each([
  ["another stem", tags("article-", 10)],
  ["a purge of everything", [EVERYTHING]],
])("no purge is lost when an earlier node merges folded tags with %s", (_, scopes) => {
  const other = folded("enam.bbbb", scopes);
  for (const senders of [
    [products, other],
    [other, products],
  ]) {
    const old = told(new earlier.PurgeSet(), ...senders);
    for (const set of [old, told(new PurgeSet(), old), told(new PurgeSet(), products, old, products)]) {
      for (const { vector } of senders)
        expect(set.verdict(purgeTarget("https://shop.example/", []), vector)).toBe("hard");
    }
  }
});

test.each([
  ["base", 4],
  ["checkpoint", 100],
] as const)(
  "after a rollback, folded tags in a log's %s purge everything, also after the next upgrade",
  (part, events) => {
    const log = new MemoryLog();
    const start = (Release: typeof Ledger): Ledger =>
      new Release({ log, now: () => at, random: () => 0 }, "weur", { events, bytes: 1e9 });
    /** Has a release write that part of the log. */
    const write = (Release: typeof Ledger, scopes: readonly Scope[]): void => {
      const ledger = start(Release);
      for (let count = 0; count < 6; count++)
        ledger.append<PurgeEvent>({ ...PURGE, scopes: count === 0 ? scopes : [] });
      if (part === "checkpoint") start(Release);
    };
    write(Ledger, tags("product-", 1_500));
    expect(log[part]()?.records.flatMap(({ stem }) => stem ?? [])).toEqual(["product-"]);
    expect(verdicts(start(Ledger).purges)).toEqual(ONLY_PRODUCTS);
    expect(verdicts(start(earlier.Ledger).purges)).toEqual(ALL);
    write(earlier.Ledger, []);
    expect(verdicts(start(Ledger).purges)).toEqual(ALL);
  },
);
