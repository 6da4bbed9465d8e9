// A purge of a page matches its data and its campaign links, wherever purges are matched, and no other page's.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { PurgeEvent, Scope } from "../../../control-plane/purge/event.ts";
import { matchingPurges } from "../../../control-plane/purge/matching-purges.ts";
import { dataOfPage, inAnyBuild, pageOfData } from "../../../control-plane/purge/page-data.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { keysOfTarget, purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { mayBePurged, RecentPurgesWriter, scopeHashesOf } from "../../../control-plane/purge/recent-purges.ts";
import { absoluteUrls } from "../../../control-plane/purge/scope.ts";
import { widened } from "../../../control-plane/purge/widen.ts";
import { purgeEvent } from "./purge-event.ts";

const H = "https://h.test";
const HUB = "weur.aaaa";
const url = (path: string): Scope => ({ kind: "url", url: H + path });
const prefix = (path: string): Scope => ({ kind: "prefix", prefix: H + path });
const targetOf = (path: string) => purgeTarget(H + path, []);

function purged(scopes: readonly Scope[], severity: PurgeEvent["severity"] = "hard", set = new PurgeSet()): PurgeSet {
  for (const [index, scope] of scopes.entries()) {
    set.apply(purgeEvent(HUB, index + 1, [scope], { severity, at: epochMillis(index + 1) }));
  }
  return set;
}

describe.each([
  ["/tea", "/tea/_payload.json?build-7"],
  ["/tea/", "/tea/_payload.json"],
  ["/", "/_payload.json"],
  ["/tea", "/tea/__data.json"],
  ["/tea.html", "/tea.html__data.json"],
  ["/tea", "/tea.data"],
  ["/tea/", "/tea/_.data"],
  ["/", "/_root.data"],
  ["/tea/", "/page-data/tea/page-data.json"],
  ["/", "/page-data/index/page-data.json"],
  ["/tea", "/_next/data/b7/tea.json"],
  ["/shop", "/shop/_next/data/b7/index.json"],
  ["/tea", "/tea.rsc"],
  ["/tea", "/tea.txt"],
  ["/tea/", "/tea/index.txt"],
  ["/", "/index.txt"],
  ["/tea", "/tea/__next._tree.txt"],
  ["/tea", "/tea/__next.tea.__PAGE__.txt"],
  ["/tea", "/tea/q-data.json"],
  ["/tea", "/tea/index.pageContext.json"],
  ["/list?page=2", "/list.data?page=2"],
  ["/list?page=2", "/list.data?page=2&utm_source=a"],
  ["/tea.data", "/tea.data?utm_source=a"],
  ["/tea", "/tea?gclid=1&utm_medium=b"],
  ["/list?page=2", "/list?page=2&utm_source=a"],
])("a purge of %s matches %s", (page, path) => {
  const target = targetOf(path);

  test.each(["hard", "soft"] as const)("if it is %s", (severity) => {
    expect(purged([url(page)], severity).verdict(target, {})).toBe(severity);
  });

  test("after it was folded", () => {
    const others = Array.from({ length: 40 }, (_, index) => url(`/other/${index}`));
    const set = purged(
      [url(page), ...others],
      "hard",
      new PurgeSet(undefined, { records: 8, bytes: 1e9, hashes: 1_000 }),
    );
    expect([set.verdictOfFolds(target, {}), set.verdict(targetOf("/logo.png"), {})]).toEqual(["hard", "alive"]);
  });

  test("at edges, in explanations, for replicas, and by the keys of settle times", () => {
    const set = purged([url(page)]);
    expect(mayBePurged(new RecentPurgesWriter(absoluteUrls).of(set), {}, scopeHashesOf(target))).toBe(true);
    expect(matchingPurges(set, absoluteUrls, target, {})).toMatchObject([{ scope: `URL ${H}${page}` }]);
    expect(set.purgedAt(target, {}, { etag: undefined, lastModified: undefined })).toBe(1);
    expect(keysOfTarget(target)).toContain(`url ${H}${page}`);
  });
});

test.each([
  ["/tea", "/teapot.data"],
  ["/tea", "/tea/green/_payload.json"],
  ["/tea", "/tea.json"],
  ["/tea", "/tea/notes.txt"],
  ["/", "/robots.txt"],
  ["/tea", "/tea__data.json"],
  ["/", "/_next/data/b7/tea.json"],
  ["/tea", "/tea?xgclid=1"],
  ["/tea", "/tea?page=2&utm_source=a"],
  ["/tea", "/tea/?utm_source=a"],
  ["/tea?utm_source=a", "/tea?utm_source=b"],
  ["/list?page=2", "/list.data?page=3"],
  ["/tea.data", "/tea"],
])("a purge of %s leaves %s", (page, path) => {
  expect(purged([url(page)]).verdict(targetOf(path), {})).toBe("alive");
});

test("a purge of a prefix matches the data of the pages below it, and the data's own folder still counts", () => {
  const data = targetOf("/_next/data/b7/blog/a.json");
  const verdicts = ["/blog/", "/_next/data/", "/shop/"].map((path) => purged([prefix(path)]).verdict(data, {}));
  expect(verdicts).toEqual(["hard", "hard", "alive"]);
});

test("a page's prefix does not replace its data's URL, which a node of 0.26 would then miss", () => {
  const scopes = [prefix("/blog/"), url("/_next/data/b7/blog/a.json")];
  expect(widened(scopes)).toEqual(scopes);
});

test.each(["/", "/tea", "/tea/", "/tea/green.html"])(
  "each URL of data that a form to %s clears is that page's",
  (page) => {
    const pages = new Set(dataOfPage(page).map(pageOfData));
    expect([...pages]).toEqual([page.replace(/\/$/, "")]);
  },
);

test.each(["/_next/data/b7", "/_next/data/b7/", "/_next/data/b7/blog/"])(
  "a purge of the prefix %s matches its data",
  (path) => {
    const stored = purgeTarget(inAnyBuild(`${H}/_next/data/b7/blog/a.json`), []);
    expect(purged([prefix(path)]).verdict(stored, {})).toBe("hard");
  },
);
