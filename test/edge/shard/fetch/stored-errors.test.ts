// Errors of the origin to which `ttl.byStatus` gives a lifetime.

import { describe, expect, test } from "vitest";
import { FillAllowance } from "../../../../edge/sharing/fill-allowance.ts";
import { navigationFields, withCookie } from "../../../fixtures/browser-fields.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

const BROWSER = navigationFields(1);
const ERROR = { status: 500, fields: { "content-type": "text/html" }, body: "sorry" };
const pageWith = (lifetime) => ({ fields: { ...ERROR.fields, "cache-control": lifetime }, body: "page" });

describe.each([
  ["with early fills", () => new FillAllowance().lift()],
  ["without early fills", () => new FillAllowance()],
])("%s", (_, allowance) => {
  function siteOf(respond) {
    const site = new TwoTiers({ ttl: { byStatus: { 500: 600 } } }, (seen) => site.respond(seen));
    site.shard.allowance = allowance();
    return Object.assign(site, { respond });
  }

  /** What eight visitors in turn get, and what they cost the origin. */
  async function visits(site, fields = BROWSER) {
    const [before, texts] = [site.seen.length, new Set()];
    for (let visit = 0; visit < 8; visit += 1) texts.add((await site.get("/a", fields)).text);
    return [...texts, site.seen.length - before];
  }

  test.each([
    ["guests", BROWSER],
    ["visitors with an unknown cookie", withCookie(BROWSER, "theme=dark")],
  ])("a listed error costs %s two requests", async (_, fields) => {
    expect(
      await visits(
        siteOf(() => ERROR),
        fields,
      ),
    ).toEqual(["sorry", 2]);
  });

  test.each([
    ["is not listed", { ...ERROR, status: 503 }],
    ["says no-store", { ...ERROR, fields: { "cache-control": "no-store" } }],
    ["sets a cookie", { ...ERROR, fields: { "set-cookie": "id=1" } }],
  ])("an error that %s is not stored", async (_, error) => {
    expect(await visits(siteOf(() => error))).toEqual(["sorry", 8]);
  });

  test.each([
    ["its lifetime", (site) => site.pass(600_000)],
    ["a purge", (site) => site.purge({ kind: "everything" })],
  ])("the page is back and cached after %s", async (_, end) => {
    const site = siteOf(() => ERROR);
    await visits(site);
    await end(site);
    expect(await visits(site)).toEqual(["sorry", 1]);
    site.respond = () => pageWith("max-age=60");
    await end(site);
    expect(await visits(site)).toEqual(["page", 3]);
  });

  test("it never replaces a page that may be served stale", async () => {
    const site = siteOf(() => pageWith("max-age=60, stale-if-error=3600"));
    await visits(site);
    site.respond = () => ERROR;
    await site.pass(120_000);
    expect(await visits(site, withCookie(BROWSER, "theme=dark"))).toEqual(["page", 8]);
    expect(await visits(site)).toEqual(["page", 8]);
  });

  test("it replaces a page that may no longer be served", async () => {
    const site = siteOf(() => pageWith("s-maxage=60"));
    await visits(site);
    site.respond = () => ERROR;
    await site.pass(120_000);
    expect(await visits(site)).toEqual(["sorry", 1]);
  });

  test("an error that one visitor's header has caused reaches nobody else", async () => {
    const site = siteOf(({ fields }) => (fields.has("x-debug") ? ERROR : pageWith("max-age=60")));
    await site.get("/a", { ...BROWSER, "x-debug": "1" });
    await visits(site).then((got) => expect(got).not.toContain("sorry"));
    expect(await visits(site)).toEqual(["page", 0]);
  });

  test("a cookie that gets past a maintenance page still does", async () => {
    const site = siteOf(({ fields }) => (fields.has("cookie") ? pageWith("private") : ERROR));
    await visits(site);
    expect(await visits(site, withCookie(BROWSER, "preview=1"))).toEqual(["page", 8]);
  });
});
