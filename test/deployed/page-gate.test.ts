// The gate of `pageSeconds` (edge/http/page-marks.ts), in the deployed script on virtual time. Each of its parts has a
// situation in which guests get a token each, and share one with that part's mutant.

import { describe, expect, test } from "vitest";
import { mutableScript } from "../cost/isolate.node.ts";
import { PAGE_GATE_MUTANTS } from "../sim/mutants.ts";
import { SlowSite } from "./slow-site.node.ts";

const scriptWith = await mutableScript();

const ttl = { pageSeconds: 300 };
const PLAIN = { "accept-encoding": "identity" };
const ENCODINGS = ["gzip", "br", "identity"];
const PAGE = "<!doctype html><p>Tea";
const formWith = (token: number) => `${PAGE}<input type="hidden" name="_token" value="${1_000 + token}">`;

/** An origin whose page has a new token in each response. */
function formPages(headers = {}) {
  let token = 0;
  return () => ({ cacheControl: "max-age=0", takes: 300, headers, body: formWith(++token) });
}

const inTurn = async (site: SlowSite) =>
  (await site.until(site.visits(6, 1_000, () => ({ headers: PLAIN })))).map(({ text }) => text);

/** Each returns the pages that its guests get. */
const SITUATIONS = {
  "no-page-needs-a-reading": {
    situation: "guests open a page with a form",
    play: async (script) => inTurn(await SlowSite.start(script, { route: { ttl }, pageAt: formPages() })),
  },
  "origins-mark-their-pages": {
    situation: "the origin sends the mark of a reading with a form",
    async play(script) {
      const pageAt = formPages({ "meridian-internal-read": "?1" });
      return inTurn(await SlowSite.start(script, { route: { ttl }, pageAt }));
    },
  },
  "encodings-share-a-token": {
    situation: "guests with three encodings ask at once, and each fill stands for its guest",
    async play(script) {
      const site = await SlowSite.start(script, { route: { ttl, sameForAll: true }, pageAt: formPages() });
      const guests = site.visits(3, 0, (index) => ({ headers: { "accept-encoding": ENCODINGS[index] } }));
      return (await site.until(guests)).map(({ text }) => text);
    },
  },
  "unread-pages-stored": {
    situation: "a page is joined from two ranges, neither of which needed a reading",
    async play(script) {
      let token = 0;
      const pageAt = (_path, { headers: requestHeaders }) => {
        const page = formWith(++token);
        const [range, etag] = [requestHeaders.get("range"), '"form"'];
        if (range === null) return { cacheControl: "max-age=0", body: page, headers: { etag } };
        const isRest = requestHeaders.has("if-range");
        const [first, last] = isRest ? [0, page.length - 2] : [page.length - 1, page.length - 1];
        // With a nonce, the rest does not get `pageSeconds` and is not read. The joined page lacks that header.
        const nonce = isRest ? { "content-security-policy": "script-src 'nonce-1'" } : {};
        const headers = { etag, ...nonce, "content-range": `bytes ${first}-${last}/${page.length}` };
        const body = page.slice(first, last + 1);
        return { status: 206, cacheControl: `max-age=${isRest ? 0 : 60}`, body, headers };
      };
      const site = await SlowSite.start(script, { route: { ttl, forward: "all" }, pageAt });
      await site.until(site.visits(3, 1_000, () => ({ headers: { ...PLAIN, range: "bytes=-1" } })));
      return inTurn(site);
    },
  },
};

describe.each(PAGE_GATE_MUTANTS)("$name", ({ name }) => {
  const { situation, play } = SITUATIONS[name];

  test(`${situation}: each gets a token of their own`, async () => {
    const pages = await play(scriptWith());
    for (const page of pages) expect(page).toContain("_token");
    expect(new Set(pages).size).toBe(pages.length);
  });

  test("with the mutant, guests share a token", async () => {
    const pages = await play(scriptWith(name));
    for (const page of pages) expect(page).toContain("_token");
    expect(new Set(pages).size).toBeLessThan(pages.length);
  });
});

describe("a page that was stored unread with the origin's TTL, which then becomes zero", () => {
  async function storedPage(bodyOf: (id: number) => string) {
    const origin = { cacheControl: "max-age=60", bodies: 0, isDown: false };
    const pageAt = (_path, { method, headers: requestHeaders }) => {
      if (origin.isDown) return { status: 503 };
      const page = { cacheControl: origin.cacheControl, headers: { etag: '"1"' } };
      if (requestHeaders.has("if-none-match")) return { ...page, status: 304 };
      return { ...page, body: bodyOf(method === "GET" ? ++origin.bodies : 0) };
    };
    const site = await SlowSite.start(scriptWith(), { route: { ttl }, pageAt });
    await inTurn(site);
    origin.cacheControl = "max-age=0";
    await site.pass(61_000);
    return { site, origin };
  }

  test("is renewed by a 304 without a whole fetch, if its stored body passes the reading", async () => {
    const { site, origin } = await storedPage(() => PAGE);
    const before = { bodies: origin.bodies, requests: site.requests.length };
    await inTurn(site);
    await site.pass(200_000);
    expect(new Set(await inTurn(site))).toEqual(new Set([PAGE]));
    expect([origin.bodies, site.requests.length]).toEqual([before.bodies, before.requests + 1]);
  });

  test("is not renewed by a 304 if it has a token", async () => {
    const { site } = await storedPage(formWith);
    expect(new Set(await inTurn(site)).size).toBe(6);
  });

  test("still covers an outage", async () => {
    const { site, origin } = await storedPage(() => PAGE);
    origin.isDown = true;
    expect(new Set(await inTurn(site))).toEqual(new Set([PAGE]));
  });
});
