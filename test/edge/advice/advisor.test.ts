// What the advisor says about single sites, and what it must never say. closed-loop.test.ts checks that it is true.

import { describe, expect, test } from "vitest";
import { MISS_CHARACTERS } from "../../../config/runtime/metrics/miss.ts";
import { epochMillis, MiB } from "../../../config/runtime/units.ts";
import { CAMPAIGN_PARAMETERS } from "../../../config/schema/campaign-parameters.ts";
import { withFramework } from "../../../config/schema/frameworks.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { withSiteActions } from "../../../config/schema/site-actions.ts";
import { validate } from "../../../config/schema/validate.ts";
import { ENOUGH_COMPARISONS } from "../../../control-plane/api/observe/costly-cookies.ts";
import { missOf } from "../../../edge/advice/miss.ts";
import { patternsFor } from "../../../edge/advice/patterns.ts";
import { adviseOnProbes } from "../../../edge/advice/probes.ts";
import { CONFIG } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, confirmed, followed, printed, topsOf, uncommented } from "./owner.ts";

const HTML = { "content-type": "text/html" };
const JSON_TYPE = { "content-type": "application/json" };
const BROWSER = { "user-agent": "Mozilla/5.0", "accept-language": "de" };
const OPENING = { ...BROWSER, accept: "text/html,*/*;q=0.8" };
const FEED = { "content-type": "application/atom+xml" };
const ALL = { name: "all", origin: "shop" };
const routeOf = (settings = {}) => withFramework(routeSchema.parse({ ...ALL, ...settings }));

/** The advice on one probe for each path. */
function probed(responses, { route = {}, isPurged = false, request = {}, ...more } = {}) {
  const probes = Object.entries(responses).map(([path, { status = 200, ...headers }]) => ({
    url: `http://site.test${path}`,
    request: Object.entries({ ...OPENING, ...request }),
    status,
    response: Object.entries({ ...HTML, ...headers }),
    cause: "new",
    at: epochMillis(0),
    ...more,
  }));
  return adviseOnProbes(probes, { routes: [routeOf(route)], isPurged });
}

const linesOf = (advice) => advice.flatMap(({ steps }) => steps.flatMap(({ lines }) => lines)).join("\n");
const control = (value) => ({ "cache-control": value, etag: '"1"' });

describe("a lifetime", () => {
  test("for pages is set on their route, in a few lines with its gain, its risk and the way to new pages", () => {
    expect(printed(probed({ "/": {}, "/blog/a": {}, "/blog/b": {}, "/news": control("max-age=60") }))).toBe(
      [
        "/, /blog/a, /blog/b (route all): the origin sends no TTL.",
        "  Set on the route all:",
        "    ttl: { pageSeconds: 300, pageStaleSeconds: 3600 },",
        "  Gain: about 75 % of the observed requests become hits.",
        "  Risk: Pages can be five minutes old, or an hour more if rarely visited. All countries and devices get the same page. A page that prints the visitor's address shows 192.88.99.1 to all. Buyers can get an empty cart, unless its cookie is in bypassCookies. After a deploy, run `npx meridian purge --host site.test`. A CMS can call a webhook: `npx meridian token create --name cms --scopes webhook --tags meridian-pages:site.test`.",
      ].join("\n"),
    );
    expect(printed(probed({ "/": {} }, { isPurged: true }))).toContain("The site's purges renew them");
  });

  test("quotes each header only for the pages that have sent it", () => {
    const expired = { expires: new Date(0).toUTCString() };
    const advice = probed({ "/expires": expired, "/nottl": {}, "/plain": {}, "/zero": control("max-age=0") });
    expect(advice).toHaveLength(1);
    expect(advice[0].finding.split("; ")).toEqual([
      "for /expires, the origin sends Expires: Thu, 01 Jan 1970 00:00:00 GMT",
      "for /nottl, /plain, the origin sends no TTL",
      "for /zero, the origin sends Cache-Control: max-age=0.",
    ]);
  });

  test("quotes three of many different headers, and first that of the page in question", async () => {
    const expiresOf = (year) => new Date(`${year}-01-01`).toUTCString();
    const cdn = new TwoTiers([ALL], ({ path }) => ({ headers: { ...HTML, expires: expiresOf(path.slice(1)) } }));
    for (let count = 0; count < 25; count++) await cdn.get(`/${1960 + (count % 5)}`, OPENING);
    for (const year of [1960, 1964]) {
      const findings = adviceOn(cdn, { about: `http://site.test/${year}` })
        .at(-1)
        .finding.split("; ");
      expect(findings).toHaveLength(3);
      expect(findings[0]).toBe(`for /${year}, the origin sends Expires: ${expiresOf(year)}`);
    }
  });

  test("for pages is the same for curl as for a browser", () => {
    expect(probed({ "/": {} }, { request: { accept: "*/*" } })[0].steps).toEqual(probed({ "/": {} })[0].steps);
  });

  const ON_DISK = { "accept-ranges": "bytes", etag: '"5f3a1b2c-264"', "last-modified": new Date(0).toUTCString() };
  test.each([
    [{ fileSeconds: 86_400 }, ON_DISK, { pageSeconds: 86_400 }],
    [{ fileSeconds: 86_400 }, {}, { pageSeconds: 300, pageStaleSeconds: 3600 }],
    [{ staleIfErrorSeconds: 7, pageStaleSeconds: 0 }, {}, { pageSeconds: 300 }],
  ])("beside the owner's %j, and a page with %j, adds only %j", (ttl, other, added) => {
    const advice = probed({ "/about": control("max-age=0"), "/other": other }, { route: { ttl } });
    expect(followed([{ ...ALL, ttl }], printed(advice)).map((route) => route.ttl)).toEqual([{ ...ttl, ...added }]);
  });

  test.each([
    [{ defaultSeconds: 3600 }, { pageSeconds: 3600 }, "defaultSeconds"],
    [{ defaultSeconds: 60 }, { pageSeconds: 60 }, "defaultSeconds"],
    [{ byStatus: { 200: 900 }, defaultSeconds: 60 }, { pageSeconds: 900 }, "defaultSeconds and byStatus.200"],
    [{ staleWhileRevalidateSeconds: 30 }, { pageSeconds: 300, pageStaleSeconds: 30 }, "staleWhileRevalidateSeconds"],
    [
      { byStatus: { 301: 60, 404: 5 } },
      { pageSeconds: 300, pageStaleSeconds: 3600, byStatus: { 301: 60 } },
      "byStatus.404",
    ],
  ])("for pages replaces the owner's %j, which reads no page, by %j and says so", (ttl, replaced, names) => {
    const text = printed(probed({ "/about": control("max-age=0") }, { route: { ttl }, cause: "stale" }));
    expect(followed([{ ...ALL, ttl }], text).map((route) => route.ttl)).toEqual([replaced]);
    expect(text).toContain(`The route loses ${names}, which`);
  });

  const FOR_PAGES = { pageSeconds: 600, pageStaleSeconds: 60 };
  test.each([
    [FEED, { defaultSeconds: 300 }],
    [{ ...FEED, ...control("max-age=0") }, { edgeSeconds: 300 }],
  ])("for a feed with %j gets a route without the pageSeconds of the present one", (headers, ttl) => {
    const text = printed(probed({ "/feed/": headers }, { route: { ttl: FOR_PAGES } }));
    expect(followed([{ ...ALL, ttl: FOR_PAGES }], text).map((route) => route.ttl)).toEqual([ttl, FOR_PAGES]);
    expect(text).toContain("not searched for a form's token");
  });

  test("for a feed comes from the origin if its path also has a page, which pageSeconds must go on reading", () => {
    const advice = probed({ "/news": {}, "/news?feed=atom": FEED }, { route: { ttl: FOR_PAGES } });
    expect(linesOf(advice)).toBe("Meridian-CDN-Cache-Control: max-age=300");
  });

  test.each([{ pragma: "no-cache" }, control("s-maxage=0"), { "content-security-policy": "script-src 'nonce-abc'" }])(
    "for a page with %j, which pageSeconds leaves out, can only come from the origin",
    (headers) => {
      expect(probed({ "/": headers })).toMatchObject([{ kind: "origin" }]);
    },
  );

  test("for a page that is also JSON gives the route's other JSON none", async () => {
    const cdn = new TwoTiers([ALL], ({ path }) => ({ headers: path.includes("json") ? JSON_TYPE : HTML }));
    for (const path of ["/a", "/a?json"]) for (const _ of [1, 2, 3, 4]) await cdn.get(path, OPENING);
    const [route] = followed([ALL], uncommented(printed(adviceOn(cdn))));
    expect(route.ttl).toEqual({ pageSeconds: 300, pageStaleSeconds: 3600 });
  });

  test.each([
    ["/-/healthy", { "content-type": "text/plain" }],
    ["/api/v1/targets", JSON_TYPE],
  ])("for %s, which is no page, is a comment until the owner confirms it", (path, headers) => {
    const text = printed(probed({ [path]: headers }, { request: { accept: "*/*" } }));
    expect(followed([ALL], text)).toEqual([ALL]);
    expect(followed([ALL], uncommented(text))[0]).toMatchObject({ match: { paths: [path] }, ttl: {} });
  });

  test.each([
    [control("public, max-age=0"), "ttl: { pageSeconds: 300, pageStaleSeconds: 3600 }"],
    [{ ...FEED, ...control("public, max-age=0") }, "ttl: { edgeSeconds: 300 }"],
    [FEED, "ttl: { defaultSeconds: 300 }"],
    [{ "content-type": "image/png" }, "ttl: { fileSeconds: 300 }"],
    [control("no-cache"), "Meridian-CDN-Cache-Control: max-age=300"],
    [control("private"), "Meridian-CDN-Cache-Control: max-age=300"],
    [{ ...control("max-age=60"), "cdn-cache-control": "no-store" }, "Meridian-CDN-Cache-Control: max-age=300"],
  ])("for %j is the one that works", (headers, line) => {
    expect(linesOf(probed({ "/a": headers }))).toContain(line);
  });

  test("that cannot override the origin names its header, whatever the route has set", () => {
    const [advice] = probed(
      { "/": control("no-cache") },
      { route: { ttl: { defaultSeconds: 300, edgeSeconds: 300 } } },
    );
    expect(advice).toMatchObject({ kind: "origin", finding: expect.stringContaining("Cache-Control: no-cache") });
  });

  test.each([
    ["a cart", { "/cart": {}, "/my-account/orders": control("private") }, {}],
    ["keys", { "/jwks": JSON_TYPE, "/k": { "content-type": "application/jwk-set+json" } }, {}],
    ["GraphQL", { "/graphql": JSON_TYPE, "/shop-api?query=%7Ba%7D": JSON_TYPE }, {}],
    ["a token as data", { "/members/api/integrity-token/": { "content-type": "text/plain" } }, {}],
    ["data that says no-store", { "/korb": { ...JSON_TYPE, ...control("no-store") } }, {}],
    ["an empty response", { "/members/api/member/": { status: 204, "content-type": "" } }, {}],
    ["credentials", { "/api": {} }, { request: { authorization: "Bearer 1" } }],
    ["data that a header selects", { "/korb": JSON_TYPE }, { request: { "x-korb-id": "1" } }],
    ["a preview", { "/tea?live-preview=1": {} }, {}],
    ["a form's token", { "/kontakt": {} }, { hasFormToken: true }],
    ["a URL with the time in it", { "/flows?_=1767225600000": JSON_TYPE }, {}],
    ["what the origin keeps from Meridian", { "/": { "meridian-cdn-cache-control": "no-store" } }, {}],
    ["a development server", { "/": {}, "/@vite/client": { "content-type": "text/javascript" } }, {}],
    ["an error", { "/gone": { status: 404 } }, {}],
    ["a playlist", { "/live.m3u8": { "content-type": "application/vnd.apple.mpegurl", ...control("no-cache") } }, {}],
    ["a route whose owner has capped lifetimes", { "/": {} }, { route: { ttl: { maxSeconds: 0 } } }],
    ["a route that bypasses the cache", { "/": {} }, { route: { mode: "bypass" } }],
    ["a login", { "/": {} }, { request: { cookie: "sessionid=1" } }],
    ["a lifetime that the owner has chosen", { "/": {} }, { route: { ttl: { defaultSeconds: 5 } }, cause: "stale" }],
  ])("is not advised for %s", (_, responses, options) => {
    expect(printed(probed(responses, options))).toBe("");
  });

  const SCRIPT = { "content-type": "text/javascript", ...control("public, max-age=0") };
  test("for files with max-age=0 is one that leaves their folder's handlers alone", () => {
    expect(linesOf(probed({ "/chat/a.js": SCRIPT, "/chat/b.js": SCRIPT }))).toBe(
      '{ name: "chat", match: { paths: ["/chat/*"] }, origin: "shop", ttl: { assetSeconds: 300 } },',
    );
  });

  test.each([SCRIPT, { "content-type": "text/javascript" }])(
    "for rendered scripts with %j is a comment, which names no folder",
    (headers) => {
      const rendered = { ...headers, etag: 'W/"1"' };
      const text = printed(probed({ "/chat/a.js": rendered, "/chat/b.js": rendered }));
      expect(followed([ALL], text)).toEqual([ALL]);
      expect(followed([ALL], uncommented(text))[0].match.paths).toEqual(["/chat/a.js", "/chat/b.js"]);
    },
  );

  test("for an image without validators is a comment if the site's files have some", () => {
    const [captcha, ttl] = [{ "/code.png": { "content-type": "image/png" } }, { assetSeconds: 300 }];
    const routes = followed([ALL], printed(probed({ ...captcha, "/a.js": SCRIPT })));
    expect(routes.map((route) => route.ttl)).toEqual([ttl, undefined]);
    expect(followed([{ ...ALL, ttl }], printed(probed(captcha, { route: { ttl } })))).toEqual([{ ...ALL, ttl }]);
  });

  test("for an image without validators is a comment if the site's other files are hits", async () => {
    const cdn = new TwoTiers([ALL], ({ path }) => ({
      headers: { "content-type": "image/png", ...(path.includes("logo") && control("max-age=600")) },
    }));
    for (const path of ["/logo.png", "/code.png"]) for (const _ of [1, 2, 3, 4]) await cdn.get(path, BROWSER);
    const text = printed(adviceOn(cdn));
    expect([text, followed([ALL], text)]).toEqual([expect.stringContaining("captcha"), [ALL]]);
  });

  test("for assets that the owner has chosen is not replaced", () => {
    expect(probed({ "/a.js": SCRIPT }, { route: { ttl: { assetSeconds: 5 } }, cause: "stale" })).toEqual([]);
  });

  test("is advised for an icon, whatever its name", () => {
    const icon = { "content-type": "image/svg+xml" };
    expect(linesOf(probed({ "/icons/status.svg": icon, "/icons/cart.svg": icon }))).toBe(
      '{ name: "icons", match: { paths: ["/icons/*"] }, origin: "shop", ttl: { fileSeconds: 300 } },',
    );
  });

  test.each([
    [{ "content-length": `${8 * MiB}`, etag: 'W/"1"' }, false],
    [{ "content-length": `${8 * MiB + 1}`, etag: 'W/"1"' }, true],
    [{ "content-length": `${8 * MiB + 1}`, etag: '"1"' }, false],
    [{ "content-length": `${8 * MiB + 1}`, etag: "0x8D4BCC2E4835CD0" }, true],
    [{ status: 206, "content-range": `bytes 0-9/${9 * MiB}` }, true],
  ])("for a file with %j needs a strong ETag: %s", (headers, isNeeded) => {
    const [advice] = probed({
      "/a.mp4": {
        "content-type": "video/mp4",
        "last-modified": new Date(0).toUTCString(),
        "cache-control": "max-age=0",
        ...headers,
      },
    });
    expect(printed([advice]).includes("send a strong ETag")).toBe(isNeeded);
    expect(printed([advice]).includes("Express")).toBe(isNeeded);
  });

  test("from the origin names all its paths", () => {
    const paths = ["/a/1", "/a/2", "/a/3", "/a/4"];
    const advice = probed(Object.fromEntries(paths.map((path) => [path, control("private")])));
    expect(advice[0].paths).toEqual(paths);
    expect(linesOf(advice)).toContain(paths.join(" "));
  });

  test("for a page that is known to be translated comes with a variant for each language", () => {
    const lines = linesOf(probed({ "/": {} }, { needs: ["accept-language"] }));
    expect(lines).toMatch(/pageSeconds: 300.*variantHeaders: \["Accept-Language"\]/s);
  });

  test("is not demanded of the origin for a header that the route has set", () => {
    const route = { actions: { response: { set: { "Cache-Control": "no-store" } } } };
    expect(probed({ "/": control("no-store") }, { route })).toMatchObject([{ kind: "origin" }]);
    expect(probed({ "/": control("no-store") }, { route, isDelivered: true })).toEqual([]);
  });

  test("does not reach a path through a pattern that has turned a visitor away", () => {
    const pages = { "/shop/1": FEED, "/shop/2": FEED };
    expect(linesOf(probed(pages))).toContain('"/shop/*"');
    expect(linesOf(probed({ ...pages, "/shop/3": { status: 403 } }))).toContain('paths: ["/shop/1", "/shop/2"]');
  });

  test("is advised for the segments of an old video, and not for those of a live stream", () => {
    const segment = {
      "content-type": "video/mp2t",
      "accept-ranges": "bytes",
      "last-modified": new Date(0).toUTCString(),
    };
    const aged = (at) => probed({ "/v/1.ts": segment }, { at, cause: "stale" });
    expect(aged(86_400_000)).toMatchObject([{ price: expect.stringContaining("new names for its segments") }]);
    expect(aged(10_000)).toEqual([]);
  });
});

describe("a new route", () => {
  test("keeps all that its owner wrote, and the configuration accepts it", () => {
    const route = {
      framework: "next",
      match: { hosts: ["site.test"] },
      key: { country: true },
      ttl: { byStatus: { 404: 5 } },
      actions: { response: { set: { "X-Frame-Options": "DENY" } } },
    };
    const routes = followed([{ ...ALL, ...route }], printed(probed({ "/a": FEED }, { route })));
    expect(routes[0]).toMatchObject({ ...route, match: { hosts: ["site.test"], paths: ["/a"] } });
    expect(routes[0]).not.toHaveProperty("variantHeaders");
    expect(validate({ ...CONFIG, routes }).kind).toBe("valid");
  });

  test("is not needed if the present one is as narrow", () => {
    const advice = probed({ "/a": FEED, "/b": FEED }, { route: { match: { paths: ["/a", "/b"] } } });
    const lines = ["ttl: { defaultSeconds: 300 },"];
    expect(advice[0].steps).toEqual([{ text: "Set on the route all:", lines }]);
  });

  test("does not repeat the site's actions, however long they are", () => {
    const actions = { response: { set: { "Content-Security-Policy": "a".repeat(700) } } };
    const own = { response: { set: { "X-Frame-Options": "DENY" } } };
    const { routes } = withSiteActions({ actions, routes: [routeOf({ actions: own })] });
    const probe = { url: "http://site.test/feed", request: [], status: 200, response: Object.entries(FEED) };
    const advice = adviseOnProbes([{ ...probe, cause: "new", at: 0 }], { routes, isPurged: false });
    expect(followed([ALL], printed(advice))[0].actions).toEqual(own);
  });

  test("names a long setting, and does not load without it", () => {
    const route = { actions: { response: { set: { "Content-Security-Policy": "a".repeat(700) } } } };
    const text = printed(probed({ "/a": FEED }, { route }));
    expect(text).toContain("In place of UNCHANGED, write the actions of the route all.");
    expect(() => followed([ALL], text)).toThrow("UNCHANGED is not defined");
  });

  test("has a path as text, whatever a client wrote", () => {
    const path = "/a'+process.exit(1)+'";
    expect(followed([ALL], printed(probed({ [path]: FEED })))[0].match.paths).toEqual([path]);
  });

  test.each([
    [["/a/1", "/a/p35zbATmP9", "/a/abc", "/b"], [], undefined, ["/a/*", "/b"]],
    [["/a/1", "/a/2"], ["/a/4"], undefined, ["/a/1", "/a/2"]],
    [["/a/green-tea", "/a/black-tea", "/b/", "/c/"], [], undefined, ["/a/green-tea", "/a/black-tea", "/b/", "/c/"]],
    [["/a/b/x.js", "/a/b/y.css", "/x.js", "/y.js"], [], undefined, ["/a/b/*", "/x.js", "/y.js"]],
    [["/a/x.js", "/a/y.css"], ["/a/"], undefined, ["/a/x.js", "/a/y.css"]],
    [["/a/1.html", "/a/2.html"], [], ["*.html"], ["/a/1.html", "/a/2.html"]],
  ])("for %j beside %j, within %j, has the patterns %j", (wanted, others, paths, patterns) => {
    expect(patternsFor(wanted, others, routeOf({ match: { paths } }))).toEqual(patterns);
  });
});

describe("a refused fill", () => {
  const demanding = ({ headers }) =>
    headers.has("x-api-version") ? { headers: { ...HTML, ...control("max-age=60") }, body: "ok" } : { status: 400 };
  const visit = async (cdn) => {
    for (let count = 0; count < 8; count++) await cdn.get("/api/it's", { ...BROWSER, "x-api-version": "2" });
    return cdn;
  };

  test("names the headers that it lacked, the application's own first, and promises nothing", async () => {
    const advice = adviceOn(await visit(new TwoTiers([ALL], demanding)));
    expect(advice).toMatchObject([{ kind: "check", withheld: ["x-api-version", "accept-language", "user-agent"] }]);
    expect(printed(advice)).toMatch(
      /They sent X-Api-Version, .*\n.*\n +npx meridian doctor --url \/api\/it%27s\n +At stake/,
    );
  });

  test("says which parts of the doctor's URL are placeholders", async () => {
    const cdn = new TwoTiers([ALL], demanding);
    for (let count = 0; count < 8; count++)
      await cdn.get("/call/9f86d081884c7d65?page=2", { ...BROWSER, "x-api-version": "2" });
    expect(printed(adviceOn(cdn))).toMatch(/Take ID and QUERY from a real URL:\n.*--url "\/call\/ID\?QUERY"/);
  });

  test("is not named any more once the route sends the header", async () => {
    const before = await visit(new TwoTiers([ALL], demanding));
    const after = await visit(new TwoTiers([{ ...ALL, variantHeaders: ["X-Api-Version"] }], demanding));
    expect(adviceOn(after, { tops: topsOf(before, after) })).toEqual([]);
  });

  test.each([
    ["x-api-version", 'variantHeaders: ["X-Api-Version"]'],
    ["user-agent", "User-Agent: Mozilla/5.0 (compatible; Meridian)"],
  ])("that needs %s gets the remedy for that", (name, line) => {
    const options = { request: { [name]: "2" }, cause: "fill-differs", needs: [name] };
    expect(linesOf(probed({ "/a": control("max-age=60") }, options))).toContain(line);
  });

  test.each([
    ["referer", true],
    ["user-agent", false],
  ])("that needs %s has a remedy that warns of ending the hotlink protection: %s", (name, warns) => {
    const options = { request: { [name]: "2" }, cause: "fill-differs", needs: [name] };
    const advice = probed({ "/a": control("max-age=60") }, options);
    expect(advice.map(({ price = "" }) => price.includes("ends the origin's hotlink protection"))).toEqual([warns]);
  });
});

describe("a cookie", () => {
  const greeting = ({ headers }) => ({
    headers: { ...HTML, "cache-control": "max-age=3600" },
    body: /who=\w+/.exec(headers.get("cookie") ?? "")?.[0] ?? "guest",
  });
  async function visited(cookies, route = {}) {
    const cdn = new TwoTiers([{ ...ALL, ...route }], greeting);
    for (let page = 0; page < ENOUGH_COMPARISONS; page++) {
      await cdn.get(`/${page}`, BROWSER);
      for (const cookie of cookies) await cdn.get(`/${page}`, { ...BROWSER, cookie: cookie.replaceAll("#", page) });
    }
    return cdn;
  }

  test("that changes no page is added to the route's list, and then gets hits at once", async () => {
    const route = { ignoreCookies: ["old"] };
    const before = await visited(["banner=v#"], route);
    const advice = adviceOn(before);
    expect([linesOf(advice), advice[0].share]).toEqual(['ignoreCookies: ["old", "banner"],', 0.5]);
    const [next] = followed([{ ...ALL, ...route }], printed(advice));
    const after = await visited(["banner=v#"], next);
    expect(after.records.filter((record) => record.cause() === undefined)).toHaveLength(ENOUGH_COMPARISONS);
    expect(adviceOn(after, { tops: topsOf(before, after) })).toEqual([]);
  });

  test("that changes pages comes first, without the one beside it, until it is listed", async () => {
    const cookies = ["who=ann#; beside=v#", "beside=v#", "banner=v#"];
    const before = await visited(cookies);
    const advice = adviceOn(before);
    expect(linesOf(advice)).toBe('bypassCookies: ["who"],\nignoreCookies: ["banner"],');
    const ofDoctor = adviseOnProbes([], { routes: [routeOf()], isPurged: false, traffic: { advice } });
    expect(ofDoctor).toEqual([advice[0]]);
    const after = await visited(cookies, followed([ALL], printed(advice))[0]);
    expect(adviceOn(after, { tops: topsOf(before, after) })).toEqual([]);
  });

  test("that has changed a page for one visitor among many is named", async () => {
    const cdn = await visited(["id=v#"]);
    await cdn.get("/0", { ...BROWSER, cookie: "id=who=ann" });
    expect(linesOf(adviceOn(cdn))).toBe('bypassCookies: ["id"],');
  });

  test("that a route sends to the origin is ignored only once the owner has confirmed it", async () => {
    const route = { ...ALL, unknownCookies: "origin", ignoreCookies: ["old"] };
    const text = printed(adviceOn(await visited(["banner=1", "banner=2; who=ann", "a*/=1"], route)));
    expect(text).toContain('ignoreCookies: ["old", /* "banner", */ /* "who", */],');
    expect(followed([route], text)).toEqual([route]);
    expect(followed([route], confirmed(text, ["banner"]))[0].ignoreCookies).toEqual(["old", "banner"]);
  });

  test("gets no line that a route would refuse", async () => {
    const full = { ignoreCookies: Array.from({ length: 64 }, (_, index) => `c${index}`) };
    expect(adviceOn(await visited(["banner=v#"], full))).toEqual([]);
    expect(adviceOn(await visited(['a"]=v#']))).toEqual([]);
  });

  test("on a page with a nonce can only be ignored, at the stated price", () => {
    const page = { ...control("max-age=60"), "content-security-policy": "script-src 'nonce-abc'" };
    const [advice] = probed({ "/a": page }, { request: { cookie: "banner=1" }, cause: "cookie" });
    expect(linesOf([advice])).toContain('unknownCookies: "ignore"');
    expect(advice.price).toMatch(/such as banner, get the guests' page. First list your logins/);
  });
});

test.each(["shopid", "OCSESSID"])("a shop that gives every guest %s is first pointed to the recipe", async (name) => {
  const cdn = new TwoTiers([ALL], ({ method, path, headers }) => {
    if (method === "POST") return { status: 302, headers: { location: "/index.php?page=shopping_cart" } };
    if (path.endsWith(".png")) return { headers: { "content-type": "image/png" } };
    const session = headers.has("cookie") ? {} : { "set-cookie": `${name}=1` };
    return { headers: { ...HTML, "cache-control": "no-store", ...session }, body: "Tea" };
  });
  const shopper = { ...OPENING, cookie: `${name}=1` };
  for (const path of ["/", "/index.php?product=7"])
    for (const headers of [OPENING, OPENING, shopper, shopper, shopper]) await cdn.get(path, headers);
  for (let count = 0; count < 20; count++) await cdn.get("/logo.png", BROWSER);
  await cdn.get("/index.php?product=7&action=add", shopper, "POST");
  const advice = adviceOn(cdn);
  expect(advice.map(({ paths }) => paths)).toEqual([["/", "/index.php"], ["/logo.png"]]);
  expect(printed(advice)).toMatch(/^[^:]*: No setting helps, .*\n.*own-code.md#cache-a-program-that-you-cannot-edit/);
  const listed = name === "shopid" && { bypassCookies: [name] };
  expect(followed([ALL], printed(advice.slice(0, 1)))).toEqual([{ ...ALL, ...listed }]);
  expect(printed(advice)).not.toContain("ignoreCookies");
});

test("a query is dropped only if campaigns add it, and unique queries get no lifetime", async () => {
  const cdn = new TwoTiers([ALL], ({ path }) => ({
    headers: path.startsWith("/search") ? HTML : control("max-age=60"),
  }));
  for (let count = 0; count < 25; count++) {
    for (const path of ["/app.js?v=", "/search?q=", "/?fbclid="]) await cdn.get(path + count, BROWSER);
  }
  expect(followed([ALL], printed(adviceOn(cdn)))).toEqual([
    { ...ALL, key: { query: { except: CAMPAIGN_PARAMETERS } } },
  ]);
});

test.each([
  ["except-campaigns", CAMPAIGN_PARAMETERS],
  [{ except: ["ref"] }, ["ref", "srsltid"]],
])("visitors from Google get advice on a route with the query %j", async (query, except) => {
  const route = { ...ALL, key: { query } };
  const cdn = new TwoTiers([route], () => ({ headers: control("max-age=60") }));
  for (let count = 0; count < 25; count++) await cdn.get(`/tea?srsltid=${count}`, BROWSER);
  expect(printed(adviceOn(cdn)).split("\n").length).toBeLessThan(16);
  expect(followed([route], printed(adviceOn(cdn)))).toEqual([{ ...ALL, key: { query: { except } } }]);
});

test("a campaign's parameter that the owner keeps in the key does not hide the advice of a TTL", async () => {
  const cdn = new TwoTiers([{ ...ALL, key: { query: { only: ["_ga"] } } }], () => ({ headers: HTML }));
  for (let count = 0; count < 25; count++) await cdn.get("/tea?_ga=1", BROWSER);
  expect(printed(adviceOn(cdn))).toContain("pageSeconds");
});

test("a rarely requested private page gets advice only if somebody asks about it", async () => {
  const cdn = new TwoTiers([ALL], ({ path }) => ({ headers: control(path === "/own" ? "private" : "max-age=60") }));
  for (let count = 0; count < 60; count++) await cdn.get(count < 2 ? "/own" : "/", BROWSER);
  expect(adviceOn(cdn)).toEqual([]);
  expect(adviceOn(cdn, { about: "http://site.test/own?a" })).toMatchObject([{ kind: "origin", paths: ["/own"] }]);
});

test("a miss has no value of a cookie or a request header, no long parameter, and a limit", () => {
  const exchange = {
    url: `http://site.test/a?token=${"secret".repeat(9)}`,
    route: routeOf(),
    request: Object.entries({ cookie: "a=secret", authorization: "secret", "x-tenant": "secret" }),
    status: 200,
    response: Object.entries({ "set-cookie": "b=secret", vary: "X-Tenant", "x-debug": "secret", etag: '"é"' }),
    cause: "private",
    at: epochMillis(0),
  };
  expect(missOf(exchange)).toMatchObject({
    cookies: ["a"],
    withheld: ["authorization", "x-tenant"],
    setCookies: ["b"],
  });
  expect(JSON.stringify(missOf(exchange))).not.toMatch(/secret|[^ -~]/);
  expect(missOf({ ...exchange, url: `http://site.test/${"a".repeat(MISS_CHARACTERS)}` })).toBeUndefined();
});
