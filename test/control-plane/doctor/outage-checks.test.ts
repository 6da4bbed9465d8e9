// What `doctor` says about a page in an outage, and about a page that demands a login.

import { expect, test } from "vitest";
import { checkOrigins } from "../../../control-plane/doctor/origin-checks.ts";
import type { SeenVisit } from "../../../control-plane/doctor/site/observation.ts";
import { credentialsOf } from "../../../control-plane/doctor/site/origin-credentials.ts";
import { checkOutage } from "../../../control-plane/doctor/site/outage-checks.ts";
import { checkSite, type SiteInfo } from "../../../control-plane/doctor/site/site-checks.ts";
import { observedPage, planOf, visitWith } from "./observed-page.ts";

function siteWith(headers: SeenVisit["headers"], settings: object = {}, status = 200): SiteInfo {
  const usual = { "content-type": "text/html", "meridian-request-id": "1" };
  const visit = visitWith({ status, body: "<p>", headers: { ...usual, ...headers } });
  const visits = [visit, visit, visit];
  const page = observedPage({ plan: planOf(settings), direct: [visits, visits], through: [visits, visits] });
  return { kind: "observed", urls: [page], routes: [page.plan.route], forms: [] };
}

const FORCED = { forceStaleIfError: true };

test.each([
  ["max-age=60", {}, "hit", /^ok \/: .* for 300 s/],
  ["s-maxage=60", {}, "hit", /^warning .*once the TTL ends.*s-maxage.*300 s.*forceStaleIfError: true on the route all/],
  ["s-maxage=60", { ...FORCED, staleIfErrorSeconds: 86400 }, "hit", /^ok .*86400 s/],
  ["s-maxage=60, stale-if-error=20", {}, "hit", /^ok .* 20 s/],
  ["s-maxage=60, stale-while-revalidate=30", {}, "hit", /^warning .* 30 s after the TTL, because.*s-maxage/],
  ["max-age=60, must-revalidate", {}, "hit", /^warning .*must-revalidate.*forceStaleIfError/],
  ["max-age=60, proxy-revalidate", {}, "hit", /^warning .*proxy-revalidate/],
  ["max-age=60, stale-if-error=0", { ...FORCED, staleWhileRevalidateSeconds: 0 }, "hit", /^warning .*stale-if-error=0/],
  ["s-maxage=60", { staleIfErrorSeconds: 0 }, "hit", /^warning .*staleIfErrorSeconds: 0/],
  ["max-age=60", { maxStaleSeconds: 0 }, "hit", /^warning .*maxStaleSeconds: 0/],
  ["max-age=0, must-revalidate", FORCED, "fwd=stale", /^warning .*at once.*no TTL.*pageSeconds/],
  ["max-age=0, must-revalidate", { ...FORCED, pageSeconds: 60 }, "hit", /^ok /],
  ["max-age=0, stale-if-error=600", {}, "fwd=uri-miss", /^warning .*at once.*stale-if-error has no effect.*max-age=1/],
  ["s-maxage=0, stale-if-error=600", {}, "fwd=uri-miss", /^warning .*at once.*stale-if-error has no effect/],
  ["max-age=0, stale-if-error=600", { pageSeconds: 60 }, "hit", /^ok .* 600 s/],
  ["max-age=1, stale-if-error=600", {}, "hit", /^ok .* 600 s/],
  ["private, stale-if-error=600", {}, "fwd=uri-miss", /^$/],
  ["no-cache", FORCED, "fwd=stale", /^warning .*at once.*no-cache/],
  ["", {}, "fwd=uri-miss", /^warning .*no TTL.*on the route \S+$/],
  [
    "max-age=0, must-revalidate",
    { defaultSeconds: 60 },
    "fwd=stale",
    /pageSeconds.*, and remove its ttl.defaultSeconds$/,
  ],
  ["no-cache", {}, "hit", /^$/],
  ["s-maxage=0", { pageSeconds: 300 }, "fwd=uri-miss", /^$/],
  ["s-maxage=60", {}, "fwd=uri-miss;detail=set-cookie", /^$/],
  ["private", {}, "fwd=uri-miss", /^$/],
  ["max-age=60", {}, "fwd=uri-miss;detail=set-cookie", /^$/],
  ["s-maxage=31536000", {}, "hit", /^$/],
])("a page with %j, the ttl %j and the status %s is classified as %s", (value, ttl, status, expected) => {
  const results = checkOutage(
    siteWith({ "cache-control": value, "cache-status": `meridian-shard;${status}` }, { ttl }),
  );
  expect(results.map(({ severity, detail, advice }) => `${severity} ${detail} ${advice}`).join()).toMatch(expected);
});

test("data that is never fresh gets the warning about its stale-if-error too", () => {
  const headers = { "content-type": "application/json", "cache-control": "max-age=0, stale-if-error=600" };
  expect(checkOutage(siteWith(headers))).toMatchObject([{ detail: expect.stringContaining("has no effect") }]);
});

test("pageSeconds is not advised for a page that it leaves out", () => {
  expect(checkOutage(siteWith({ "content-security-policy": "script-src 'nonce-abc'" }))).toEqual([]);
});

test("resetAge does not hide a long TTL that is nearly over", () => {
  const headers = { "cache-control": "max-age=86400", "cache-status": "meridian-shard;hit;ttl=599", age: "0" };
  expect(JSON.stringify(checkSite(siteWith(headers, { resetAge: true })))).toContain("unseen for up to 24 hours");
});

test("a login's host and realm are not hidden as credentials", () => {
  const plan = planOf({}, "https://origin.test");
  const originHeaders = { "x-auth-host": "origin.test", "x-keycloak-realm": "customers", "x-host-key": "12345678" };
  expect(credentialsOf({ ...plan, originHeaders })).toEqual(["x-host-key=12345678"]);
});

test("a bypassed page is not expected to survive an outage", () => {
  expect(checkOutage(siteWith({ "cache-control": "s-maxage=60" }, { mode: "bypass" }))).toEqual([]);
});

test.each([
  ["NTLM", true],
  ['Basic realm="staff", negotiate', true],
  ["Negotiate YQ==", true],
  ['Basic realm="a, NTLM b"', false],
  ["Bearer a=1, ntlm =2", false],
])("the challenge %s is one for a Windows login: %s", (challenge, isWindows) => {
  const headers = { "www-authenticate": challenge };
  const ofOrigin = checkOrigins([{ name: "site", url: "https://origin.test", responses: { headers: [headers] } }]);
  for (const results of [ofOrigin, checkSite(siteWith(headers, {}, 401))]) {
    expect(JSON.stringify(results).includes("Kerberos")).toBe(isWindows);
    expect(JSON.stringify(results)).not.toContain("Check url and host");
  }
});
