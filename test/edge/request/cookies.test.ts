// What the cookies of real sites mean for sharing, by default and under a route's own lists.

import { expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { cookiesIn, roleOf } from "../../../edge/request/cookies.ts";

const rolesOf = (header: string, settings: object = {}) =>
  cookiesIn([header]).map((cookie) => roleOf(cookie, routeSchema.parse({ name: "a", origin: "a", ...settings })));

test.each([
  ["session", "PHPSESSID JSESSIONID sessionid connect.sid _shop_session laravel_session SSESS0a1b __session"],
  ["session", "__Secure-authjs.session-token.0 sb-abc-auth-token accessToken .AspNetCore.Cookies CF_Authorization"],
  ["session", "wordpress_logged_in_0a1b comment_author_0a1b __prerender_bypass __next_preview_data"],
  ["ignored", "_ga _ga_K7Q2 _fbp _hjSession_1 _uetsid __stripe_sid sbjs_session intercom-session-a __cf_bm AWSALB"],
  ["session", "_hjelp_session _ga_tech_session _uetersen_session _tt_session _sp_shop_session"],
  ["ignored", "_parsely_session _hjSessionUser_1 _tt_sessionId rl_session"],
  ["ignored", "OptanonConsent euconsent-v2 didomi_token"],
  ["unknown", "viewed_cookie_policy cookielawinfo-checkbox-necessary borlabs-cookie usprivacy klaro FCCDCF"],
  ["unknown", "CookieConsent cookieyes-consent cookieconsent_status cmplz_marketing axeptio_authorized_vendors"],
  ["locale", "NEXT_LOCALE lang django_language pll_language"],
  ["unknown", "guest theme csrftoken XSRF-TOKEN authjs.csrf-token authjs.callback-url wordpress_test_cookie _gallery"],
])("these count as %s: %s", (role, names) => {
  for (const name of names.split(" ")) expect(rolesOf(`${name}=de`), name).toEqual([role]);
});

test("an emptied login, a locale that is no language and a cookie without a name are unknown", () => {
  expect(rolesOf("sessionid=; lang=<b>; nameless")).toEqual(["unknown", "unknown", "unknown"]);
});

test("a route's own lists come before the common names", () => {
  const lists = { bypassCookies: ["_ga*"], ignoreCookies: ["PHPSESSID"], key: { cookies: ["preview"] } };
  expect(rolesOf("_ga=1; PHPSESSID=1; preview=1", lists)).toEqual(["session", "ignored", "key"]);
});

test.each([{ storePersonal: "explicit" }, { actions: { request: { remove: ["Cookie"] } } }])(
  "a route with %j knows only the logins that it lists",
  (settings) => {
    expect(rolesOf("sid=1; own=1", { ...settings, bypassCookies: ["own"] })).toEqual(["unknown", "session"]);
  },
);

test("a route can list the names that programs use, but not a pair or a list in one text", () => {
  for (const name of ["mybb[lastvisit]", "shop:cart", "@app/id"])
    expect(rolesOf(`${name}=1`, { bypassCookies: [name] }), name).toEqual(["session"]);
  for (const name of ["a=1", "a; b", "a,b", " a", "*", "a*b"])
    expect(() => rolesOf("a=1", { bypassCookies: [name] }), name).toThrow("a cookie's name");
});
