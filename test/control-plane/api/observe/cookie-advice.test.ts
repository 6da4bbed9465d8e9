// The advice on cookies: what may be ignored, what must not be, and that each line is a valid setting.

import { expect, test } from "vitest";
import {
  type CookieCount,
  cookieEntry,
  halveTops,
  mergeTops,
  type Tops,
} from "../../../../config/runtime/metrics/tops.ts";
import { type Route, routeSchema } from "../../../../config/schema/schema.ts";
import {
  adviseOnCookies,
  ENOUGH_COMPARISONS,
  NAMES_OF_A_PATTERN,
} from "../../../../control-plane/api/observe/cookie-advice.ts";

type Counts = Partial<Record<CookieCount, number>>;

const topsOf = (cookies: Readonly<Record<string, Counts>>): Tops => ({
  cookies: Object.fromEntries(
    Object.entries(cookies).map(([name, causes]) => [
      cookieEntry("all", name),
      { requests: Object.values(causes).reduce((sum, count) => sum + count), causes, before: 0 },
    ]),
  ),
});
const route = (settings: object = {}): Route => routeSchema.parse({ name: "all", origin: "site", ...settings });
const advise = (cookies: Readonly<Record<string, Counts>>, settings?: object) =>
  adviseOnCookies(topsOf(cookies), [route(settings)]);
const each = (names: readonly string[], counts: Counts) => Object.fromEntries(names.map((name) => [name, counts]));
const AGREED = { same: 100 };

test.each<[Counts, string, string?]>([
  [{ same: ENOUGH_COMPARISONS }, "ignore", 'ignoreCookies: ["a"]'],
  [{ same: ENOUGH_COMPARISONS - 1 }, "undecided"],
  [{ same: 1, unknown: 1_000 }, "undecided"],
  [{ same: 1_000, different: 1 }, "mixed"],
  [{ same: 10, different: 10 }, "mixed"],
  [{ different: ENOUGH_COMPARISONS - 1 }, "undecided"],
  [{ same: 9, different: 10 }, "differs", 'bypassCookies: ["a"]'],
  [{ same: 1_000, cookie: 1 }, "not-compared"],
  [{ same: 1_000, "bypass-cookie": 1 }, "login"],
  [{ same: 1_000, "login-name": 1_000 }, "login"],
])("a cookie with %j is judged as %s", (counts, kind, line) => {
  expect(advise({ a: counts }).advice.map((one) => [one.kind, one.line])).toEqual([[kind, line]]);
});

test("the line keeps the route's entries, and listed cookies are not named again", () => {
  const settings = { ignoreCookies: ["old_*"], bypassCookies: ["who"], key: { cookies: ["currency"] } };
  const { cookies, advice } = advise(each(["old_a", "who", "currency", "b"], AGREED), settings);
  expect(cookies.map(({ name }) => name)).toEqual(["b"]);
  expect(advice[0]?.line).toBe('ignoreCookies: ["old_*", "b"]');
});

test("a request that both the edge and the shard have counted is one miss", () => {
  expect(advise({ a: { different: 28, cookie: 14 } }).cookies).toMatchObject([{ misses: 28, notCompared: 0 }]);
});

test("the line of an unknown route is an addition", () => {
  expect(adviseOnCookies(topsOf({ a: AGREED }), []).advice[0]?.text).toMatch(/Add to the route's present entries:$/);
});

test("a cookie that the origin sets on any route is advised with a caution", () => {
  const setCookies = { "login;guest": { requests: 1, causes: {}, before: 0 } };
  let tops: Tops = { setCookies };
  for (let period = 0; period < 100; period++) tops = halveTops(tops);
  mergeTops(tops, topsOf(each(["guest", "banner"], AGREED)), 10);
  expect(adviseOnCookies(tops, [route()]).advice[0]?.text).toMatch(/The origin sets guest: .* after a login/);
});

test("one difference rules out ignoring while it is halved three times, and no longer", () => {
  let tops = topsOf({ a: { different: 1 } });
  const kinds = [1, 2, 3, 4].map(() => {
    tops = halveTops(tops);
    mergeTops(tops, topsOf({ a: AGREED }), 10);
    return adviseOnCookies(tops, [route()]).advice[0]?.kind;
  });
  expect(kinds).toEqual(["mixed", "mixed", "mixed", "ignore"]);
});

test("pages may change by themselves only if every cookie of the route differs", () => {
  const kinds = (b: Counts) => advise({ a: { different: 50 }, b }).advice.map(({ kind }) => kind);
  expect(kinds({ different: 20 })).toEqual(["changing-pages", "differs"]);
  expect(kinds({ different: 2, same: 20 })).toEqual(["differs", "mixed"]);
});

test("a route that ignores unknown cookies shows only those that still cost hits", () => {
  const { cookies } = advise({ a: { different: 50 }, b: { cookie: 5 } }, { unknownCookies: "ignore" });
  expect(cookies.map(({ name }) => name)).toEqual(["b"]);
});

test.each([
  [["seen_1", "seen_22", "seen_9f86d081"], ["seen_*"]],
  [["wp-settings-1", "wp-settings-2", "wp-settings-3"], ["wp-settings-*"]],
  [["poll100", "poll200", "poll300"], ["poll*"]],
  [["seen_1", "seen_2", "seen_3"].slice(0, NAMES_OF_A_PATTERN - 1), undefined],
  [["seen_1", "seen_2", "seen_3", "seen_token"], undefined],
  [["site_cart", "site_theme", "site_user"], undefined],
  [["__Host-1", "__Host-2", "__Host-3"], undefined],
])("the names %j are shown as %j, or as they are", (names, shown) => {
  expect(advise(each(names, AGREED)).cookies.map(({ name }) => name)).toEqual(shown ?? names);
});

test("a pattern has the comparisons of all its names, and one difference among them", () => {
  const names = each(["seen_1", "seen_2", "seen_3"], { same: 4 });
  expect(advise(names).advice[0]?.line).toBe('ignoreCookies: ["seen_*"]');
  expect(advise({ ...names, seen_4: { different: 1 } }).advice.map(({ kind }) => kind)).toEqual(["mixed"]);
});

test("whatever names clients invent, the line is a valid setting that names no other cookie", () => {
  const invented = ["", "*", "s*", 'a"]', "a b", "é", "x".repeat(200), "a\\"];
  const { cookies, advice } = advise(each([...invented, "fine"], AGREED));
  expect(cookies.length).toBeGreaterThan(5);
  expect(advice.map(({ line }) => line)).toEqual(['ignoreCookies: ["fine"]']);
});

test("no line is longer than a route accepts", () => {
  const entries = (count: number) => ({ ignoreCookies: Array.from({ length: count }, (_, index) => `c${index}`) });
  expect(() => route(entries(65))).toThrow();
  expect(advise({ a: AGREED }, entries(63)).advice[0]?.line).toMatch(/"c62", "a"\]$/);
  expect(advise({ a: AGREED }, entries(64)).advice[0]).not.toHaveProperty("line");
});
