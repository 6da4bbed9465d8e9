// The default settings give up hits in order to be right. For each such loss, the owner follows the printed advice, and
// the same visitors come again through the real edge, shard and shield.

import { expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, confirmed, followed, printed, withheldOn } from "./owner.ts";

const VISITS = 60;
const ALL = { name: "all", origin: "shop" };
const OPENING = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const SHOWING = { "user-agent": "Mozilla/5.0", accept: "image/*", "sec-fetch-dest": "image" };
const HTML = { "content-type": "text/html" };
const CACHED = { ...HTML, "cache-control": "max-age=600" };
const PICTURE = { "content-type": "image/png", etag: '"5f3a1b2c-4"', "last-modified": new Date(0).toUTCString() };

const always = (headers) => () => ({ headers, body: "<html>tea</html>" });
const page = (headers = {}, query = "") => [`/tea${query}`, { ...OPENING, ...headers }];
const picture = (cookie?: string, path = "/logo.png") => [path, { ...SHOWING, ...(cookie && { cookie }) }];
const browser = (n: number) => page({ "user-agent": `Mozilla/5.0 (Windows NT 10.0) Chrome/${100 + n}.0` });

async function visited(routes, origin, visit) {
  const cdn = new TwoTiers(routes, origin);
  let hits = 0;
  for (let n = 0; n < VISITS; n += 1) {
    const [path, headers] = visit(n);
    const { response } = await cdn.get(path, headers, "GET", { address: `192.0.2.${n}` });
    if (response.meta.answered.outcome === "hit") hits += 1;
    await cdn.pass(500);
  }
  return { cdn, hits };
}

const MEMBERS = /Risk: .*Members get the guests' file/;
const TEST_GROUPS = /Risk: .*pick a test group/;

test.each([
  {
    loss: "pages without a TTL",
    origin: always(HTML),
    visit: () => page(),
    line: "ttl: { pageSeconds: 300, pageStaleSeconds: 3600 },",
    risk: /Risk: .*empty cart/,
    hits: [0, 58],
  },
  {
    loss: "pages that are never fresh, despite their stale-if-error",
    origin: always({ ...HTML, "cache-control": "max-age=0, stale-if-error=600" }),
    visit: () => page(),
    line: "ttl: { pageSeconds: 300, pageStaleSeconds: 3600 },",
    risk: /without a TTL its stale-if-error does not help in an outage/,
    hits: [0, 58],
  },
  {
    loss: "generated files without a TTL",
    origin: always({ "content-type": "image/png" }),
    visit: () => picture(),
    line: "ttl: { fileSeconds: 300 }",
    risk: MEMBERS,
    hits: [0, 59],
  },
  {
    loss: "campaign parameters",
    origin: always(CACHED),
    visit: (n) => page({}, `?gclid=${n}`),
    line: '"utm_*", "gclid",',
    risk: /Risk: The origin no longer sees these parameters/,
    hits: [0, 59],
  },
  {
    loss: "a needless Vary: User-Agent",
    origin: always({ ...CACHED, vary: "User-Agent" }),
    visit: browser,
    line: "key: { device: true },",
    risk: /Risk: .*old Safari.*remove User-Agent from Vary, and rename the route/,
    hits: [0, 59],
  },
  {
    loss: "analytics cookies under Vary: Cookie",
    origin: always({ ...CACHED, vary: "Cookie" }),
    visit: (n) => page(n % 10 < 3 ? {} : { cookie: `_ga=${n}; _hjSession_1=${n}; __cf_bm=${n}` }),
    line: 'ignoreCookies: [/* "_ga", */ /* "_hjSession_1", */],',
    risk: TEST_GROUPS,
    hits: [17, 59],
  },
  {
    loss: "files without a TTL, if all visitors have a session",
    origin: always(PICTURE),
    visit: (n) => picture(`PHPSESSID=${n}`),
    line: "ttl: { assetSeconds: 300 }",
    risk: MEMBERS,
    hits: [0, 59],
  },
  {
    loss: "files without a TTL, if most visitors have a session",
    origin: always(PICTURE),
    visit: (n) => picture(n % 10 < 3 ? undefined : `PHPSESSID=${n}`),
    line: "ttl: { assetSeconds: 300 }",
    risk: MEMBERS,
    hits: [17, 59],
  },
  {
    loss: "files without a TTL, if unknown cookies go to the origin",
    route: { unknownCookies: "origin" },
    origin: always(PICTURE),
    visit: (n) => picture(n % 10 < 3 ? undefined : `banner=${n}`),
    line: 'ignoreCookies: [/* "banner", */],',
    risk: TEST_GROUPS,
    hits: [17, 59],
  },
  {
    loss: "files without a TTL, each of which compares an unknown cookie",
    origin: always(PICTURE),
    visit: (n) => picture(`banner=${n}`, `/${n % 10}.png`),
    line: 'ignoreCookies: ["banner"],',
    risk: /Risk: .*no longer notices/,
    hits: [30, 50],
  },
])("one setting brings back the hits lost to $loss", async ({ route, origin, visit, line, risk, hits }) => {
  const routes = [{ ...ALL, ...route }];
  const before = await visited(routes, origin, visit);
  const text = printed(adviceOn(before.cdn));
  expect(text).toContain(line);
  expect(text).toMatch(risk);
  const after = await visited(followed(routes, confirmed(text, ["_ga", "_hjSession_1", "banner"])), origin, visit);
  expect([before.hits, after.hits]).toEqual(hits);
  expect(printed(adviceOn(after.cdn))).toBe("");
});

test.each([
  ["the owner has listed User-Agent", { variantHeaders: ["User-Agent"] }, "User-Agent"],
  ["the route forwards all headers, so that it would not help", { forward: "all" }, "User-Agent"],
  ["another header makes the variants", {}, "Accept-Language"],
])("key.device is not advised if %s", async (_, route, vary) => {
  const visit = (n) => page({ ...browser(n)[1], "accept-language": `x-${n}` });
  const { cdn, hits } = await visited([{ ...ALL, ...route }], always({ ...CACHED, vary }), visit);
  expect([hits, adviceOn(cdn)]).toEqual([0, []]);
});

test.each([
  ["its name", "/avatar.png", "sessionid", () => "m"],
  ["its sizes", "/photo.png", "sessionid", (cookie) => "m".repeat(cookie.length)],
  ["a comparison", "/photo.png", "kunde", (cookie) => cookie.at(-1)],
])("a member's own picture, known by %s, gets no advice on a TTL", async (_, path, name, pictureFor) => {
  const origin = ({ headers }) => {
    const body = headers.has("cookie") ? pictureFor(headers.get("cookie")) : "g";
    return { headers: { ...PICTURE, etag: `"${body}"`, "content-length": `${body.length}` }, body };
  };
  const { cdn } = await visited([ALL], origin, (n) => picture(n % 10 < 3 ? undefined : `${name}=${n}`, path));
  expect(printed(adviceOn(cdn))).not.toMatch(/Seconds|max-age/);
  expect(withheldOn(cdn)).toMatchObject([{ reason: "own-file", paths: [path] }]);
});

test.each([
  ["Origin", () => ({ origin: "https://app.example" }), /depends on Origin.*Risk: An outdated response.*doctor/s],
  ["a cookie", (n) => ({ cookie: `banner=${n}` }), /the cookie banner.*Risk: .*A page that is outdated.*doctor/s],
])("advice that blames %s after an edit without a purge says that the page may be outdated", async (_, sent, risk) => {
  let isEdited = false;
  const origin = () => ({ headers: CACHED, body: isEdited ? "<html>mate</html>" : "<html>tea</html>" });
  const { cdn } = await visited([ALL], origin, (n) => {
    isEdited = n >= 3;
    return page(isEdited ? sent(n) : {});
  });
  expect(printed(adviceOn(cdn))).toMatch(risk);
});
