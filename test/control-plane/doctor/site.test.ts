// What the comparison of a site reads from pages and headers: stable text, cookies and causes of misses.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { differencesOf } from "../../../control-plane/doctor/site/differences.ts";
import { checkLogin } from "../../../control-plane/doctor/site/login-checks.ts";
import { loginCookiesIn } from "../../../control-plane/doctor/site/login-cookie.ts";
import { missCauseOf } from "../../../control-plane/doctor/site/misses.ts";
import { checkSite, whatWasNotCompared } from "../../../control-plane/doctor/site/site-checks.ts";
import { whyNoCookie } from "../../../control-plane/doctor/site/site-info.node.ts";
import { CookieJar } from "../../../control-plane/site/cookie-jar.ts";
import { departureFrom, wordsOf } from "../../../control-plane/site/stable-text.ts";
import { observedPage, planOf, visitWith } from "./observed-page.ts";

const differs = (direct: string, through: string): boolean => {
  const hosts = ["origin.example:8080", "a.example"];
  return departureFrom(wordsOf(direct, hosts), wordsOf(through, hosts)) !== undefined;
};

test.each([
  ["2026-01-02T09:59:59.120Z", "2026-01-03T10:00:00.000Z"],
  ["Fri, 25 Dec 2026 9:59 AM", "Sat, 26 Dec 2026 10:00 PM"],
  ["made in 0.031 seconds at 1798199999", "made in 0.5 seconds at 1798200000"],
  ['{"_wpnonce":"9f86d08188"}', '{"_wpnonce":"abcdefabc1"}'],
  ["token a1b2c3d4e5x6", "token xyzxyzxyzxyz"],
  [
    '"http:\\/\\/origin.example:8080\\/a" http%3A%2F%2Forigin.example%3A8080',
    '"https:\\/\\/a.example\\/a" https%3A%2F%2Fa.example',
  ],
])("%s is the same as %s", (direct, through) => {
  expect(differs(direct, through)).toBe(false);
});

test.each([
  ["Price 10.99", "Price 12.99"],
  ["/app-1a2b3c4d5e.js", "/app-9f8e7d6c5b.js"],
  ["Hello", "Hello Alice"],
  ["Hello Alice", "Hello"],
])("%s differs from %s", (direct, through) => {
  expect(differs(direct, through)).toBe(true);
});

test.each([
  ["sid=abc==", ["sid=abc=="]],
  ['"Cookie: a=1; empty=; b=%2F;"', ["a=1", "b=%2F"]],
  ...["", "token", "dG9rZW4=", "dG9rZQ==", "=a", "a=1\r\nX-Other: 2", "a=ä"].map((text) => [text, undefined] as const),
] as const)("the login %j has the cookies %j", (text, pairs) => {
  expect(loginCookiesIn(text)).toEqual(pairs);
});

test.each([
  ["https://own.example", undefined],
  ["https://other.example", expect.stringContaining("does not name")],
  ["http://own.example", expect.stringContaining("unencrypted")],
])("a deployment's origin %s gets a login only if the file names it, and over TLS", (url, reason) => {
  const plan = planOf({}, url);
  const refusal = whyNoCookie(new URL("https://a.example/"), plan, (origin) => origin.url.endsWith("own.example"));
  expect(refusal?.reason).toEqual(reason);
});

test("a jar sends cookies below their paths until they are deleted", () => {
  const jar = new CookieJar();
  const now = epochMillis(Date.UTC(2026, 0));
  jar.receive(["a=1=2; Path=/", "b=2", "c=3; path=/", "d=4; Path=/"], "/shop/cart", now);
  jar.receive(["c=; Max-Age=0", "d=; Expires=Thu, 01 Jan 1970 00:00:00 GMT"], "/", now);
  expect([jar.pairsFor("/shop"), jar.pairsFor("/shopping")]).toEqual([["a=1=2", "b=2"], ["a=1=2"]]);
});

test.each([
  ["meridian-shard;hit;ttl=5", undefined],
  ["meridian-shard;fwd=uri-miss;collapsed", undefined],
  ['other;hit, meridian-shard;fwd=uri-miss;key="/a;hit";detail=private', "private"],
  ["meridian-shard;fwd=stale;fwd-status=304", "stale"],
  ["meridian-shield;fwd=miss;detail=origin-dns-error, meridian-shard;fwd=miss;detail=shield-error", "origin-dns-error"],
])("Cache-Status: %s has the cause %s", (value, cause) => {
  const response = { status: 200, headers: { "cache-status": value }, setCookies: [], body: "", isWhole: true };
  expect(missCauseOf(response)).toBe(cause);
});

test("a wrong sameForAll is named, for two guests and for a login", () => {
  const visits = (body: string) =>
    Array(3).fill(visitWith({ headers: { "cache-status": "meridian-shard;hit" }, body }));
  const observed = observedPage({
    plan: planOf({ sameForAll: true }),
    direct: [visits("Hello Ann"), visits("Hello guest")],
    through: [visits("Hello guest"), visits("Hello guest")],
  });
  const named = [{ advice: expect.stringContaining("Remove sameForAll") }];
  expect(differencesOf(observed)).toMatchObject(named);
  expect(checkLogin({ kind: "observed", names: ["sid"], urls: [observed] })).toMatchObject(named);
});

test.each([
  ["a hook, and bypassCookies", true, { bypassCookies: ["OCS*"] }, undefined],
  ["a hook, but no bypassCookies", true, {}, /list it in bypassCookies/],
  ["bypassCookies, but no hook", false, { bypassCookies: ["OCS*"] }, /^Let the origin send/],
  [
    "a hook, and a rule that removes it",
    true,
    { bypassCookies: ["OCS*"], actions: { response: { remove: ["Set-Cookie"] } } },
    /^Take Set-Cookie out/,
  ],
])(
  "a cookie that guests do not get is accepted only as the manual's hook withholds it: %s",
  (_, hasHook, settings, advice) => {
    const visits = (value?: string) => {
      const cookies = new Map(value ? [["OCSHOP", value]] : []);
      const setCookies = value ? [`OCSHOP=${value}`] : [];
      return Array(3).fill(visitWith({ setCookies, body: "Tea", cookies }));
    };
    const page = observedPage({
      plan: { ...planOf(settings), hasHook },
      direct: [visits("ann"), visits("bob")],
      through: [visits(), visits()],
    });
    const expected = advice ? [{ severity: "problem", advice: expect.stringMatching(advice) }] : [];
    expect(differencesOf(page)).toMatchObject(expected);
  },
);

test("an origin that fails only behind Meridian is not referred to the doctor, which has just run", () => {
  const visits = (status: number, headers = {}) => {
    const visit = visitWith({ status, headers });
    return [
      [visit, visit],
      [visit, visit],
    ] as const;
  };
  const through = visits(502, { "cache-status": "meridian-shard;fwd=miss;detail=origin-connection-terminated" });
  const found = differencesOf(observedPage({ direct: visits(200), through }));
  expect(found).toMatchObject([{ advice: expect.stringMatching(/^(?!.*meridian doctor).*meridian logs/) }]);
});

test.each([
  ["noindex", "noindex", true],
  ["noindex", "all", false],
  ["all", "noindex", false],
])("X-Robots-Tag: %s from the origin and %s for visitors is named: %s", (direct, through, isNamed) => {
  const visits = (tag: string) => {
    const visit = visitWith({ headers: { "x-robots-tag": tag, "meridian-request-id": "1" } });
    return Array(2).fill([visit, visit]);
  };
  const page = observedPage({ direct: visits(direct), through: visits(through) });
  const results = checkSite({ kind: "observed", urls: [page], forms: [], routes: [page.plan.route] }, []);
  expect(results.some(({ detail }) => detail.includes("search engines drop"))).toBe(isNamed);
});

test("a linked page is no substitute for the named one, but the target of its redirect is", () => {
  const visits = (status: number, headers = {}) =>
    Array(2).fill(Array(2).fill({ status, headers: { "meridian-request-id": "1", ...headers } }));
  const good = {
    url: new URL("https://a.example/"),
    destination: "document",
    errors: {},
    direct: visits(200),
    through: visits(200),
  };
  const failed = { ...good, direct: [[], []], errors: { direct: { clause: "it closed the connection" } } };
  const moved = { ...good, direct: [[], []], through: visits(301, { location: "/new" }) };
  const missing = (...urls: object[]) => whatWasNotCompared({ kind: "observed", urls, forms: [], routes: [] });
  expect([missing(failed, good), missing(moved, failed, good)]).toEqual(["page", "page"]);
  expect([missing(good, failed), missing(moved, good)]).toEqual([undefined, undefined]);
});

test("a member's page counts as compared although the guests' login page has a rate limit", () => {
  const visits = (status: number, body: string, headers = {}) =>
    Array(2).fill({
      status,
      body,
      isWhole: true,
      setCookies: [],
      headers: { "meridian-request-id": "1", "content-type": "text/html", ...headers },
    });
  const observed = (...both: object[]) => ({
    url: new URL("https://a.example/account"),
    plan: { origin: { url: "https://origin.example", host: "client" }, route: {} },
    errors: {},
    direct: both,
    through: both,
  });
  const [sentAway, limited] = [visits(302, "", { location: "/login" }), visits(429, "")];
  const urls = [observed(sentAway, sentAway), observed(limited, limited)];
  const login = { kind: "observed", names: ["id"], urls: [observed(visits(200, "Hello Alice"), sentAway)] };
  expect(whatWasNotCompared({ kind: "observed", urls, login, forms: [], routes: [] })).toBeUndefined();
});

test("a converted image is a difference only on a route without images", () => {
  const visits = (type: string) => Array(3).fill(visitWith({ headers: { "content-type": type }, body: type }));
  const foundWith = (images?: object) =>
    differencesOf(
      observedPage({
        url: new URL("https://a.example/a.jpg"),
        destination: "image",
        plan: { ...planOf({ images }), originPath: "/a.jpg" },
        direct: [visits("image/jpeg"), visits("image/jpeg")],
        through: [visits("image/webp"), visits("image/webp")],
      }),
    );
  expect([foundWith().length, foundWith({}).length]).toEqual([1, 0]);
});
