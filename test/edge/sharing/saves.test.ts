// What an editor's save, which purges all pages of a host, does to the comparisons of cookies.

import { describe, expect, test } from "vitest";
import { pagesTag } from "../../../control-plane/purge/purge-target.ts";
import { AGREEING_VALUES } from "../../../edge/sharing/comparisons.ts";
import { navigationHeaders, withCookie } from "../../fixtures/browser-headers.ts";
import { type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";

const GUEST = navigationHeaders(1);
const PUBLIC = { "content-type": "text/html", "cache-control": "public, max-age=300" };

const countedIn = (cdn: TwoTiers) => Object.values(cdn.shard.tops.cookies ?? {}).map(({ causes }) => causes);

describe.each(["hard", "soft"] as const)("after a save with a %s purge", (severity) => {
  /** A stored page has had `earlier` visitors with a cookie, and is then saved as `next`. */
  async function saved(earlier: number, next: (seen: Seen) => string, host = "site.test") {
    let [bodyOf, visitors] = [(_: Seen): string => "old", 0];
    const cdn = new TwoTiers({}, (seen) => ({
      status: bodyOf(seen) === "down" ? 502 : 200,
      headers: PUBLIC,
      body: bodyOf(seen),
    }));
    async function visit(times: number) {
      const texts = new Set<string>();
      cdn.seen.length = 0;
      for (let turn = 0; turn < times; turn += 1)
        texts.add((await cdn.get("/a", withCookie(GUEST, `notice=${++visitors}`))).text);
      return { texts: [...texts], compared: cdn.seen.filter(({ headers }) => headers.has("cookie")).length };
    }
    for (const _ of [1, 2, 3]) await cdn.get("/a", GUEST);
    await visit(earlier);
    bodyOf = next;
    cdn.purge({ kind: "tag", tag: pagesTag(host) }, severity);
    return { cdn, visit };
  }

  test.each(["site.test", "*.test"])("of %s, the edit is not blamed on the next visitor's cookie", async (host) => {
    const { cdn, visit } = await saved(0, () => "new", host);
    expect(await visit(15)).toEqual({ texts: ["new"], compared: AGREEING_VALUES });
    expect(countedIn(cdn)).toEqual([{ same: AGREEING_VALUES }]);
  });

  test("an edit is not counted against a cookie if the next fill fails", async () => {
    const { cdn, visit } = await saved(0, ({ headers }) => (headers.has("cookie") ? "new" : "down"));
    await visit(1);
    expect(countedIn(cdn)).toEqual([{ unknown: 1 }]);
  });

  test("a cookie stays cleared for an unchanged page", async () => {
    const { visit } = await saved(AGREEING_VALUES, () => "old");
    expect(await visit(15)).toEqual({ texts: ["old"], compared: 0 });
  });

  test.each([0, AGREEING_VALUES])("a new paywall is noticed, although %i values had agreed", async (earlier) => {
    const { cdn, visit } = await saved(earlier, ({ headers }) => (headers.has("cookie") ? "whole" : "teaser"));
    expect((await visit(1)).texts).not.toContain("teaser");
    expect(await visit(15)).toEqual({ texts: ["whole"], compared: 15 });
    expect((await cdn.get("/a", GUEST)).text).toBe("teaser");
  });
});
