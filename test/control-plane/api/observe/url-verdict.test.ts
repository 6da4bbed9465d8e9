// The sentence with which `meridian explain` and the dashboard answer "is this URL cached?".

import { expect, test } from "vitest";
import { EXAMPLES } from "../../../../control-plane/api/examples.ts";
import { explanationSchema } from "../../../../control-plane/api/observe/explanation.ts";
import type { TrafficResponse } from "../../../../control-plane/api/observe/traffic.ts";
import { latestErrorOf, purgedAs, urlVerdictOf } from "../../../../control-plane/api/observe/url-verdict.ts";

const CACHED = explanationSchema.parse(EXAMPLES.explanation);
const [stored] = CACHED.live?.[0]?.stored ?? [];
const next = (changes: object, region: object = {}) => ({
  live: [
    { ...CACHED.live?.[0], stored: [], next: { outcome: "fetched", text: "A new response.", ...changes }, ...region },
  ],
});

test.each<[string, object, RegExp]>([
  ["a stored response", {}, /^Cached in apac: fresh for another \d+ s\.$/],
  ["a stale one", next({ outcome: "stale" }, { stored: [{ ...stored, freshSeconds: -5 }] }), /^Cached in apac: stale/],
  ["a purged one", next({ cause: "scout" }, { stored: [stored] }), /^No hit at the moment\. .* gets a new response\.$/],
  [
    "a page that its shard knows to be private",
    next({ cause: "private" }),
    /^Not cached: the origin marks it as private\.$/,
  ],
  ["a new page", { ...next({ cause: "scout" }), recentCause: "new" }, /^Not cached at the moment/],
  [
    "a failing page",
    { ...next({ cause: "scout" }), recentCause: "origin-error" },
    /^Not cached: the origin responds with an error/,
  ],
  ["a page that was repaired", { recentCause: "origin-error" }, /^Cached in apac/],
  ["a silent region", next({ outcome: "elsewhere" }, { state: "silent" }), /^Not cached in the regions that respond/],
  ["a login", { mode: "bypass", cause: "bypass-cookie" }, /^Not cached: requests have a login/],
  ["a route that bypasses", { mode: "bypass" }, /^Never cached: the route images sends such a GET/],
  ["a redirect", { edgeAnswer: { status: 301, reason: "redirect", text: "Redirects to /b" } }, /301: Redirects to \/b/],
  ["a CDN that says nothing of its store", { live: undefined }, /^The route images caches it if/],
])("%s", (_, change, sentence) => {
  expect(urlVerdictOf({ ...CACHED, ...change }, (seconds) => `${seconds} s`).sentence).toMatch(sentence);
});

test("a miss is explained for the visitor's own region, even if another has an expired response", () => {
  const live = [...next({}, { region: "enam", stored: [stored] }).live, ...next({}).live];
  const { sentence } = urlVerdictOf({ ...CACHED, ...({ live } as object) }, String);
  expect(sentence).toContain("The next request in apac gets");
});

test.each([
  [[{ known: true, soft: false }], undefined],
  [[{ known: false, soft: true }], "soft-purged"],
  [
    [
      { known: false, soft: true },
      { known: false, soft: false },
    ],
    "purged",
  ],
])("a response with the purges %j is %s", (matching, state) => {
  const purges = matching.map((purge) => ({ ...purge, id: "weur.k3f9x2.1", scope: "everything" }));
  expect(purgedAs({ purges })).toBe(state);
});

test.each([
  ["2026-11-20T10:01:00.000Z", 404],
  ["2026-11-20T09:59:00.000Z", 502],
])("with a 502 at ten and a 404 at %s, a URL's latest error is %i", (at, status) => {
  const row = { latestError: { at: "2026-11-20T10:00:00.000Z", status: 502 }, latestClientError: { at, status: 404 } };
  expect(latestErrorOf(row as TrafficResponse["urls"][number])?.status).toBe(status);
});
