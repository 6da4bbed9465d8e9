// An origin that sends `max-age=0` or `no-cache` sees every visitor, unless the owner says that visitors may share.

import { describe, expect, test } from "vitest";
import { type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";

type Headers = Record<string, string>;

const DATED = { "last-modified": "Mon, 01 Jan 2001 00:00:00 GMT", "accept-ranges": "bytes" };
const TYPES = { html: "text/html", png: "image/png", js: "text/javascript" };
const BANNED = "203.0.113.66";
const GUEST = { "user-agent": "Firefox", "accept-language": "en" };

/** Each is named as the origin's choice for that visitor. */
const VISITORS: Record<string, { headers?: Headers; address?: string }> = {
  german: { headers: { "accept-language": "de" } },
  phone: { headers: { "user-agent": "Mobile" } },
  member: { headers: { cookie: "uid=ann" } },
  banned: { address: BANNED },
  guest: {},
};

function choose({ headers }: Seen): string {
  if (headers.get("x-forwarded-for") === BANNED) return "banned";
  if (headers.get("accept-language") === "de") return "german";
  if (headers.get("user-agent") === "Mobile") return "phone";
  return headers.get("cookie") === "uid=ann" ? "member" : "guest";
}

/** Six guests have requested the file. The last three had a cookie with the name of the members' cookie. */
async function site(routes: object, cacheControl: string, ending: keyof typeof TYPES) {
  const cdn = new TwoTiers(routes, (seen) => {
    const body = choose(seen);
    const headers = { ...DATED, "content-type": TYPES[ending], "cache-control": cacheControl, etag: `"${body}"` };
    return seen.headers.get("if-none-match") === headers.etag ? { status: 304, headers } : { headers, body };
  });
  const get = async ({ headers = {}, address = "198.51.100.7" }) =>
    (await cdn.get(`/file.${ending}`, { ...GUEST, ...headers }, "GET", { address })).text;
  for (const id of [0, 0, 0, 1, 2, 3]) await get({ headers: id === 0 ? {} : { cookie: `uid=guest${id}` } });
  return get;
}

describe.each([
  "public, max-age=0",
  "no-cache",
  "public, max-age=0, must-revalidate",
  "no-cache, stale-if-error=600",
  "max-age=0, stale-if-error=600",
  "public, s-maxage=0, stale-if-error=600",
  "private; max-age=600",
  "no-store no-cache",
  "public; max-age=0",
  "max-age=0, must-revalidate, stale-if-error=600",
])("with %s", (cacheControl) => {
  describe.each([{}, { forward: "all" }, { ttl: { staleIfErrorSeconds: 600 } }])("on a route with %j", (route) => {
    test.each(["html", "png", "js"] as const)("each visitor gets the origin's own choice of a %s", async (ending) => {
      const get = await site(route, cacheControl, ending);
      for (const [name, visitor] of Object.entries(VISITORS)) expect(await get(visitor)).toBe(name);
      expect(await Promise.all(Object.values(VISITORS).map(get))).toEqual(Object.keys(VISITORS));
    });
  });
});

const withPages = (hosts?: string[], filesHosts?: string[]) => [
  { name: "files", match: { paths: ["/file.*"], ...(filesHosts && { hosts: filesHosts }) }, origin: "shop" },
  { name: "pages", match: { ...(hosts && { hosts }) }, origin: "shop", ttl: { pageSeconds: 300 } },
];

test.each<[object, string, keyof typeof TYPES]>([
  [{ ttl: { assetSeconds: 300 } }, "public, max-age=0", "png"],
  [{ sameForAll: true }, "no-cache", "png"],
  [{ images: {} }, "no-cache", "png"],
  [{ sameForAll: true }, "max-age=0, stale-if-error=600", "js"],
  [{}, "max-age=1, stale-if-error=600", "js"],
  [withPages(), "no-cache", "js"],
  [withPages(["site.test"]), "no-cache", "js"],
  [withPages(["*.test"], ["site.test"]), "no-cache", "js"],
])("under %j, guests share a file with %s", async (routes, cacheControl, ending) => {
  const get = await site(routes, cacheControl, ending);
  expect([await get({}), await get(VISITORS.german)]).toEqual(["guest", "guest"]);
});

test.each<[string, object, keyof typeof TYPES]>([
  ["a picture", withPages(), "png"],
  ["another host's script", withPages(["other.test"]), "js"],
  ["a script beside another site's wildcard", withPages(["*.other.test"], ["site.test"]), "js"],
])("pageSeconds does not share %s", async (_, routes, ending) => {
  const get = await site(routes, "no-cache", ending);
  expect(await get({ address: BANNED })).toBe("banned");
});

test("a crowd does not wait in single file behind a shield of 0.29, which shares by stale-if-error", async () => {
  const cdn = new TwoTiers({}, () => ({
    headers: { "content-type": TYPES.html, "cache-control": "max-age=600", etag: '"1"' },
    body: "page",
  }));
  for (const _ of ["scout", "fill"]) await cdn.get("/news", GUEST);
  cdn.moveToColdRegion();
  const { upstream } = cdn.shard;
  const waiting: (() => void)[] = [];
  cdn.shard.upstream = async (request) => {
    await new Promise<void>((resolve) => waiting.push(resolve));
    const response = await upstream(request);
    response.headers.set("cache-control", "max-age=0, stale-if-error=600");
    return response;
  };
  const crowd = Promise.all(Array.from({ length: 20 }, () => cdn.get("/news", GUEST)));
  const inEachTurn: number[] = [];
  for (await cdn.pass(100); waiting.length > 0; await cdn.pass(100)) {
    inEachTurn.push(waiting.length);
    for (const release of waiting.splice(0)) release();
  }
  expect((await crowd).map(({ text }) => text)).toEqual(Array(20).fill("page"));
  expect(inEachTurn).toEqual([1, 1, 1, 17]);
});
