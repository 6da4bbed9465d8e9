// What comparisons add to the list of cookies.

import { expect, test } from "vitest";
import { COOKIE_NAME_CHARACTERS, type Tops } from "../../../config/runtime/metrics/tops.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { addComparison, COUNTED_COOKIES } from "../../../edge/observe/comparison.ts";

test("a verdict counts once for each cookie of the visitor, by route", () => {
  const tops: Tops = {};
  addComparison(tops, { route: "site", cookies: ["a", "b", "a"], verdict: "same" });
  addComparison(tops, { route: "site", cookies: ["b"], verdict: "different" });
  addComparison(tops, { route: "api", cookies: ["a"], verdict: "unknown" });
  expect(tops.cookies).toEqual({
    "site;a": { requests: 1, causes: { same: 1 }, before: 0 },
    "site;b": { requests: 2, causes: { same: 1, different: 1 }, before: 0 },
    "api;a": { requests: 1, causes: { unknown: 1 }, before: 0 },
  });
});

test("a name that had to be changed is marked, so that it cannot pass for a valid one", () => {
  const tops: Tops = {};
  const longest = "x".repeat(COOKIE_NAME_CHARACTERS);
  addComparison(tops, { route: "site", cookies: ["a\u001b[2J", "é", longest, `${longest}y`], verdict: "same" });
  expect(Object.keys(tops.cookies ?? {})).toEqual(["site;a?[2J", "site;?", `site;${longest}`, `site;${longest}?`]);
});

test("invented names fill neither one comparison's counts nor the list without a bound", () => {
  const tops: Tops = {};
  const invented = (prefix: string): string[] => Array.from({ length: 1_000 }, (_, index) => `${prefix}${index}`);
  addComparison(tops, { route: "site", cookies: invented("a"), verdict: "same" });
  expect(Object.keys(tops.cookies ?? {})).toHaveLength(Math.min(COUNTED_COOKIES, EDGE_LIMITS.topNames));
  for (const name of invented("b")) addComparison(tops, { route: "site", cookies: [name], verdict: "same" });
  expect(Object.keys(tops.cookies ?? {})).toHaveLength(EDGE_LIMITS.topNames);
});

test("a comparison of a cookie with a login's name is marked, because that cookie was merely empty", () => {
  const tops: Tops = {};
  addComparison(tops, { route: "site", cookies: ["PHPSESSID"], verdict: "same" });
  expect(tops.cookies?.["site;PHPSESSID"]?.causes).toEqual({ same: 1, "login-name": 1 });
});

test("a client cannot make a pattern by naming its cookie like one", () => {
  const tops: Tops = {};
  addComparison(tops, { route: "site", cookies: ["s*"], verdict: "same" });
  expect(Object.keys(tops.cookies ?? {})).toEqual(["site;s?"]);
});
