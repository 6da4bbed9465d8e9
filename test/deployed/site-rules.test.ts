// Routes by query, blocks and languages in the deployed script, on virtual time.

import { describe, expect, test } from "vitest";
import { CanarySite, MINUTE } from "./canary-site.node.ts";
import { oneRoute, page, SITE_URL, WholeSite, WORLDS } from "./whole-site.node.ts";

const HIT = /;hit/;
const ALL = { name: "all", origin: "site" };
const from = (address, more = {}) => ({ headers: { "cf-connecting-ip": address }, ...more });
const agent = (name) => ({ headers: { "user-agent": name } });
const reader = (language) => ({ headers: { "accept-language": language } });

const explain = async (site, url) => JSON.parse(await site.text(`/v1/explain?${new URLSearchParams({ url })}`));

/** Requests a URL until it is cached. */
async function warm(site, path, visitor?) {
  for (let visit = 0; visit < 3; visit++) {
    await site.get(path, visitor);
    await site.pass(300);
  }
}

describe("a route that matches a query", () => {
  const chosen = (query, more = {}) => ({
    ...ALL,
    name: "chosen",
    match: { when: { query } },
    actions: { response: { set: { "X-Route": "chosen" } } },
    ...more,
  });
  const siteWith = (route, respond?) => WholeSite.start({ world: "one", config: { routes: [route, ALL] }, respond });

  test("takes the requests that have all its parameters, in any spelling that decodes to them", async () => {
    const site = await siteWith(chosen({ title: ["Special:*"], "filter_*": ["*"] }));
    const isChosen = {
      "title=Special:Search&filter_size=9": true,
      "filter_=&%74itle=special%3ASearch": true,
      "title=Tea&title=Special:Log&filter_a": true,
      "title=Special:Search": false,
      "Title=Special:Search&filter_a=1": false,
      "title=Tea&filter_a=1": false,
      "a=1;title=Special:Search&filter_a=1": false,
    };
    const seen = {};
    for (const query of Object.keys(isChosen)) seen[query] = (await site.get(`/w?${query}`)).headers.has("x-route");
    expect(seen).toEqual(isChosen);
  });

  test("does not let a script's POST clear the home page under its narrow key", async () => {
    const site = await siteWith(chosen({ s: ["*"] }, { key: { query: { only: ["s"] } } }));
    await warm(site, "/");
    const headers = { "sec-fetch-mode": "cors", "sec-fetch-dest": "empty", referer: `${SITE_URL}/shop` };
    await site.get("/?wc-ajax=cart", { method: "POST", body: "a=1", headers });
    await site.pass(1_500);
    expect((await site.get("/")).cacheStatus).toMatch(HIT);
  });

  test.for([
    ["a write", (site) => site.get("/?s=tea&from=form", { method: "POST", body: "a=1" })],
    ["a purge", (site) => site.text("/v1/purges", { urls: [`${SITE_URL}/?from=mail&s=tea`] })],
  ])("loses its page to %s of another URL with the same key", async ([, change]) => {
    let text = "old";
    const site = await siteWith(chosen({ s: ["*"] }, { key: { query: { only: ["s"] } } }), () => page(text));
    await warm(site, "/?s=tea");
    text = "new";
    expect((await site.get("/?s=tea")).text).toBe("old");
    await change(site);
    await site.pass(3_000);
    expect((await site.get("/?s=tea")).text).toBe("new");
  });

  describe("beside a guard that holds by a final slash", () => {
    const actions = { access: { allow: { addresses: ["192.0.2.0/24"] } } };
    const guarded = { ...ALL, name: "guarded", match: { paths: ["/shop/*"] }, actions };
    const filtered = (paths, more = {}) => ({
      ...ALL,
      name: "filtered",
      match: { paths, when: { query: { s: ["*"] } } },
      ...more,
    });
    const home = { ...ALL, name: "home", match: { paths: ["/shop"] } };

    test.for([
      ["opens no closed page by naming its path", [guarded, filtered(["/shop"]), ALL], 403],
      [
        "opens no closed page by taking the guard's place",
        [filtered(["/shop/*"], { origin: "search", actions }), guarded, ALL],
        403,
      ],
      ["closes no page that has its own open route", [guarded, filtered(["/shop"]), home, ALL], 200],
    ])("%s", async ([, routes, status]) => {
      const origins = {
        site: { url: "https://origin.test", place: "enam" },
        search: { url: "https://search.test", place: "enam" },
      };
      const site = await WholeSite.start({ world: "one", config: { origins, routes } });
      for (const path of ["/shop", "/shop?s=tea"]) {
        expect((await site.get(path)).status, path).toBe(status);
        expect((await site.get(path, from("192.0.2.7"))).status, path).toBe(200);
      }
    });
  });

  test("is found by explain and by a prefetch, also with forward: all", async () => {
    const site = await siteWith(chosen({ v: ["2"] }, { forward: "all" }));
    const url = `${SITE_URL}/tea?v=2`;
    expect((await explain(site, url)).route).toBe("chosen");
    await site.text("/v1/prefetch", { urls: [url] });
    expect((await site.get("/tea?v=2")).cacheStatus).toMatch(HIT);
  });
});

describe("a block", () => {
  const block = [
    { name: "vandal", addresses: ["192.0.2.0/24", "2001:db8::/64"] },
    { fields: { "User-Agent": ["*GPTBot*"] } },
    { devices: ["bot"], query: { diff: ["*"] } },
    { paths: ["/xmlrpc.php"], methods: ["GET"], hosts: ["www.site.test"] },
  ];
  const VANDAL = from("192.0.2.7");

  test.for(WORLDS)("holds a second after config apply, and keeps the cache (%s isolate)", async (world) => {
    const site = await WholeSite.start({ world });
    await warm(site, "/tea", { from: "FRA" });
    await site.submit({ actions: { block } });
    await site.pass(1_000);
    site.fetched.length = 0;
    const refused = await site.get("/tea", { ...VANDAL, from: "FRA" });
    expect([refused.status, refused.headers.get("cache-control")]).toEqual([403, "no-store"]);
    expect((await site.get("/tea", { from: "FRA" })).cacheStatus).toMatch(HIT);
    expect(site.fetched).toEqual([]);
    await site.apply({ actions: {} });
    expect((await site.get("/tea", VANDAL)).status).toBe(200);
  });

  test("refuses only the requests that meet all parts of a rule", async () => {
    const open = { ...ALL, name: "open", match: { paths: ["/open"] }, actions: { block: false } };
    const site = await WholeSite.start({ world: "one", config: { actions: { block }, routes: [open, ALL] } });
    const requests = [
      [403, "/tea", from("2001:db8::5")],
      [403, "/tea", from("::ffff:192.0.2.9")],
      [403, "/tea", from("192.0.2.7", { method: "POST", body: "a=1" })],
      [403, "/tea", agent("Mozilla/5.0 (compatible; gptbot/1.2)")],
      [403, "/tea?diff=1", agent("Googlebot/2.1")],
      [403, `${SITE_URL}//XMLRPC.php`],
      [403, "/xmlrpc.php", { method: "HEAD" }],
      [200, "/xmlrpc.php", { method: "POST", body: "a=1" }],
      [200, "https://blog.site.test/xmlrpc.php"],
      [200, "/tea", from("2001:db8:0:1::5")],
      [200, "/tea", agent("Googlebot/2.1")],
      [200, "/tea?diff=1"],
      [200, "/open", VANDAL],
      [200, "/.well-known/acme-challenge/a-token", VANDAL],
    ];
    for (const [status, path, visitor] of requests)
      expect((await site.get(path, visitor)).status, `${path} ${JSON.stringify(visitor)}`).toBe(status);
  });

  test("is named by logs and explain, and not to the client", async () => {
    const site = await WholeSite.start({ world: "one", config: { actions: { block } } });
    const refused = await site.get("/tea", VANDAL);
    expect(`${refused.text} ${[...refused.headers]}`).not.toContain("vandal");
    await site.get("/tea", agent("GPTBot"));
    await site.pass(MINUTE);
    const { requests } = JSON.parse(await site.text("/v1/requests?status=403"));
    expect(requests.map(({ cause }) => cause).sort()).toEqual(["blocked by the rule 1", "blocked by the rule vandal"]);
    const explained = await explain(site, `${SITE_URL}/xmlrpc.php`);
    expect(explained.edgeAnswer).toMatchObject({ status: 403, text: expect.stringContaining("The rule 3 of") });
  });

  describe("in a canary", () => {
    const settings = { origins: { site: { url: "https://origin.test", place: "enam" } }, ...oneRoute() };

    /** A site whose scraper sends a third of the requests. */
    async function scraped(more = {}) {
      const statusAt = ({ pathname }) => (pathname === "/gone" ? 404 : 200);
      const site = new CanarySite({ regions: ["enam"], settings: { ...settings, ...more }, statusAt });
      site.repeat(60, "enam", "/tea");
      site.repeat(30, "enam", "/tea", "192.0.2.7");
      await site.pass(3 * MINUTE);
      return site;
    }

    test("passes while it refuses a scraper", async () => {
      const verdict = await (await scraped()).applyWithCanary({ ...settings, actions: { block } });
      expect(verdict).toMatchObject({ hasPassed: true });
    });

    test("fails if it refuses everybody", async () => {
      const actions = { block: [{ addresses: ["0.0.0.0/0"] }] };
      const verdict = await (await scraped()).applyWithCanary({ ...settings, actions });
      expect(verdict).toMatchObject({
        hasPassed: false,
        reason: expect.stringContaining("refuses are not successful"),
      });
    });

    test("does not make errors usual for a later version", async () => {
      const site = await scraped({ actions: { block } });
      site.repeat(15, "enam", "/cups");
      const broken = oneRoute({ actions: { rewrite: [{ from: "/cups", to: "/gone" }] } });
      const verdict = await site.applyWithCanary({ ...settings, ...broken, actions: { block } });
      expect(verdict).toMatchObject({ hasPassed: false, reason: expect.stringMatching(/and 0 % are usual$/) });
    });
  });
});

describe("languages", () => {
  /** The origin translates its pages, and sends no `Vary`. */
  function respond({ url, headers }) {
    if (url.endsWith(".css")) return page("a{}", { "content-type": "text/css" });
    return page(headers.get("accept-language") ?? "its own choice");
  }
  const config = { actions: { languages: ["en", "de", "zh-TW"] } };
  const READERS = {
    "de-AT,de;q=0.9": "de",
    "fr,zh-HK;q=0.9": "zh-TW",
    "en-GB,en;q=0.9": "en",
    "fr-CH,de;q=0.5": "de",
    es: "en",
  };

  test.for(WORLDS)("give each reader a hit in their own language (%s isolate)", async (world) => {
    const site = await WholeSite.start({ world, config, respond });
    for (const language of config.actions.languages) await warm(site, "/tea", reader(language));
    for (const [header, text] of Object.entries(READERS))
      expect(await site.get("/tea", reader(header))).toMatchObject({ text, cacheStatus: expect.stringMatching(HIT) });
    expect(await (await site.until(site.send("/tea"))).text()).toBe("its own choice");
  });

  test("keep a file as one response", async () => {
    const site = await WholeSite.start({ world: "one", config, respond });
    await warm(site, "/a.css", reader("de"));
    expect((await site.get("/a.css", reader("zh-TW"))).cacheStatus).toMatch(HIT);
  });

  test("leave a POST's header alone", async () => {
    const site = await WholeSite.start({ world: "one", config, respond });
    expect((await site.get("/tea", { ...reader("fr-CH,de;q=0.5"), method: "POST", body: "a=1" })).text).toBe(
      "fr-CH,de;q=0.5",
    );
  });

  test("do not reuse the pages from before they were listed", async () => {
    const site = await WholeSite.start({ world: "one", respond });
    await warm(site, "/tea", reader("en"));
    await site.apply(config);
    expect((await site.get("/tea", reader("de"))).text).toBe("de");
  });
});
