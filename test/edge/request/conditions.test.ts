// Conditions on a request choose its route, and purges still find everything that is stored for a URL.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { conditionsSchema } from "../../../config/schema/conditions.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheKey, canonicalUrls } from "../../../edge/request/cache-key.ts";
import { meets } from "../../../edge/request/conditions.ts";
import { admittedOf, validConfig } from "./arrival.ts";

const PHONE = "Mozilla/5.0 (iPhone) Mobile";
const holds = (conditions: object, headers: Record<string, string>, country?: string): boolean =>
  meets(conditionsSchema.parse(conditions), { headers: HeadersList.from(Object.entries(headers)), country });

describe("a condition", () => {
  test.each([
    [{ fields: { "X-Beta": ["1"] } }, { "x-beta": "1" }, { "x-beta": "11" }],
    [{ fields: { "X-Beta": ["*"] } }, { "x-beta": "" }, {}],
    [
      { fields: { "User-Agent": ["*GPTBot*", "curl/*"] } },
      { "user-agent": "a gptbot/1" },
      { "user-agent": "my curl/8" },
    ],
    [{ fields: { "User-Agent": ["*GPTBot*", "curl/*"] } }, { "user-agent": "curl/8" }, { "user-agent": "gpt" }],
    [{ fields: { Accept: ["*json"] } }, { accept: "application/json" }, { accept: "application/json5" }],
    [{ cookies: { beta: ["1"] } }, { cookie: "a=2; beta=1" }, { cookie: "beta=2; abeta=1" }],
    [{ devices: ["mobile", "tablet"] }, { "user-agent": PHONE }, { "user-agent": "Mozilla/5.0 (X11)" }],
    [{ devices: ["mobile"], cookies: { a: ["*"] } }, { "user-agent": PHONE, cookie: "a=1" }, { "user-agent": PHONE }],
  ])("%j holds for %j, and not for %j", (conditions, met, unmet) => {
    expect(holds(conditions, met as Record<string, string>)).toBe(true);
    expect(holds(conditions, unmet as Record<string, string>)).toBe(false);
  });

  test("by country includes clients whose country is unknown only by XX", () => {
    expect(["DE", "FR", undefined].map((country) => holds({ countries: ["DE"] }, {}, country))).toEqual([
      true,
      false,
      false,
    ]);
    expect(holds({ countries: ["XX"] }, {})).toBe(true);
  });
});

describe("a share of the visitors", () => {
  const VISITORS = Array.from({ length: 20_000 }, (_, index) => `visitor-${index}`);
  const inShare = (share: object) =>
    VISITORS.filter((visitor) =>
      holds({ share: { test: "checkout", cookie: "uid", ...share } }, { cookie: `uid=${visitor}` }),
    );

  test("is as large as configured, and shares side by side have no visitor in common", () => {
    const [a, b] = [inShare({ to: 10 }), inShare({ from: 10, to: 40 })];
    // Within half a percentage point.
    expect(a.length / VISITORS.length).toBeCloseTo(0.1, 2);
    expect(b.length / VISITORS.length).toBeCloseTo(0.3, 2);
    expect(new Set([...a, ...b]).size).toBe(a.length + b.length);
    expect(inShare({})).toHaveLength(VISITORS.length);
  });

  test("keeps its visitors when it grows, and another test divides them anew", () => {
    const [small, large, other] = [inShare({ to: 10 }), inShare({ to: 20 }), inShare({ test: "search", to: 10 })];
    expect(small.every((visitor) => large.includes(visitor))).toBe(true);
    expect(other.filter((visitor) => small.includes(visitor)).length / other.length).toBeLessThan(0.12);
  });

  test("excludes requests without the cookie", () => {
    const share = { share: { test: "checkout", cookie: "uid" } };
    expect([holds(share, {}), holds(share, { cookie: "uid=" }), holds(share, { cookie: "uid=a" })]).toEqual([
      false,
      false,
      true,
    ]);
  });
});

const configured = (...routes: object[]) =>
  validConfig({
    origins: { shop: { url: "http://shop.test" } },
    regions: { weur: {} },
    routes: [...routes, { name: "all" }].map((route) => ({ origin: "shop", ...route })),
  });

const requestFor = (config: ReturnType<typeof configured>, path: string, headers: Record<string, string>) => {
  const given = HeadersList.from(Object.entries(headers));
  const admitted = admittedOf(config, `http://h.example${path}`, { headers: given });
  return { admitted, route: admitted.route.name, ...cacheKey({ url: admitted.url, headers: given }, admitted.route) };
};

test("a request whose conditions are not met is left to the next route, and their responses are stored apart", () => {
  const config = configured(
    { name: "german", match: { paths: ["/a/*"], when: { countries: ["DE"] } } },
    { name: "beta", match: { paths: ["/a/*"], when: { cookies: { beta: ["1"] } } } },
  );
  const from = (place: string, cookie: string) => requestFor(config, "/a/b", { "meridian-from": place, cookie });
  expect([from("DE", "beta=1"), from("FR", "beta=1"), from("FR", "")].map(({ route }) => route)).toEqual([
    "german",
    "beta",
    "all",
  ]);
  expect(new Set([from("DE", ""), from("FR", "beta=1"), from("FR", "")].map(({ key }) => key)).size).toBe(3);
  expect(requestFor(config, "/c", { cookie: "beta=1" }).route).toBe("all");
});

test("a purge of a URL covers the entries of every route that the conditions can choose", async () => {
  const queries = ["all", "none", { only: ["a"] }, { except: ["a"] }];
  const route = fc.record({
    path: fc.constantFrom("/*", "/x/*", "*.jpg", "/X/*"),
    cookie: fc.constantFrom("a", "b", "c"),
    query: fc.constantFrom(...queries),
    mode: fc.constantFrom("cache", "bypass"),
    conditional: fc.boolean(),
  });
  const arriving = fc.record({
    path: fc.constantFrom("/x/1.jpg", "/x/2", "//x/2", "/X/3", "/y"),
    query: fc.constantFrom("", "?a=1", "?b=2&a=1", "?b=2"),
    cookies: fc.subarray(["a=1", "b=1", "c=1"]),
  });
  await fc.assert(
    fc.property(fc.array(route, { maxLength: 4 }), arriving, (routes, { path, query, cookies }) => {
      const checked = validate({
        origins: { shop: { url: "http://shop.test" } },
        regions: { weur: {} },
        routes: [...routes, { path: "/*", cookie: "a", query: "all", mode: "cache", conditional: false }].map(
          (each, index) => ({
            name: `r${index}`,
            origin: "shop",
            mode: each.mode as "cache",
            key: { query: each.query as "all" },
            match: { paths: [each.path], ...(each.conditional && { when: { cookies: { [each.cookie]: ["1"] } } }) },
          }),
        ),
      });
      // A route that an earlier one covers is an error of its own.
      fc.pre(checked.kind === "valid");
      if (checked.kind !== "valid") return;
      let request: ReturnType<typeof requestFor>;
      try {
        request = requestFor(checked.config, path + query, { cookie: cookies.join("; ") });
      } catch {
        return;
      }
      expect(canonicalUrls(checked.config.routes)(`http://h.example${path}${query}`)).toContain(request.url);
    }),
    {
      numRuns: 500,
      examples: [
        [
          [
            { path: "/X/*", cookie: "a", query: { except: ["a"] }, mode: "bypass", conditional: false },
            { path: "/x/*", cookie: "c", query: "all", mode: "cache", conditional: true },
            { path: "/x/*", cookie: "a", query: "all", mode: "bypass", conditional: false },
          ],
          { path: "//x/2", query: "?b=2&a=1", cookies: ["c=1"] },
        ],
      ],
    },
  );
});

test.each([
  [{}, "when: must have a condition"],
  [{ fields: { Cookie: ["a"] } }, "must not be cookie: use `cookies`"],
  [{ fields: { Accept: ["a*b"] } }, 'must be a text with a "*" at its beginning or end'],
  [{ countries: ["de"] }, "a country in two capital letters"],
  [{ share: { test: "t", cookie: "uid", from: 20, to: 10 } }, "share.to: must be greater than `from`, which is 20"],
])("%j is refused with a reason", (when, reason) => {
  const checked = validate({
    origins: { shop: { url: "http://shop.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "shop", match: { when } }],
  } as unknown as ConfigInput);
  const errors = checked.kind === "invalid" ? checked.errors : [];
  expect(errors.map(({ path, detail }) => `${path}: ${detail}`).join()).toContain(reason);
});
