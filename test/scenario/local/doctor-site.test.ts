// The comparison of `meridian doctor` with a real CDN. Each page of the origin has one habit that a cache can break.
// Below /mended/, the same pages have a route with the settings that the advice names.

import { randomBytes, randomUUID } from "node:crypto";
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { TopsResponse } from "../../../control-plane/api/observe/top.ts";
import { checkSite } from "../../../control-plane/doctor/site/site-checks.ts";
import { siteInfo } from "../../../control-plane/doctor/site/site-info.node.ts";
import { COMPARED_FILES, COMPARED_PAGES, COMPARED_URLS } from "../../../control-plane/doctor/site/walk.ts";
import { ApiClient } from "../../../control-plane/operations/client.node.ts";
import { COMPARED_BYTES } from "../../../control-plane/site/fetch-response.node.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

interface Page {
  readonly status?: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Buffer;
}

let cdn: Running;
let price = 10;
let served = 0;
let release = 1;
const requests: string[] = [];
const requestedAsUser = new Set<string>();
const languageOf = (headers: IncomingHttpHeaders): string => headers["accept-language"]?.slice(0, 2) ?? "en";
const guestOf = ({ cookie = "" }: IncomingHttpHeaders): string | undefined => /guest=([\w-]+)/.exec(cookie)?.[1];
const guestCookie = (headers: IncomingHttpHeaders): OutgoingHttpHeaders =>
  guestOf(headers) === undefined ? { "set-cookie": `guest=${randomUUID()}; Path=/` } : {};
const LOGIN = "who=0f-alices-secret";
const isAlice = ({ cookie = "" }: IncomingHttpHeaders): boolean => cookie.includes(LOGIN);
const HOURS = { "cache-control": "max-age=21600" };
const redirect = (location: string): Page => ({ status: 302, headers: { location } });

const PAGES: Record<string, (headers: IncomingHttpHeaders) => Page> = {
  language: (headers) => ({ body: `<html lang="${languageOf(headers)}">` }),
  greeting: (headers) => ({ body: languageOf(headers) === "de" ? "Guten Tag" : "Hello" }),
  entrance: (headers) => redirect(`/${languageOf(headers)}`),
  device: (headers) => ({
    body: /mobile/i.test(`${headers["meridian-device"] ?? headers["user-agent"]}`) ? "narrow" : "wide",
  }),
  type: ({ accept }) => (accept?.includes("html") ? {} : { headers: { "content-type": "application/json" } }),
  font: ({ origin }) => ({
    headers: { "content-type": "font/woff2", ...(origin && { "access-control-allow-origin": "*" }) },
  }),
  data: ({ origin = "https://app.example" }) => ({
    headers: { "content-type": "application/json", "access-control-allow-origin": origin },
  }),
  strict: ({ accept }) => ({ status: accept === undefined ? 404 : 200 }),
  versioned: (headers) => ({ status: "x-api-version" in headers ? 200 : 400 }),
  links: ({ host }) => ({ body: `<a href="http://${host}/about">About</a>` }),
  loop: ({ host }) => (`http://${host}` === cdn.cluster.frontDoor ? {} : redirect(`${cdn.cluster.frontDoor}/loop`)),
  guest: (headers) => ({ headers: { "set-cookie": `guest=${guestOf(headers) ?? randomUUID()}; Path=/` } }),
  domain: () => ({ headers: { "set-cookie": "a=1; Domain=internal.example" } }),
  lifeless: () => ({ headers: { "cache-control": "public" } }),
  untimed: (headers) => ({ headers: { "cache-control": "public" }, body: languageOf(headers) }),
  price: () => ({ body: `Price: ${price} EUR ${randomUUID()}` }),
  missing: () => ({ status: 404 }),
  limited: () => ({ status: 429 }),
  noisy: () => ({
    headers: { "content-encoding": "gzip" },
    body: gzipSync(
      `<script nonce="${randomBytes(16).toString("base64")}"></script> ${new Date()} view ${requests.length}`,
    ),
  }),
  timed: () => ({ headers: { "content-type": "application/json" }, body: `{"took":${served++}}` }),
  hello: (headers) => ({
    headers: { ...guestCookie(headers), "cache-control": "private" },
    body: `Hi ${guestOf(headers)?.slice(0, 6)}`,
  }),
  translated: (headers) => ({ headers: { vary: "Accept-Language" }, body: `<html lang="${languageOf(headers)}">` }),
  growing: () => ({ body: "news ".repeat(requests.length) }),
  huge: () => ({ headers: { "content-encoding": "gzip" }, body: gzipSync("x".repeat(3 * COMPARED_BYTES)) }),
  endless: () => redirect(`/${requests.length}/endless`),
  wiki: () => redirect("/index.php?title=Main_Page"),
  agent: (headers) => ({ status: headers["user-agent"]?.includes("Chrome") ? 200 : 404 }),
  offer: (headers) => ({
    headers: { vary: "Accept-Language" },
    body: `${languageOf(headers) === "de" ? "Preis" : "Price"} ${price}`,
  }),
  withdrawn: () => ({ status: price === 10 ? 200 : 410 }),
  script: () => ({ headers: { "content-type": "text/javascript" }, body: `release(${release})` }),
  news: () => ({ body: `Release ${release}` }),
  shelf: (headers) => ({ headers: guestCookie(headers), body: '<a href="news">News</a>' }),
  shop: (headers) => ({ headers: guestCookie(headers), body: '<a href="basket">Basket</a>' }),
  opened: () => ({
    headers: { "content-type": "application/json", ...(release > 1 && { "access-control-allow-origin": "*" }) },
  }),
  closed: () => ({
    headers: { "content-type": "application/json", ...(release === 1 && { "access-control-allow-origin": "*" }) },
  }),
  retired: () => ({ status: release === 1 ? 200 : 410 }),
  partners: ({ origin }) => ({ headers: { "content-type": "text/javascript" }, body: `${origin} ${release}` }),
  negotiated: (headers) => ({
    headers: { "content-type": "text/javascript" },
    body: `${headers["accept-language"]} ${headers.accept}`,
  }),
  basket: (headers) => ({ body: `${guestOf(headers) ? "Back" : "New"} ${release}` }),
  canonical: ({ host }) => ({ body: `<link rel="canonical" href="http://${host}/canonical">` }),
  blog: () => ({ body: '<link rel="alternate" type="application/atom+xml" href="feed">' }),
  feed: ({ host }) => ({ headers: { "content-type": "application/atom+xml" }, body: `<id>http://${host}/1</id>` }),
  rails: ({ cookie }) => ({
    headers: cookie?.includes("_app_session") ? {} : { "set-cookie": "_app_session=1; Path=/" },
  }),
  counted: (headers) => ({ headers: guestCookie(headers), body: '<a href="/plain">More</a>' }),
  tracked: (headers) => ({ headers: guestCookie(headers), body: '<a href="/noisy">More</a>' }),
  lasting: () => ({ headers: HOURS, body: '<img src="/logo"><img src="/3f2a9c1b/logo">' }),
  logo: () => ({ headers: { ...HOURS, "content-type": "image/png" } }),
  home: (headers) => ({
    headers: isAlice(headers) ? { "cache-control": "private" } : {},
    body: `<a href=/about>About</a> <a href=/wiki>Star</a> ${isAlice(headers) ? "Hello Alice <a href=/ciao>Ciao</a>" : "Hello"}`,
  }),
  // Only the user's page is cacheable.
  account: (headers) =>
    isAlice(headers)
      ? { body: `Alice ${headers.cookie}` }
      : { headers: { "cache-control": "no-store" }, body: "Log in" },
  echo: (headers) => (isAlice(headers) ? redirect(`/home;${LOGIN}/home`) : {}),
  contact: () => ({
    headers: { "meridian-cdn-cache-control": "max-age=300" },
    body: `<input type=hidden name=_token value=${randomUUID()}>`,
  }),
  newsletter: (headers) => ({
    headers: { vary: "Accept-Language" },
    body: `<input type=hidden name=nonce value=1a2b><input type=hidden name=lang value=${languageOf(headers)}>`,
  }),
  couch: ({ accept }) => ({ headers: { "content-type": accept === "application/json" ? accept : "text/plain" } }),
  markdown: ({ accept }) => (accept?.includes("markdown") ? { headers: { "content-type": "text/markdown" } } : {}),
  apache: () => ({ headers: { vary: "User-Agent" } }),
  nginx: ({ via }) =>
    via
      ? { body: "tea ".repeat(500) }
      : { headers: { "content-encoding": "gzip" }, body: gzipSync("tea ".repeat(500)) },
  unshared: ({ accept }) => ({
    headers: {
      "cache-control": "private",
      vary: "User-Agent",
      ...(accept?.includes("markdown") && { "content-type": "text/markdown" }),
    },
  }),
  tagged: () => ({ headers: { "cache-tags": "node:1 ".repeat(12_000) } }),
  internal: (headers) => ({ status: "x-real-ip" in headers ? 403 : 200 }),
  debug: (headers) => ({ body: "x-forwarded-for" in headers ? "Tea" : "Tea <div id=debug-bar>" }),
  located: ({ forwarded }) => (forwarded?.includes("192.88.99.1") ? redirect("/elsewhere") : {}),
  banned: ({ "x-real-ip": address }) => ({
    body: address === "192.88.99.1" ? `<title>Banned</title>${address}` : "<title>Tea</title>",
  }),
  whoami: (headers) => ({ body: `<title>You</title> Your address: ${headers["x-real-ip"] ?? "127.0.0.1"}` }),
  alternating: () => ({ headers: { "cache-control": "no-store" }, body: served++ % 2 === 0 ? "Tea" : "Mate" }),
  bare: () => ({ headers: { "cache-control": "public" }, body: "<h1>Tea</h1>" }),
  context: () => ({ headers: { "sw-context-token": randomUUID() } }),
  trap: () => redirect("/logout"),
  portal: () => ({
    body: `<a href=/logout>Bye</a> <a href="http://localhost:1/foreign">Friend</a> <a href=/trap>More</a>
      ${Array.from({ length: 100 }, (_, index) => `<a href=/${index}><img src=/${index}.png></a>`).join("")}`,
  }),
};

const origin = await serve(({ url = "", headers }, response) => {
  requests.push(headers["x-key"] === undefined ? url : `${url} with ${headers["x-key"]}`);
  if (isAlice(headers)) requestedAsUser.add(url);
  const { status = 200, headers: pageHeaders, body = url } = PAGES[url.split("/").at(-1) ?? ""]?.(headers) ?? {};
  response.writeHead(status, { "content-type": "text/html", "cache-control": "public, max-age=600", ...pageHeaders });
  response.end(body);
});

beforeAll(async () => {
  const below = (name: string) => ({ name, origin: "site", match: { paths: [`/${name}/*`] } });
  cdn = await startCdn({
    input: {
      regions: { weur: {} },
      origins: {
        site: { url: origin.url },
        named: { url: origin.url, host: "client" },
        locked: { url: origin.url, secretHeader: { name: "X-Key", secret: "SITE_KEY" } },
      },
      routes: [
        {
          ...below("mended"),
          origin: "named",
          variantHeaders: ["Accept", "Accept-Language", "Origin"],
          key: { device: true },
          ttl: { defaultSeconds: 600 },
        },
        { ...below("shared"), storeSetCookie: "always", actions: { request: { remove: ["Cookie"] } } },
        { ...below("ignoring"), ignoreCookies: ["who"] },
        { ...below("trusting"), storePersonal: "explicit", forward: "all" },
        { ...below("stripped"), actions: { response: { remove: ["Set-Cookie"] } } },
        { ...below("locked"), origin: "locked" },
        { ...below("old"), actions: { rewrite: [{ from: "/old/*", to: "/new/*" }] } },
        { ...below("moved"), actions: { redirect: { paths: [{ from: "/moved/*", to: "/*" }] } } },
        { name: "all", origin: "site" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

/** The results of a comparison that begins at `page`, one on each line. */
async function report(page: string, cookies?: readonly string[], tops?: TopsResponse): Promise<string[]> {
  requests.length = 0;
  requestedAsUser.clear();
  const client = new ApiClient(cdn.cluster.control, cdn.cluster.token);
  const configuration = { kind: "unusable", lines: [] } as const;
  const environment = { SITE_KEY: "s3cret" };
  const info = await siteInfo({ client, configuration, run: undefined, page, cookies, environment, tops });
  await client.close();
  return checkSite(info).map(({ severity, check, detail, advice }) =>
    `${severity} ${check}: ${detail} -> ${advice}`.replaceAll("\n", " "),
  );
}

/** Its warnings and problems. */
const findings = async (page: string, cookies?: readonly string[]): Promise<string> =>
  (await report(page, cookies)).filter((line) => !line.startsWith("ok ")).join("\n");

test.each([
  [
    "/language",
    /problem site language: .*de directly, but en .*variantHeaders: \["Accept-Language"\] on the route all/,
  ],
  ["/greeting", /problem site content: .*own content.*variantHeaders: \["Accept-Language"\]/],
  ["/entrance", /problem site redirects: .*to \/de directly, but to \/en .*Accept-Language/],
  ["/device", /problem site content: .*key\.device/],
  ["/type", /^warning site cache: .*depends on Accept,.*variantHeaders: \["Accept"\].*$/],
  ["/font", /warning site cache: .*depends on Origin,.*variantHeaders: \["Origin"\]/],
  ["/data", /problem site CORS: .*variantHeaders: \["Origin"\]/],
  ["/strict", /^warning site cache: .*depends on Accept,.*variantHeaders: \["Accept"\].*$/],
  ["/links", /problem site links: .*name the origin.*origins\.site\.host/],
  ["/canonical", /^warning site links: .*canonical URL.*origins\.site\.host to "client"/],
  ["/blog", /^warning site links: \/feed: .*name the origin/],
  ["/loop", /problem site redirects: .*loop.*origins\.site\.host/],
  ["/untimed", /warning site cache: .*pageSeconds: 300.*variantHeaders: \["Accept-Language"\]/],
  ["/markdown", /^warning site Markdown: .*"Accept" to variantHeaders on the route all$/],
  ["/apache", /^warning site Vary: .*remove User-Agent from Vary.*key\.device on the route all$/],
  ["/lifeless", /warning site cache: .*sends no TTL.*ttl: \{ pageSeconds: 300,/],
])("the problem of %s is named, and the advised setting mends it", async (page, finding) => {
  expect(await findings(page)).toMatch(finding);
  expect(await findings(`/mended${page}`)).toBe("");
});

test.each([
  ["/shared/guest", /problem site cookies: .*share the cookie guest.*storeSetCookie: "never"/],
  ["/stripped/guest", /problem site cookies: .*gets the cookie guest directly, but not.*actions\.response/],
  ["/contact", /warning site forms: .*cached page has one for all.*Meridian-CDN-Cache-Control: private/],
  ["/domain", /problem site cookies: .*Domain=internal\.example/],
  ["/missing", /warning site status: .*first page has status 404/],
  ["/trap", /^warning site: no page .* was compared.*\n.*redirects to \/logout, which was not requested/],
  ["/agent", /without a visitor's User-Agent.*User-Agent: Mozilla\/5.0 \(compatible; Meridian\)/],
  ["/rails", /^warning site cache: .*No setting helps.*Set-Cookie for _app_session, which counts as a login/],
  ["/nginx", /^warning site compression: .*gzip_proxied any;.*$/],
  ["/limited", /warning site: .*not compared: a rate limit/],
  ["/bare", /^warning site cache: .*pageSeconds skips.*<!doctype html>.*TTL.*At stake.*$/],
  ["/context", /^warning site cache: .*add "Sw-Context-Token" to .*actions\.response\.remove.*$/],
])("the problem of %s is named", async (page, finding) => {
  expect(await findings(page)).toMatch(finding);
});

test.each(["/noisy", "/translated", "/growing", "/huge", "/old/page", "/moved/page", "/counted", "/newsletter"])(
  "%s raises no alarm, cold or stored",
  async (page) => {
    expect([await findings(page), await findings(page)]).toEqual(["", ""]);
  },
);

test.each(["/internal", "/debug", "/located", "/banned"])("%s depends on the address of fills", async (page) => {
  expect(await findings(page)).toMatch(
    /^warning site address: .*192\.88\.99\.1.*limits and bans.*usual country.*Never allow it more than a visitor/m,
  );
});

test.each(["/alternating", "/contact", "/timed", "/whoami"])("%s does not depend on that address", async (page) => {
  expect(await findings(page)).not.toContain("site address");
});

test("a page that prints its client's address is noted, but raises no alarm", async () => {
  expect(await findings("/whoami")).toBe("");
  expect((await report("/whoami")).join("\n")).toMatch(/^ok site content: .*prints its client's address/m);
});

test("a body that changes by itself is named as the cause of misses, and Origin is not", async () => {
  expect(await findings("/timed")).toMatch(/^warning site cache: .*changes by itself.*actions\.cors$/);
  const lines = await report("/timed");
  expect(lines[0]).toMatch(/hits for 1 of 1/);
  expect(lines.join()).not.toMatch(/cross-origin|variantHeaders/);
});

test("a nonce is named as the reason why guests with a cookie miss, and their cookie is not", async () => {
  const found = await findings("/tracked");
  expect(found).toMatch(/^warning site cache: \/noisy .*changes by itself.*unknownCookies: "ignore".*$/);
  expect(found).not.toMatch(/ignoreCookies|has set guest/);
});

test("a nonce that has cost the visitors no hit is mentioned with what it costs others", async () => {
  expect((await report("/noisy")).join("\n")).toMatch(/^ok site cache: .*by itself.*unknown cookies get no hits/m);
});

test("of the headers that visitors send and a refused fill lacks, the one that matters is found", async () => {
  const tops = async () => (await cdn.api("/v1/top")).json as TopsResponse;
  const withheld = async () => {
    await cdn.visit("/versioned", undefined, { headers: { "x-api-version": "2", "x-client": "app" } });
    return (await tops()).advice?.find(({ paths }) => paths.includes("/versioned"))?.withheld;
  };
  await expect.poll(withheld, { interval: 250 }).toEqual(expect.arrayContaining(["x-api-version", "x-client"]));
  const lines = (await report("/versioned", undefined, await tops())).join("\n");
  expect(lines).toMatch(/^warning site cache: .*paths: \["\/versioned"\].*variantHeaders: \["X-Api-Version"\]/m);
});

test("an API that responds to scripts in another type gets the setting, and not the advice to run the doctor", async () => {
  const visit = async () =>
    (await cdn.visit("/couch", undefined, { headers: { accept: "application/json" } })).headers["cache-status"];
  await expect.poll(visit, { interval: 250 }).toContain("fill-differs");
  const found = await findings("/couch");
  expect(found).toContain('variantHeaders: ["Accept"]');
  expect(found).not.toContain("meridian doctor");
});

test("Markdown and Vary are no findings on a page that is not cached", async () => {
  expect(await findings("/unshared")).not.toMatch(/site (?:Markdown|Vary)/);
});

test("a page with long headers is compared", async () => {
  expect((await report("/tagged"))[0]).toContain("no difference");
});

test("a private page with a session is a miss, but no difference", async () => {
  expect(await findings("/hello")).toMatch(/^warning site cache: .*No setting helps.*Cache-Control: private.*$/);
});

test.each(["/trap", "/missing", "/endless", "/growing", "/huge"])(
  "%s has no content to compare, so the summary does not say that there is no difference",
  async (page) => expect((await report(page)).join()).not.toContain("no difference"),
);

test("the first page's redirect is followed whatever its parameters are", async () => {
  expect((await report("/wiki"))[0]).toMatch(/^ok site: compared 2 URLs .*no difference/);
  expect(requests).toContain("/index.php?title=Main_Page");
});

test("the remedy for a cached page that the origin has changed is a purge, even if the page is translated", async () => {
  for (const page of ["/price", "/offer", "/withdrawn"]) expect(await findings(page)).toBe("");
  price = 12;
  expect(await findings("/price")).toMatch(/^warning site content: .*"12 EUR.*"10 EUR.*purge/);
  expect(await findings("/offer")).toMatch(/^warning site content: .*-> The cached response is probably outdated/);
  expect(await findings("/withdrawn")).toMatch(/problem site status: .*-> The cached response is probably outdated/);
});

test("a long lifetime on a URL without a version is a warning until something purges", async () => {
  expect(await findings("/lasting")).toMatch(/^warning site lifetimes: \/lasting, \/logo: .*6 hours.*ttl\.maxSeconds/);
  await cdn.api("/v1/purges", { tags: ["any"] });
  expect((await report("/lasting")).at(-1)).toMatch(/^ok site lifetimes: .*the last purge was at/);
});

/** The findings for `start`, after a guest has left `page` in the cache and the origin has had a release. */
async function afterRelease(page: string, start = page, cookies?: readonly string[]): Promise<string> {
  release = 1;
  await cdn.prime(page);
  await cdn.prime(page);
  release = 2;
  return findings(start, cookies);
}

test.each([
  ["/script", "/script"],
  ["/news", "/news"],
  ["/linked/news", "/linked/shelf"],
  ["/opened", "/opened"],
  ["/closed", "/closed"],
])("for the outdated %s, no header or cookie is blamed, and the advised purge mends it", async (page, start) => {
  const found = await afterRelease(page, start);
  expect(found).toMatch(/outdated.*meridian purge/);
  expect(found).not.toMatch(/depends on|variantHeaders|bypassCookies|Vary|actions\.cors/);
  await cdn.api("/v1/purges", { urls: [cdn.cluster.frontDoor + page], wait: "complete" });
  expect(await findings(start)).toBe("");
});

test("a response that differs right after the advised purge is not called outdated again", async () => {
  expect(await afterRelease("/negotiated")).toContain("outdated");
  await cdn.api("/v1/purges", { urls: [`${cdn.cluster.frontDoor}/negotiated`], wait: "complete" });
  const found = await findings("/negotiated");
  expect(found).toMatch(/^warning site cache: .*variantHeaders: \["Accept-Language", "Accept"/m);
  expect(found).not.toContain("outdated");
});

test("a cached permission for a third site is not called outdated if the origin reflects Origin", async () => {
  const headers = { origin: "https://partner.example" };
  for (let n = 0; n < 3; n += 1) await (await fetch(`${cdn.cluster.frontDoor}/trusting/data`, { headers })).text();
  expect(await findings("/trusting/data")).toMatch(/site CORS: .*partner\.example.*variantHeaders: \["Origin"\]/);
});

test("a login is not blamed for an outdated page that the origin sends to everybody alike", async () => {
  const found = await afterRelease("/ignoring/retired", "/ignoring/retired", [LOGIN]);
  expect(found).toMatch(/^problem site login: .*-> The cached response is probably outdated/m);
  expect(found).not.toContain("ignoreCookies");
});

test.each([
  ["/partners", "/partners", /depends on Origin/],
  ["/basket", "/shop", /cookie guest/],
])("the outdated %s also depends on a header or cookie, which is still named", async (page, start, finding) => {
  expect(await afterRelease(page, start)).toMatch(finding);
});

test("a logged-in user gets their own page, and follows only links that gave guests a page", async () => {
  expect((await report("/home", [LOGIN])).join("\n")).toMatch(/no difference.*\nok site login: \/home: /);
  expect([...requestedAsUser]).toEqual(["/home", "/about"]);
});

test.each([
  ["/ignoring/home", /^problem site login: .*user gets the guests' response.*Take who out of ignoreCookies/],
  ["/trusting/account", /problem site login: .*a guest gets the logged-in user's response.*storePersonal/],
  ["/about", /^warning site login: not compared .*alike with and without the cookie/],
])("with a cookie, the problem of %s is named", async (page, finding) => {
  expect(await findings(page, [LOGIN])).toMatch(finding);
});

test("a cookie is not sent to an origin from which the route withholds it", async () => {
  expect(await findings("/shared/home", [LOGIN])).toMatch(/not compared as a logged-in user: .*removes Cookie/);
  expect(requestedAsUser.size).toBe(0);
});

test("a cookie's value is not reported, even if the site repeats it", async () => {
  const lines = (await report("/echo", [LOGIN])).join();
  expect(lines).toContain("/home;who=HIDDEN");
  expect(lines).not.toContain("alices-secret");
});

/** The requested paths, without the one that probes for better-auth. */
const comparedPaths = (): ReadonlySet<string> => new Set(requests).difference(new Set(["/api/auth/ok"]));

test("only a few links are requested, and no action or other site among them", async () => {
  await findings("/portal");
  expect(comparedPaths().size).toBe(1 + COMPARED_PAGES + COMPARED_FILES);
  expect(requests).toContain("/trap");
  expect(requests.join()).not.toMatch(/logout|foreign/);
});

test("redirects to ever new URLs end at the limit", async () => {
  await findings("/endless");
  expect(comparedPaths().size).toBe(COMPARED_URLS);
});

test("a secret that only the control API names is not sent", async () => {
  expect(await findings("/locked/page")).toMatch(/not compared: the origin locked expects a secret/);
  expect(requests.join()).not.toContain("s3cret");
});
