// A request's cookies and query are parsed once, however many rules read them.

import { expect, test } from "vitest";
import { conditionsSchema } from "../../../config/schema/conditions.ts";
import { routeSchema } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheKey, droppedParameters, routeForUrl, wholeTarget } from "../../../edge/request/cache-key.ts";
import { meets } from "../../../edge/request/conditions.ts";
import { cookiesOf, cookieValue } from "../../../edge/request/cookies.ts";
import { callsOf } from "../../fixtures/calls.ts";

const routeWith = (key: object) => routeSchema.parse({ name: "shop", origin: "shop", key });
const withCookie = (cookie: string): HeadersList => HeadersList.from([["cookie", cookie]]);
const splitsOf = (text: string, act: () => void): number =>
  callsOf(String.prototype, "split", act).filter((receiver) => receiver === text).length;

test("200 conditions and the cache key parse a request's cookies once", () => {
  const cookie = "theme=dark; group=199";
  const headers = withCookie(cookie);
  const all = Array.from({ length: 200 }, (_, index) => conditionsSchema.parse({ cookies: { group: [`${index}`] } }));
  const splits = splitsOf(cookie, () => {
    expect(all.findIndex((conditions) => meets(conditions, { headers, country: undefined }))).toBe(199);
    expect(cacheKey({ url: "https://a.test/", headers }, routeWith({ cookies: ["theme"] })).key).toContain("dark");
  });
  expect(splits).toBe(1);
});

test("a request never gets the cookies of the one before it, nor their roles on another route", () => {
  const [keyed, plain] = [routeWith({ cookies: ["a"] }), routeWith({})];
  expect(cookiesOf(withCookie("a=1"), keyed)).toEqual([{ name: "a", value: "1", role: "key" }]);
  expect(cookieValue(withCookie("a=2; a=3"), "a")).toBe("2");
  expect(cookiesOf(withCookie("a=2; a=3"), keyed).map(({ value }) => value)).toEqual(["2", "3"]);
  expect(cookiesOf(withCookie("a=2; a=3"), plain).map(({ role }) => role)).toEqual(["unknown", "unknown"]);
  expect(cookieValue(new HeadersList(), "a")).toBeUndefined();
});

test("the key's rules parse a request's query once, and one that sorts leaves its order for the others", () => {
  const query = "c=3&utm_id=1&b=2";
  const [url, headers] = [`https://a.test/?${query}`, new HeadersList()];
  const sorting = routeWith({ query: { except: ["utm_*"] }, queryOrder: "sort" });
  const splits = splitsOf(query, () => {
    expect(cacheKey({ url, headers }, routeForUrl(sorting, url)).forwardPath).toBe("/?b=2&c=3");
    expect(wholeTarget(`/?${query}`, sorting)).toBe("/?b=2&c=3&utm_id=1");
    expect(droppedParameters(url, routeWith({ query: "none" }))).toEqual(["c=3", "utm_id=1", "b=2"]);
  });
  expect(splits).toBe(1);
});
