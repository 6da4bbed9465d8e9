// The origin gets a URL as its client wrote it, and each spelling has its own responses. Routes, rules and purges use
// the normal form.

import { describe, expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { redirectOf, redirectRules } from "../../../edge/action/redirect.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { Admitted } from "../../../edge/request/admit.ts";
import { canonicalUrls, keyOfAdmitted } from "../../../edge/request/cache-key.ts";
import { originPath } from "../../../edge/request/rewrite.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { admittedOf, validConfig } from "./arrival.ts";

const PUBLIC = { "cache-control": "public, max-age=60" };
const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };

/** Each line has spellings that one purge covers. */
const SPELLINGS = [
  ["/caf%C3%A9", "/caf%c3%a9"],
  ["/~ada", "/%7Eada", "/%7eada", "/~%61da"],
  ["/a%2Fb?to=%2F", "/a%2fb?to=%2F", "/a%2Fb?to=%2f"],
  ["/%5Bid%5D?a=b%7Cc", "/[id]?a=b%7Cc", "/%5Bid%5D?a=b|c"],
  ["/list?a=1&b", "/list?a=1&&b", "/list?a=1&b&"],
  ["/lab", "/lab?", "/lab?&"],
].map((spellings) => [spellings] as const);

describe.each([
  ["a cached route", {}],
  ["a route that forwards everything", { forward: "all" }],
  ["a bypassed route", { mode: "bypass" }],
  ["a route with residency", { mode: "bypass", residency: ["weur"] }],
])("on %s", (_route, route) => {
  test.each(SPELLINGS)("each of %j gets the origin's response to it, shared or private", async (spellings) => {
    for (const headers of [PUBLIC, { "cache-control": "private" }]) {
      const world = new TwoTiers(route, ({ path }) => ({ headers, body: path }));
      for (const target of [...spellings, ...spellings, ...spellings]) {
        expect((await world.get(target, BROWSER)).text).toBe(target);
      }
    }
  });
});

test.each(SPELLINGS)("each of %j is stored, and one purge invalidates them all", async (spellings) => {
  let version = "old";
  const world = new TwoTiers({}, () => ({ headers: PUBLIC, body: version }));
  const texts = async (): Promise<Set<string>> => {
    const seen = new Set<string>();
    for (const target of [...spellings, ...spellings]) seen.add((await world.get(target, BROWSER)).text);
    return seen;
  };
  await texts();
  version = "new";
  expect(await texts()).toEqual(new Set(["old"]));
  const [url = ""] = canonicalUrls([])(`http://site.test${spellings[0]}`);
  world.purge({ kind: "url", url });
  expect(await texts()).toEqual(new Set(["new"]));
});

function admitted(target: string, routes: readonly object[] = [{ name: "all", origin: "shop" }]): Admitted {
  const origins = { shop: { url: "http://origin.test" }, api: { url: "http://api.test" } };
  const config = validConfig({ origins, regions: { weur: {} }, aliases: { "www.site.test": "site.test" }, routes });
  return admittedOf(config, `http://www.site.test${target}`);
}

const keyOf = (target: string, key: object = {}) =>
  keyOfAdmitted(admitted(target, [{ name: "all", origin: "shop", key }]), new HeadersList());

test.each([
  ["/a/../b/%2e/c%7e", "/b/c%7e"],
  ["/a\\..\\b?c\\d", "/a%5C..%5Cb?c%5Cd"],
  ["/é?é", "/%C3%A9?%C3%A9"],
])("%s is sent as %s, so that the platform's parser finds no other path in it", (target, sent) => {
  expect(keyOf(target).forwardPath).toBe(sent);
});

test("a URL that is too long only in its client's spelling is refused", () => {
  expect(() => admitted(`/${"%41é".repeat(2_200)}`)).toThrow("url-too-long");
});

test.each([
  [{ except: ["utm_*"] }, "/a?%75tm_source=x&q=%2f", "/a?q=%2f"],
  [{ except: ["utm_*"] }, "/a?utm_source=x&", "/a"],
  ["none", "/a?", "/a"],
  [{ only: ["v"] }, "/a?&v=%7e&&", "/a?v=%7e"],
  [{ only: ["v*"] }, "/a?%76%ff", "/a?%76%ff"],
])("with key.query %j, %s has the key of %s, and its fill sends that", (query, target, sent) => {
  expect(keyOf(target, { query })).toEqual({ ...keyOf(sent, { query }), forwardPath: sent });
});

describe("an origin that routes without unescaping", () => {
  const open = { name: "open", match: { paths: ["/public/*"] }, origin: "shop" };
  const denied = { actions: { access: { deny: { countries: ["DE"] } } } };

  test.each([
    [
      "another route protects",
      [
        { ...open, actions: { access: false } },
        { name: "rest", origin: "shop", ...denied },
      ],
    ],
    ["another route keeps out of the cache", [open, { name: "rest", origin: "shop", mode: "bypass" }]],
    ["belongs to another origin", [open, { name: "rest", origin: "api" }]],
    ["no route exposes", [open]],
  ])("gets the normal path instead of one that %s", (_what, routes) => {
    const { route, written } = admitted("/%70ublic/a?q=%2f", routes);
    expect([route.name, written]).toEqual(["open", "/public/a?q=%2f"]);
    expect(admitted("/public/%61", routes).written).toBe("/public/%61");
  });

  test("gets the spelling of a protected path, under that path's rules", () => {
    const routes = [
      { ...open, name: "closed", ...denied },
      { name: "rest", origin: "shop" },
    ];
    const { route, written } = admitted("/%70ublic/a", routes);
    expect([route.name, written]).toEqual(["closed", "/%70ublic/a"]);
  });
});

test.each([
  ["/static/caf%c3%a9?q=%2f&&", "/assets//caf%c3%a9?q=%2f&&"],
  ["/st%61tic/caf%c3%a9?", "/assets//caf%C3%A9?"],
  ["/%6fld?q=%7e", "/new?q=%7e"],
  ["/static%2e%2e/vip", "/static%2e%2e/vip"],
])("rewrites match every spelling, and never leave their folder: %s becomes %s", (target, sent) => {
  const rewrite = [
    { from: "/static*", to: "/assets/*" },
    { from: "/old", to: "/new" },
  ];
  expect(originPath(routeSchema.parse({ name: "all", origin: "shop", actions: { rewrite } }), target)).toBe(sent);
});

test.each([
  ["/caf%c3%a9?", "https://site.test/caf%c3%a9?"],
  ["/%6fld?to=%2f", "https://site.test/new?to=%2f"],
])("a route's redirect of %s keeps the spelling of what it does not change", (target, location) => {
  const rules = redirectRules({ https: true, paths: [{ from: "/old", to: "/new", status: 301, query: "keep" }] });
  expect(redirectOf(rules, { ...admitted(target), method: "GET", secure: "no" })?.location).toBe(location);
});
