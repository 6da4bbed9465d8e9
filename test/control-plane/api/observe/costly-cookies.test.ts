// The verdicts on cookies: which are harmless, and which must not count as that.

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
  costlyCookies,
  ENOUGH_COMPARISONS,
  NAMES_OF_A_PATTERN,
} from "../../../../control-plane/api/observe/costly-cookies.ts";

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
const costlyAmong = (cookies: Readonly<Record<string, Counts>>, settings?: object) =>
  costlyCookies(topsOf(cookies), [route(settings)]);
const each = (names: readonly string[], counts: Counts) => Object.fromEntries(names.map((name) => [name, counts]));
const AGREED = { same: 100 };

test.each<[Counts, string]>([
  [{ same: ENOUGH_COMPARISONS }, "harmless"],
  [{ same: ENOUGH_COMPARISONS - 1 }, "undecided"],
  [{ same: 1, unknown: 1_000 }, "undecided"],
  [{ same: 1_000, different: 1 }, "mixed"],
  [{ same: 10, different: 10 }, "mixed"],
  [{ different: ENOUGH_COMPARISONS - 1 }, "undecided"],
  [{ same: 9, different: 10 }, "differs"],
  [{ same: 1_000, cookie: 1 }, "not-compared"],
  [{ same: 1_000, "bypass-cookie": 1 }, "login"],
  [{ same: 1_000, "login-name": 1_000 }, "login"],
])("a cookie with %j is classified as %s", (counts, verdict) => {
  expect(costlyAmong({ a: counts })).toMatchObject([{ verdict }]);
});

test("listed cookies are not named again", () => {
  const settings = { ignoreCookies: ["old_*"], bypassCookies: ["who"], key: { cookies: ["currency"] } };
  const cookies = costlyAmong(each(["old_a", "who", "currency", "b"], AGREED), settings);
  expect(cookies.map(({ name }) => name)).toEqual(["b"]);
});

test("a request that both the edge and the shard have counted is one miss", () => {
  expect(costlyAmong({ a: { different: 28, cookie: 14 } })).toMatchObject([{ misses: 28, notCompared: 0 }]);
});

test("a cookie that the origin sets on any route is marked so", () => {
  const setCookies = { "login;guest": { requests: 1, causes: {}, before: 0 } };
  let tops: Tops = { setCookies };
  for (let period = 0; period < 100; period++) tops = halveTops(tops);
  mergeTops(tops, topsOf(each(["guest", "banner"], AGREED)), 10);
  expect(costlyCookies(tops, [route()]).map(({ isSetByOrigin }) => isSetByOrigin)).toEqual([false, true]);
});

test("one difference rules out ignoring while it is halved three times, and no longer", () => {
  let tops = topsOf({ a: { different: 1 } });
  const kinds = [1, 2, 3, 4].map(() => {
    tops = halveTops(tops);
    mergeTops(tops, topsOf({ a: AGREED }), 10);
    return costlyCookies(tops, [route()])[0]?.verdict;
  });
  expect(kinds).toEqual(["mixed", "mixed", "mixed", "harmless"]);
});

test("a route that ignores unknown cookies shows only those that still cost hits", () => {
  const cookies = costlyAmong({ a: { different: 50 }, b: { cookie: 5 } }, { unknownCookies: "ignore" });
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
  expect(costlyAmong(each(names, AGREED)).map(({ name }) => name)).toEqual(shown ?? names);
});

test("a pattern has the comparisons of all its names, and one difference among them", () => {
  const names = each(["seen_1", "seen_2", "seen_3"], { same: 4 });
  expect(costlyAmong(names)).toMatchObject([{ name: "seen_*", verdict: "harmless" }]);
  expect(costlyAmong({ ...names, seen_4: { different: 1 } })).toMatchObject([{ verdict: "mixed" }]);
});
