// Files that the default settings do not share: those that are never fresh, and those of guests with a session. The
// owner follows the printed advice, and the same visitors come again through the real edge, shard and shield.

import { describe, expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import { settingWarnings } from "../../../config/schema/warnings/warnings.ts";
import { probeOf } from "../../../control-plane/site/probe.ts";
import { adviseOnProbes } from "../../../edge/advice/probes.ts";
import { CONFIG } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, confirmed, followed, printed, uncommented } from "./owner.ts";

const VISITS = 24;
const ALL = { name: "all", origin: "shop" };
const SHOWING = { "user-agent": "Mozilla/5.0", accept: "*/*" };
const DATED = { "content-type": "image/png", "last-modified": new Date(0).toUTCString() };
const EXPRESS = { ...DATED, "cache-control": "public, max-age=0", etag: 'W/"4-18c1f3a2b10"', "accept-ranges": "bytes" };
const FLASK = { ...DATED, "cache-control": "no-cache", etag: '"1700000000.0-4-1234567"' };
const RENDERED = { "content-type": "image/png", "cache-control": "max-age=0", etag: 'W/"4-abc"' };
const SEGMENT = { "content-type": "video/mp2t", "cache-control": "no-cache", etag: '"5f3a1b2c-4"' };

/** Visitors request one file. With `session`, a form's response has given each of them that cookie. */
async function visited(headers, { routes = [ALL] as object[], path = "/logo.png", session = "", gap = 500 } = {}) {
  const cdn = new TwoTiers(routes, ({ method }) =>
    method === "POST" ? { status: 204, cookies: [`${session}=secret; HttpOnly`] } : { headers, body: "file" },
  );
  if (session) await cdn.get("/login", SHOWING, "POST");
  let [hits, revalidated] = [0, 0];
  for (let n = 0; n < VISITS; n += 1) {
    const request = { ...SHOWING, ...(session && { cookie: `${session}=${n}` }) };
    const { response, cache } = await cdn.get(path.replace("#", `${n % 12}`), request, "GET", {
      address: `192.0.2.${n}`,
    });
    if (response.meta.answered.outcome === "hit") hits += 1;
    if (cache.includes("fwd=stale;fwd-status=304")) revalidated += 1;
    await cdn.pass(gap);
  }
  return { hits, revalidated, text: printed(adviceOn(cdn)) };
}

/** The advice of `doctor`, whose guest returns with the cookie `session` that a page has set. */
function probed(headers, { session = "", cause = "no-freshness", route = {} } = {}): string {
  const response = {
    status: 200,
    headers: { ...headers, date: "Thu, 01 Jan 2026 00:00:00 GMT" },
    setCookies: [],
    body: "file",
    isWhole: true,
  };
  const page = { ...response, headers: { "content-type": "text/html" }, setCookies: [`${session}=1`] };
  const file = probeOf(
    "http://site.test/logo.png",
    { ...SHOWING, ...(session && { cookie: `${session}=1` }) },
    response,
  );
  const first = session ? [{ ...probeOf("http://site.test/", { accept: "text/html" }, page), isFirstVisit: true }] : [];
  const routes = [routeSchema.parse({ ...ALL, ...route })];
  return printed(adviseOnProbes([...first, { ...file, cause }], { routes, isPurged: false }));
}

describe("assetSeconds", () => {
  test.each([
    ["Express's max-age=0", EXPRESS, "", "no-freshness"],
    ["only a date, if guests have a session", DATED, "_shop_session", "no-freshness"],
    ["only a date, if guests have a session with an unknown name", DATED, "Redmine", "compared"],
  ])("is advised by top and doctor for files with %s, and brings the hits", async (_, headers, session, cause) => {
    const before = await visited(headers, { session });
    for (const text of [before.text, probed(headers, { session, cause })]) {
      expect(text).toContain("ttl: { assetSeconds: 300 }");
      const after = await visited(headers, { session, routes: followed([ALL], text) });
      expect([after.hits >= VISITS - 2, after.hits > before.hits, after.text]).toEqual([true, true, ""]);
    }
  });
});

describe.each([
  ["Flask's no-cache", FLASK, { path: "/logo.png" }],
  ["a live segment's no-cache", SEGMENT, { path: "/live/7.ts", gap: 20 }],
])("for %s", (_, headers, traffic) => {
  test("top names no TTL, but a header that brings the hits", async () => {
    const before = await visited(headers, traffic);
    expect(before.text).not.toMatch(/Seconds|No setting helps/);
    const [, name = "", value] = /(Meridian-CDN-Cache-Control): (max-age=\d+)/.exec(before.text) ?? [];
    const after = await visited({ ...headers, [name.toLowerCase()]: value }, traffic);
    expect([before.hits, after.hits >= VISITS - 2, after.text]).toEqual([0, true, ""]);
  });

  test("top names sameForAll with its risk, under which the cached file is revalidated", async () => {
    const before = await visited(headers, traffic);
    expect(before.text).toMatch(/sameForAll: true.*a banned visitor gets the file/);
    const after = await visited(headers, { ...traffic, routes: [{ ...ALL, sameForAll: true }] });
    expect([before.revalidated, after.revalidated]).toEqual([0, VISITS - 1]);
    expect(after.text).not.toContain("sameForAll");
  });

  test.each([{ sameForAll: false }, { forward: "all" }])(
    "sameForAll is not named on a route with %j",
    async (route) => {
      expect((await visited(headers, { ...traffic, routes: [{ ...ALL, ...route }] })).text).not.toContain("sameForAll");
    },
  );
});

test("sameForAll is not named for a page with no-cache", async () => {
  const { text } = await visited(
    { "content-type": "text/html", "cache-control": "no-cache", etag: '"1"' },
    { path: "/" },
  );
  expect(text).toContain("No setting helps");
  expect(text).not.toContain("sameForAll");
});

test("a file with max-age=0 and only a weak ETag gets no TTL that changes nothing", async () => {
  const before = await visited(RENDERED);
  expect(before.text).toContain("sameForAll: true");
  expect(before.text).not.toMatch(/assetSeconds|fileSeconds|defaultSeconds/);
  expect(followed([ALL], before.text)).toEqual([ALL]);
  const after = await visited(RENDERED, { routes: followed([ALL], uncommented(before.text)) });
  expect([before.hits, after.hits >= VISITS - 2]).toEqual([0, true]);
});

test("an advised route with edgeSeconds drops the TTLs that it overrides, so it gets no warning", () => {
  const route = { ttl: { assetSeconds: 86_400, fileSeconds: 60 } };
  const text = probed({ "content-type": "application/json", "cache-control": "max-age=0" }, { route });
  expect(text).toContain("edgeSeconds");
  const checked = validate({ ...CONFIG, routes: followed([{ ...ALL, ...route }], uncommented(text)) });
  expect(checked.kind === "valid" && settingWarnings(checked.config)).toEqual([]);
});

test.each([
  ["Redmine", {}],
  ["locale", { vary: "Cookie" }],
  ["csrftoken", { vary: "Cookie" }],
])("the cookie %s, which a form's response has set, is never offered for ignoreCookies", async (session, vary) => {
  const { text } = await visited({ ...DATED, ...vary }, { session, path: "/#.png" });
  expect(confirmed(text, [session])).not.toContain("ignoreCookies");
});
