// Who gets a cached file to which neither the origin nor the route gives a TTL, through an edge, a shard and its shield.

import { describe, expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

type Headers = Record<string, string>;

const DATED = { "last-modified": "Mon, 01 Jan 2001 00:00:00 GMT" };
const MEMBERS: Headers[] = [{ cookie: "sessionid=ann" }, { authorization: "Bearer ann" }, { cookie: "who=ann" }];

/** A site that chooses its file by the name Ann in a cookie or credential. Guests have requested the file. */
async function site(route: object, headers: Headers, path = "/avatar.png") {
  const origin = { status: 200 };
  const cdn = new TwoTiers(route, (seen) => {
    if (origin.status !== 200) return { status: origin.status, body: "error" };
    const who = /ann/.test(`${seen.headers.get("cookie")} ${seen.headers.get("authorization")}`) ? "ann" : "guest";
    return { headers: { "content-type": "image/png", etag: `"${who}"`, ...DATED, ...headers }, body: who };
  });
  const edge = cdn.newEdge();
  const get = async (sent: Headers = {}) =>
    (await cdn.get(path, { "user-agent": "Firefox", ...sent }, "GET", { edge })).text;
  for (const _ of [1, 2, 3]) await get();
  async function costOf(visitors: readonly Headers[]) {
    const before = cdn.seen.length;
    for (const visitor of visitors) await get(visitor);
    return cdn.seen.length - before;
  }
  return { cdn, origin, get, costOf };
}

const withConsent = (ids: readonly number[], other = "") => ids.map((id) => ({ cookie: `consent=${id}${other}` }));

describe.each<Headers>([{}, { "cache-control": "no-cache" }, { "cache-control": "public, max-age=0" }])(
  "a file with %j",
  (headers) => {
    test.each(MEMBERS)("is a member's own for %j, and the guests' for guests after that", async (member) => {
      const { get } = await site({}, headers);
      expect([await get(member), await get(member), await get()]).toEqual(["ann", "ann", "guest"]);
    });
  },
);

test.each<[object, Headers, string?]>([
  [{}, { "cache-control": "max-age=60" }],
  [{ ttl: { assetSeconds: 60 } }, { "cache-control": "max-age=0" }],
  [{ ttl: { fileSeconds: 60 } }, {}],
  [{ images: {} }, {}],
  [{}, { "content-type": "video/mp2t" }, "/live/7.ts"],
])("on a route with %j, a file with %j is a hit for everybody", async (route, headers, path) => {
  const { costOf } = await site(route, headers, path);
  expect(await costOf(MEMBERS)).toBe(0);
});

test("three values clear a harmless cookie", async () => {
  const { costOf } = await site({}, {});
  expect(await costOf(withConsent([1, 2, 3, 4, 5, 6]))).toBe(3);
});

test("a region takes over the cookies that its shield has cleared", async () => {
  const { cdn, costOf } = await site({}, {});
  await costOf(withConsent([1, 2, 3]));
  cdn.moveToColdRegion();
  const visit = (headers: Headers) => cdn.get("/avatar.png", { "user-agent": "Firefox", ...headers });
  for (const visitor of withConsent([4, 5, 6, 7])) await visit(visitor);
  expect((await visit({ cookie: "consent=8" })).cache).toContain("meridian-shard;hit");
});

test("a script that a rollback brings back is a member's own again", async () => {
  const { origin, get } = await site({ ttl: { pageSeconds: 300 } }, { "content-type": "text/javascript" }, "/app.js");
  origin.status = 404;
  expect(await get({ cookie: "who=ann" })).toBe("guest");
  origin.status = 200;
  expect(await get({ cookie: "who=ann" })).toBe("ann");
});

test("sessions do not make their other cookies suspect", async () => {
  const { costOf } = await site({ ttl: { pageSeconds: 300 } }, { "content-type": "text/css" }, "/site.css");
  expect(await costOf(withConsent([1, 2], "; sessionid=7"))).toBe(2);
  expect(await costOf(withConsent([1, 2, 3, 4, 5, 6]))).toBe(3);
});

test('with unknownCookies: "origin", no comparison clears a cookie', async () => {
  const { costOf } = await site({ unknownCookies: "origin" }, {});
  expect(await costOf(withConsent([1, 2, 3, 4, 5, 6]))).toBe(6);
});

test("in an outage, an unknown cookie gets the cached file, and a session the error", async () => {
  const { origin, get } = await site({}, {});
  origin.status = 503;
  expect([await get({ cookie: "consent=1" }), await get({ cookie: "sessionid=ann" })]).toEqual(["guest", "error"]);
});

describe.each([{}, { unknownCookies: "origin" }])("under pageSeconds and %j, a deleted script", (route) => {
  const SCRIPT = { "content-type": "text/javascript", "cache-control": "max-age=0" };

  test.each(MEMBERS)("reaches %j before any guest has missed it, also in another region", async (member) => {
    const { cdn, origin, get } = await site({ ...route, ttl: { pageSeconds: 300 } }, SCRIPT, "/app.js");
    expect(await get(member)).toBe("ann");
    origin.status = 404;
    expect([await get(member), await get(member)]).toEqual(["guest", "guest"]);
    cdn.moveToColdRegion();
    expect(await get(member)).toBe("guest");
  });
});
