// What a route's rules for response headers do to errors, and to Meridian's own redirects.

import { expect, test } from "vitest";
import { actAfterwards } from "../../../edge/action/afterwards.ts";
import { actionsOf, type RouteActions } from "../../../edge/action/route-actions.ts";
import { dateIn, headersOf, routeOf } from "../http/exchange.ts";

type Sent = Record<string, string>;

const YEAR = "public, max-age=31536000, immutable";
const NO_STORE = { "cache-control": "no-store" };

/** The headers that a client gets, without the date. */
function delivered(
  response: object,
  status: number,
  sent: Sent,
  from: "origin" | "meridian" = "origin",
  requestHeaders: Sent = {},
): Sent {
  const actions = actionsOf(routeOf({ actions: { response } })) as RouteActions;
  const headers = headersOf({ ...sent, date: dateIn(0) });
  actAfterwards(actions, { status, headers, from, request: headersOf(requestHeaders), said: [], requestId: "1" });
  headers.delete("date");
  return Object.fromEntries([...headers].map(([name]) => [name, headers.get(name) ?? ""]));
}

test.each([200, 206, 301, 304, 399])("a rule gives a lifetime to the status %i", (status) => {
  expect(delivered({ set: { "Cache-Control": YEAR } }, status, NO_STORE)).toEqual({ "cache-control": YEAR });
});

test.each([
  { set: { "Cache-Control": YEAR } },
  { add: { "Cache-Control": "max-age=60" } },
  { set: { "Cache-Control": "max-age=0, s-maxage=60" } },
  { set: { "Cache-Control": "max-age=0, stale-while-revalidate=60" } },
  { set: { "Cache-Control": 'no-cache="Set-Cookie", max-age=60' } },
  { set: { Expires: dateIn(1) } },
  { set: { "CDN-Cache-Control": "max-age=60", "Surrogate-Control": "max-age=60" } },
  { remove: ["Cache-Control", "Expires", "Pragma", "CDN-Cache-Control"] },
])("the rule %j leaves an error as it is", (rules) => {
  const forbidding = { ...NO_STORE, expires: "0", pragma: "no-cache", "cdn-cache-control": "no-store" };
  for (const status of [400, 404, 503]) {
    for (const sent of [{}, forbidding]) expect(delivered(rules, status, sent)).toEqual(sent);
  }
});

test.each([
  ["cache-control", "no-store"],
  ["cache-control", "No-Cache"],
  ["cache-control", "public, max-age=0, must-revalidate"],
  ["cdn-cache-control", "no-store"],
  ["expires", "0"],
  ["expires", dateIn(0)],
])("a rule forbids caching an error with %s: %s", (name, value) => {
  expect(delivered({ set: { [name]: value } }, 404, { [name]: "max-age=60" })).toEqual({ [name]: value });
});

test("a rule makes an error private, without giving it its lifetime", () => {
  const rules = { set: { "Cache-Control": "private, max-age=3600" } };
  expect(delivered(rules, 404, { "cache-control": "max-age=5" })).toEqual({ "cache-control": "max-age=5, private" });
});

test("rules for other headers apply to errors", () => {
  const rules = { remove: ["Server", "Surrogate-Control"], set: { "X-Frame-Options": "DENY" }, add: { Link: "</a>" } };
  const sent = { server: "nginx", "surrogate-control": "max-age=5" };
  expect(delivered(rules, 500, sent)).toEqual({ "x-frame-options": "DENY", link: "</a>" });
});

test.each([
  [302, { location: "https://h.example/" }, YEAR],
  [403, { ...NO_STORE, "content-type": "application/problem+json" }, YEAR],
  [502, NO_STORE, "public, max-age=0"],
])("Meridian's own %i gets a security header, and none that is meant for a download", (status, own, caching) => {
  const download = { "Cache-Control": caching, "Content-Type": "application/pdf", "Content-Disposition": "attachment" };
  const rules = {
    set: { ...download, "X-Frame-Options": "DENY" },
    add: { "Set-Cookie": "paid=1" },
    remove: ["Location"],
  };
  expect(delivered(rules, status, own, "meridian")).toEqual({ ...own, "x-frame-options": "DENY" });
});

const FOR_A_YEAR = { set: { "Cache-Control": YEAR } };

function cacheControlAs(destination: string, rules: object, status = 200, type = "text/html; charset=utf-8") {
  const sent = { "content-type": type, "cache-control": "no-cache" };
  return delivered(rules, status, sent, "origin", { "sec-fetch-dest": destination })["cache-control"];
}

test.each([FOR_A_YEAR, { add: { "Cache-Control": "immutable" } }, { remove: ["Cache-Control"] }])(
  "under the rule %j, no browser keeps a start page as a script or a style sheet",
  (rules) => {
    for (const destination of ["script", "style"]) expect(cacheControlAs(destination, rules)).toBe("no-store");
  },
);

test("pages, real scripts and their redirects get a rule's TTL", () => {
  for (const destination of ["document", "iframe", "empty"]) expect(cacheControlAs(destination, FOR_A_YEAR)).toBe(YEAR);
  expect(cacheControlAs("script", FOR_A_YEAR, 200, "text/javascript")).toBe(YEAR);
  expect(cacheControlAs("script", FOR_A_YEAR, 301)).toBe(YEAR);
});

test("a script that is labelled as HTML can be stored if the rules leave its TTL alone, or correct its type", () => {
  expect(cacheControlAs("script", { set: { "X-Frame-Options": "DENY" } })).toBe("no-cache");
  expect(cacheControlAs("script", { set: { ...FOR_A_YEAR.set, "Content-Type": "text/javascript" } })).toBe(YEAR);
});
