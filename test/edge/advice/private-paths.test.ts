// No kind of advice shares anything at a path that is not the same for everybody, and advice fits a screen.

import { describe, expect, test } from "vitest";
import { MASK } from "../../../config/runtime/metrics/masked-url.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { advise } from "../../../edge/advice/advisor.ts";
import { missOf } from "../../../edge/advice/miss.ts";
import { anyOf } from "../../../edge/route/match-route.ts";
import { confirmed, followed, printed, uncommented } from "./owner.ts";

const ALL = { name: "all", origin: "shop" };
const ROUTE = routeSchema.parse(ALL);
const HTML = { "content-type": "text/html" };
const PNG = { "content-type": "image/png" };
const CACHED = { "cache-control": "max-age=3600" };
const BANNER = { cookie: "banner=1" };

function seen(path: string, response = {}, { status = 200, cause = "new", request = {}, site = "site.test" } = {}) {
  const accept = /\.(png|jpg)$/.test(path) ? "image/*" : "text/html";
  const miss = missOf({
    url: `http://${site}${path}`,
    route: ROUTE,
    request: Object.entries({ accept, ...request }),
    status,
    response: Object.entries(response),
    cause,
    at: epochMillis(0),
  });
  return { miss, requests: 10, counted: 10 };
}

const many = (count: number, pathOf: (index: number) => string, response = {}, options = {}) =>
  Array.from({ length: count }, (_, index) => seen(pathOf(index), response, options));

/** A refusal in this folder, at a name that the meter has masked. */
function masked(folder: string) {
  const one = seen(folder, {}, { status: 403 });
  return { ...one, miss: { ...one.miss, url: one.miss.url + MASK } };
}

function textOn(misses, { hazards = [], changingCookies = [], harmlessCookies = [] } = {}): string {
  const traffic = { now: epochMillis(1000), harmlessCookies, changingCookies };
  const requests = 10 * misses.length;
  return printed(advise({ routes: [ROUTE], misses, requests, hitUrls: [], hazards, isPurged: false, traffic }));
}

/** The settings that a path has gained, once all advice is uncommented and followed. */
function gained(text: string, path: string): string[] {
  const routes = followed([ALL], `${confirmed(uncommented(text), ["banner"])}\n`);
  const route = routes.find(({ match }) => anyOf(match?.paths)(path));
  return Object.keys(route).filter((name) => !["name", "origin", "match"].includes(name));
}

const picture = (index: number): string => `/a/${index}.png`;
const page = (index: number): string => `/a/${index}`;
const pictures = (response = { ...PNG, ...CACHED }) => many(130, picture, response);
const NONCE = { ...HTML, ...CACHED, "content-security-policy": "script-src 'nonce-abc'" };
const HARMLESS = { harmlessCookies: [{ route: "all", name: "banner" }] };

describe.each([
  ["sameForAll", "sameForAll", many(8, picture, { ...PNG, ...CACHED }), picture],
  ["fileSeconds", "ttl", many(8, picture, PNG), picture],
  ["assetSeconds", "ttl", many(8, picture, { ...PNG, "cache-control": "max-age=0", etag: '"1"' }), picture],
  ["defaultSeconds", "ttl", many(8, page, { "content-type": "application/atom+xml" }), page],
  ["pageSeconds", "ttl", many(8, page, HTML), page],
  ["unknownCookies", "unknownCookies", many(8, page, NONCE, { request: BANNER, cause: "cookie" }), page],
  [
    "ignoreCookies",
    "ignoreCookies",
    many(8, page, { ...HTML, ...CACHED }, { request: BANNER, cause: "compared" }),
    page,
    HARMLESS,
  ],
  [
    "a cookie to confirm",
    "ignoreCookies",
    many(8, page, { ...HTML, ...CACHED, vary: "Cookie" }, { request: BANNER, cause: "cookie" }),
    page,
  ],
  ["key.query", "key", many(8, (index) => `/a/${index}?gclid=1`, { ...HTML, ...CACHED }), page],
])("advice for %s", (_, setting, misses, pathOf, more = {}) => {
  const type = { "content-type": misses[0].miss.fields["content-type"] };
  const member = { request: { cookie: "kunde=ann" }, cause: "private" };

  describe.each([
    ["that others have read", 0],
    ["that nobody else has read", 99],
  ])("leaves out a path %s", (_, index) => {
    const path = pathOf(index);
    test.each([
      ["a 403", [seen(path, HTML, { status: 403 })], []],
      ["a 302", [seen(path, {}, { status: 302 })], []],
      ["a refusal that is only remembered", [], [{ kind: "denial", url: `http://site.test${path}` }]],
      ["a redirect that is only remembered", [], [{ kind: "redirect", url: `http://site.test${path}` }]],
      ["a private response", [seen(path, { ...type, "cache-control": "private" }, member)], []],
    ])("after %s", (_, own, hazards) => {
      const text = textOn([...misses, ...own], { ...more, hazards });
      expect(gained(text, path), text).not.toContain(setting);
      expect(gained(text, pathOf(1)), text).toContain(setting);
    });
  });
});

describe.each([
  ["sameForAll", pictures()],
  ["ttl", pictures(PNG)],
])("advice that gives 130 pictures %s", (setting, misses) => {
  test.each([
    ["a 404", seen("/a/gone.png", HTML, { status: 404 })],
    [
      "a comparison for another site's page",
      seen("/a/1.png", misses[0].miss.fields, { cause: "compared", request: { origin: "https://other.example" } }),
    ],
    ["a host that only redirects", seen("/a/1.png", {}, { status: 302, site: "www.site.test" })],
  ])("names their folder beside %s", (_, other) => {
    const text = textOn([...misses, seen("/", { ...HTML, ...CACHED }), other]);
    expect(text).toContain('paths: ["/a/*"]');
    expect(gained(text, "/a/1.png")).toEqual([setting]);
  });

  test("takes a moved picture out of their folder", () => {
    const text = textOn([...misses, seen("/a/old.png", {}, { status: 301 })]);
    expect([gained(text, "/a/old.png"), gained(text, "/a/new.png")]).toEqual([[], [setting]]);
  });

  test("is dropped for the folder of a refused picture, and stays for other folders", () => {
    const others = many(40, (index) => `/b/${index}.png`, misses[0].miss.fields);
    const text = textOn([...misses, ...others, seen("/a/passport.png", HTML, { status: 403 })]);
    expect([gained(text, "/a/1.png"), gained(text, "/b/new.png")]).toEqual([[], [setting]]);
    expect(text).not.toContain("/a/");
  });

  test("names their type if the refused file has another", () => {
    expect(textOn([...misses, seen("/a/passport.jpg", HTML, { status: 403 })])).toContain('paths: ["*.png"]');
  });

  test("names the outer folder if each has its own", () => {
    const apart = many(130, (index) => `/a/${index}/large.png`, misses[0].miss.fields);
    expect(textOn([...apart, seen("/", { ...HTML, ...CACHED })])).toContain('paths: ["/a/*"]');
  });
});

test.each([{ cookie: "kunde=ann", origin: "https://other.example" }, { authorization: "Bearer 1" }])(
  "a comparison for %j, which may have differed, keeps sameForAll from a picture",
  (request) => {
    const compared = seen("/a/1.png", { ...PNG, ...CACHED }, { cause: "compared", request });
    const text = textOn([...pictures(), compared], { changingCookies: [{ route: "all", name: "kunde" }] });
    expect(text).not.toContain("sameForAll");
  },
);

test.each([
  [10, true],
  [11, false],
])("%i single paths are named: %s", (count, isNamed) => {
  const feeds = many(count, (index) => `/feed-${index}`, { "content-type": "application/atom+xml" });
  expect(textOn(feeds).includes("defaultSeconds")).toBe(isNamed);
  const text = textOn(many(count, (index) => `/page-${index}`, { ...HTML, "cache-control": "no-cache" }));
  expect([text.includes("The paths are:"), text.includes("let the origin add")]).toEqual([isNamed, true]);
});

test.each([
  [
    "a scanner's refusals",
    [
      ...many(30, (index) => `/.env${index}`, {}, { status: 403 }),
      ...many(30, (index) => `/x${index}.php`, {}, { status: 403 }),
    ],
  ],
  ["refusals that have no folder or type in common", many(30, (index) => `/dir-${index}/`, {}, { status: 403 })],
  ["redirects of unknown URLs", many(30, (index) => `/guess-${index}`, {}, { status: 302 })],
  ["a refusal at a masked path", [masked("/"), masked("/a/")]],
  ["redirects that add a slash", many(30, (index) => `/page-${index}`, {}, { status: 301 })],
  ["a redirect of another query", [seen("/a/1?add-to-cart=7", {}, { status: 302 })]],
  [
    "a login's private page",
    [seen("/a/1", { ...HTML, "cache-control": "private" }, { request: { cookie: "sessionid=1" } })],
  ],
])("pages keep their TTL beside %s", (_, others) => {
  const text = textOn([...many(8, page, HTML), ...others]);
  expect(gained(text, "/a/1")).toEqual(["ttl"]);
  expect(text.split("\n").length).toBeLessThan(12);
});

test("an exception that two pieces of advice need is printed once", () => {
  const campaigns = many(8, (index) => `/b/${index}?gclid=1`, { ...HTML, ...CACHED });
  const text = textOn([...many(8, page, HTML), ...campaigns, seen("/club", {}, { status: 302 })]);
  expect(followed([ALL], text)).toHaveLength(2);
  expect(text).toContain("First add the route");
});

test("no exception is printed for a path that an earlier piece of advice gives a route", () => {
  const varied = seen("/club", { ...HTML, ...CACHED, vary: "X-Lang" }, { request: { "x-lang": "de" } });
  const text = textOn([
    { ...varied, requests: 500, counted: 500 },
    seen("/club", {}, { status: 302 }),
    ...many(8, page, HTML),
  ]);
  expect(followed([ALL], text).map(({ name }) => name)).toEqual(["club", "all"]);
});

test("no route is printed behind an exception that hides it", () => {
  const varied = seen("/club", { ...HTML, ...CACHED, vary: "X-Lang" }, { request: { "x-lang": "de" } });
  const text = textOn([varied, seen("/club", {}, { status: 302 }), ...many(8, page, HTML)]);
  expect(followed([ALL], text).map(({ name }) => name)).toEqual(["uncached", "all"]);
});

test("a blog's many quiet feeds leave the advice for its busy one", () => {
  const rss = { "content-type": "application/rss+xml" };
  const main = { ...seen("/feed/", rss), requests: 500, counted: 500 };
  const text = textOn([...many(30, (index) => `/post-${index}/feed/`, rss), main]);
  expect([gained(text, "/feed/"), gained(text, "/post-1/feed/")]).toEqual([["ttl"], []]);
});

test("a new route gets the bypassCookies that are advised for the present one, unless it is for files", () => {
  const misses = [...many(8, page, NONCE, { request: BANNER, cause: "cookie" }), seen("/logo.png", PNG)];
  const text = textOn(misses, { changingCookies: [{ route: "all", name: "plan" }] });
  expect(gained(text, page(1)).sort()).toEqual(["bypassCookies", "unknownCookies"]);
  expect(gained(text, "/logo.png")).toEqual(["ttl"]);
});

test("an exception for refused listings does not hide the route of their pictures", () => {
  const listings = many(12, (index) => `/img/${index}/`, {}, { status: 403 });
  const text = textOn([...many(8, page, HTML), ...many(3, (index) => `/img/new/${index}.png`, PNG), ...listings]);
  expect([gained(text, "/a/1"), gained(text, "/img/new/1.png")]).toEqual([["ttl"], ["ttl"]]);
});

test("a setting for a whole route is dropped if its exceptions fit no screen", () => {
  const club = (index: number): string => `/club-${index}`;
  const redirects = many(11, club, {}, { status: 302 });
  expect(textOn([...many(8, page, HTML), ...redirects, ...many(11, club, HTML)])).toBe("");
  const compared = many(8, page, { ...HTML, ...CACHED }, { request: BANNER, cause: "compared" });
  expect(textOn([...compared, ...redirects], HARMLESS)).toBe("");
});

test("an exception gets the bypassCookies that are advised for its route", () => {
  const misses = [
    ...many(8, (index) => `/b/${index}?gclid=1`, { ...HTML, ...CACHED }),
    seen("/club", {}, { status: 302 }),
  ];
  const text = textOn(misses, { changingCookies: [{ route: "all", name: "plan" }] });
  expect(followed([ALL], text).map(({ bypassCookies }) => bypassCookies)).toEqual([["plan"], ["plan"]]);
});

test.each(["application/json", "application/rss+xml"])(
  "a TTL for %s gets no outer folder, which may hold a cart",
  (type) => {
    const text = textOn(many(12, (index) => `/shop/kind-${index}/7`, { "content-type": type }));
    expect(gained(text, "/shop/cart")).toEqual([]);
  },
);

test("the risk names the stale window that pages take over from the route", () => {
  const routes = [routeSchema.parse({ ...ALL, ttl: { staleWhileRevalidateSeconds: 86_400 } })];
  const advice = advise({
    routes,
    misses: many(8, page, HTML),
    requests: 80,
    hitUrls: [],
    hazards: [],
    isPurged: false,
  });
  expect(printed(advice)).toContain("five minutes old, or 86400 seconds more if rarely visited");
});

test("advice on a cookie that seems to change pages says that the doctor can tell more", () => {
  const text = textOn([], { changingCookies: [{ route: "all", name: "banner" }] });
  expect(text).toMatch(/bypassCookies.*nonce.*meridian doctor --url PATH` can tell more/s);
});

test.each([
  ["private, max-age=3600", "public, max-age=60", "Cache-Control: private, max-age=3600"],
  ["no-cache", "stale-if-error=60", "Cache-Control: no-cache"],
  ["max-age=60", "no-store", "Surrogate-Control: no-store"],
])("for Cache-Control: %s and Surrogate-Control: %s, advice quotes %s", (control, surrogate, quoted) => {
  const response = { ...HTML, "cache-control": control, "surrogate-control": surrogate };
  expect(textOn([seen("/a", response)])).toContain(`the origin sends ${quoted}.`);
});
