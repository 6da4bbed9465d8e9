// What validation says about routes that match a query, about blocks, and about a removed Cookie header.

import { describe, expect, test } from "vitest";
import { LISTED_NETWORKS } from "../../../config/schema/networks.ts";
import { settingWarnings } from "../../../config/schema/warnings/warnings.ts";
import { errorsIn, validConfig } from "./valid-config.ts";

const siteWith = (routes, actions?) => ({
  origins: { site: { url: "https://origin.example", place: "weur" } },
  regions: { weur: {}, eeur: {} },
  routes: routes.map((route, index) => ({ name: `r${index}`, origin: "site", ...route })),
  ...(actions && { actions }),
});
const errorsOf = (routes, actions?) => errorsIn(siteWith(routes, actions)).join("\n");
const warningsOf = (routes) => settingWarnings(validConfig(siteWith(routes))).join("\n");
const byQuery = (query, more = {}) => ({ match: { when: { query } }, ...more });

const PASSWORD = { actions: { password: { secret: "TEAM" } } };
const LIMITED = { rateLimit: { requests: 5, perSeconds: 60 } };

describe("a route that matches a query", () => {
  test.for([
    ["adds a password", PASSWORD, {}],
    ["adds an access rule", { actions: { access: { allow: { countries: ["DE"] } } } }, {}],
    ["adds a residency", { residency: ["weur"] }, {}],
    ["switches a password off", { actions: { password: false } }, PASSWORD],
    ["has another password", { actions: { password: { secret: "OTHER" } } }, PASSWORD],
  ])("is refused if it %s", ([, own, later]) => {
    expect(errorsOf([byQuery({ action: ["raw"] }, own), later])).toContain("a query cannot decide who gets in");
  });

  test("is refused if it names a later route's guarded paths in another case, until it comes after that route", () => {
    const search = { match: { paths: ["/Admin/*"], when: { query: { s: ["*"] } } } };
    const guarded = { match: { paths: ["/admin/*"] }, ...PASSWORD };
    expect(errorsOf([search, guarded, {}])).toContain("differs from the route r1 in password; move it after");
    expect(errorsOf([guarded, search, {}])).toBe("");
  });

  test("may repeat the next route's guard, and add a rate limit", () => {
    const own = { actions: { ...PASSWORD.actions, ...LIMITED } };
    expect(errorsOf([byQuery({ action: ["raw"] }, own), PASSWORD])).toBe("");
  });

  test.for([
    ["page", "none", true],
    ["page", { only: ["id"] }, true],
    ["filter_*", { only: ["filter_size"] }, true],
    ["filter_*", { except: ["filter_size"] }, true],
    ["utm_source", "except-campaigns", true],
    ["filter_size", { only: ["filter_*"] }, false],
    ["page", { except: ["utm_*"] }, false],
  ])("by %s with the key %j is refused: %s", ([name, query, isRefused]) => {
    const errors = errorsOf([byQuery({ [name]: ["*"] }, { key: { query } }), {}]);
    expect(errors.includes(`must keep ${name}, which chooses this route`)).toBe(isRefused);
  });

  test.for([
    ["bypassCookies", { bypassCookies: ["member"] }],
    ["variantHeaders", { variantHeaders: ["X-Shop"] }],
    ["key.headers", { key: { headers: ["X-Shop"] } }],
    ["key.cookies", { key: { cookies: ["currency"] } }],
    ["key.country", { key: { country: true } }],
    ["key.device", { key: { device: true } }],
    ["languages", { actions: { languages: ["en", "de"] } }],
    ["rewrite", { actions: { rewrite: [{ from: "/*", to: "/shop/*" }] } }],
    ["invalidation", { invalidation: "site" }],
    ['mode: "bypass"', { mode: "bypass" }],
  ])("is warned that it loses the next route's %s, until it repeats that", ([setting, later]) => {
    const limited = (own) => byQuery({ s: ["*"] }, { ...own, actions: { ...own.actions, ...LIMITED } });
    expect(warningsOf([limited({}), later])).toContain(`avoid the ${setting} of the route r1; repeat that here`);
    expect(warningsOf([limited(later), later])).toBe("");
  });

  test("is warned of a value that was copied with its escapes", () => {
    expect(warningsOf([byQuery({ title: ["Special%3ASearch"] }), {}])).toContain("is compared after decoding");
  });

  test("is suggested for a path with a query", () => {
    expect(errorsOf([{ match: { paths: ["/index.php?page=2"] } }])).toContain("add when: { query:");
  });
});

describe("a block", () => {
  const addresses = (count, first = 10) => Array.from({ length: count }, (_, n) => `${first}.0.${n >> 8}.${n & 255}`);

  test.for([
    [{}, "would block everybody"],
    [{ name: "all", fields: {} }, "would block everybody"],
    [{ name: "bots", devices: ["bot"] }, "includes search engines"],
    [{ addresses: ["10.0.0.7/8"] }, '"10.0.0.0/8"'],
  ])("with the rule %j is refused", ([rule, error]) => {
    expect(errorsOf([{}], { block: [rule] })).toContain(error);
  });

  test("takes a limited number of addresses, in one rule or in several, and names the WAF beyond that", () => {
    const half = { addresses: addresses(LISTED_NETWORKS / 2) };
    expect(errorsOf([{}], { block: [half, half] })).toBe("");
    for (const block of [
      [half, half, { addresses: addresses(1, 11) }],
      [{ addresses: addresses(LISTED_NETWORKS + 1) }],
    ])
      expect(errorsOf([{}], { block })).toMatch(/at most 5000 addresses.*your zone's WAF/);
  });

  test("is only switched off by a route", () => {
    const block = [{ paths: ["/xmlrpc.php"] }];
    expect(errorsOf([{ actions: { block } }])).toContain("put rules into the site's actions");
    expect(errorsOf([{ actions: { block: false } }], { block })).toBe("");
  });
});

describe("cookies", () => {
  const stripping = { bypassCookies: ["member"], actions: { request: { remove: ["cookie"] } } };

  test("bypassCookies beside a removed Cookie header gets a warning, unless an earlier route takes those visitors", () => {
    expect(warningsOf([stripping])).toMatch(/^routes\[0\]\.bypassCookies: .*"member" gets the guests' page/);
    expect(warningsOf([{ mode: "bypass", match: { when: { cookies: { member: ["*"] } } } }, stripping])).toBe("");
  });

  test("ignoring all of them is refused, with the guide's task", () => {
    expect(errorsOf([{ ignoreCookies: ["*"] }])).toContain("caching.md#let-only-some-cookies-matter");
  });
});
