// Errors of the origin to which `ttl.byStatus` gives a lifetime.

import { describe, expect, test } from "vitest";
import { FillAllowance } from "../../../../edge/sharing/fill-allowance.ts";
import { navigationHeaders, withCookie } from "../../../fixtures/browser-headers.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

const BROWSER = navigationHeaders(1);
const ERROR = { status: 500, headers: { "content-type": "text/html" }, body: "sorry" };
const pageWith = (lifetime) => ({ headers: { ...ERROR.headers, "cache-control": lifetime }, body: "page" });

describe.each([
  ["with early fills", () => new FillAllowance().lift()],
  ["without early fills", () => new FillAllowance()],
])("%s", (_, allowance) => {
  function siteOf(respond, route = {}) {
    const site = new TwoTiers({ ttl: { byStatus: { 500: 600 } }, ...route }, (seen) => site.respond(seen));
    site.shard.allowance = allowance();
    return Object.assign(site, { respond });
  }

  /** What eight visitors in turn get, and what they cost the origin. */
  async function visits(site, headers = BROWSER) {
    const [before, texts] = [site.seen.length, new Set()];
    for (let visit = 0; visit < 8; visit += 1) texts.add((await site.get("/a", headers)).text);
    return [...texts, site.seen.length - before];
  }

  test.each([
    ["guests", BROWSER],
    ["visitors with an unknown cookie", withCookie(BROWSER, "theme=dark")],
  ])("a listed error costs %s two requests", async (_, headers) => {
    expect(
      await visits(
        siteOf(() => ERROR),
        headers,
      ),
    ).toEqual(["sorry", 2]);
  });

  test.each([
    ["is not listed", { ...ERROR, status: 503 }],
    ["says no-store", { ...ERROR, headers: { "cache-control": "no-store" } }],
    ["sets a cookie", { ...ERROR, headers: { "set-cookie": "id=1" } }],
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
    const site = siteOf(({ headers }) => (headers.has("x-debug") ? ERROR : pageWith("max-age=60")));
    await site.get("/a", { ...BROWSER, "x-debug": "1" });
    await visits(site).then((got) => expect(got).not.toContain("sorry"));
    expect(await visits(site)).toEqual(["page", 0]);
  });

  describe("with a client whose every request fails", () => {
    const ODD = { ...BROWSER, "x-debug": "1" };
    const respond = ({ headers }) => (headers.has("x-debug") ? ERROR : pageWith("max-age=60"));

    test.each([
      ["guests", {}, ""],
      ["guests on a route that forwards everything", { forward: "all" }, ""],
      ["visitors with the same cookie", {}, "theme=dark"],
    ])("%s get the page, and soon from the cache", async (_, route, cookie) => {
      const as = (headers) => (cookie === "" ? headers : withCookie(headers, cookie));
      const site = siteOf(respond, route);
      await visits(site, as(ODD));
      const [text, requests] = await visits(site, as(BROWSER));
      expect(text).toBe("page");
      expect(requests).toBeLessThanOrEqual(3);
      expect(await visits(site, as(BROWSER))).toEqual(["page", 0]);
    });

    test("guests get hits although that client comes between each two of them", async () => {
      const site = siteOf(respond);
      for (let turn = 0; turn < 4; turn += 1) for (const headers of [ODD, BROWSER]) await site.get("/a", headers);
      expect(await visits(site)).toEqual(["page", 0]);
    });
  });

  test("a route that forwards everything stores an error once two addresses have got it", async () => {
    const site = siteOf(() => ERROR, { forward: "all" });
    for (let client = 1; client <= 8; client += 1)
      await site.get("/a", BROWSER, "GET", { address: `192.0.2.${client}` });
    // The scout, and a fill for each of two addresses.
    expect(site.seen.length).toBe(3);
  });

  test("a cookie that gets past a maintenance page still does", async () => {
    const site = siteOf(({ headers }) => (headers.has("cookie") ? pageWith("private") : ERROR));
    await visits(site);
    expect(await visits(site, withCookie(BROWSER, "preview=1"))).toEqual(["page", 8]);
  });
});
