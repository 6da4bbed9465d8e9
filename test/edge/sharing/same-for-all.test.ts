// A route with `sameForAll`: the first request is the fill, and a wrong word gives nobody a member's response.

import { describe, expect, test } from "vitest";
import { FILL_AGENT } from "../../../config/runtime/http/browser-headers.ts";
import { configSchema } from "../../../config/schema/schema.ts";
import { checkRoutes } from "../../../config/schema/validate-routes.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { cacheKey } from "../../../edge/request/cache-key.ts";
import { navigationHeaders, subresourceHeaders } from "../../fixtures/browser-headers.ts";
import { type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";

const WORD = { sameForAll: true };
const PAGE = { "content-type": "text/html", "cache-control": "max-age=60" };
const { cookie: _, ...GUEST } = navigationHeaders(1);
const member = (name: string) => ({ ...GUEST, cookie: `session=${name}` });
const senderOf = ({ headers }: Seen) =>
  headers.get("cookie") ?? headers.get("authorization") ?? headers.get("x-api-key") ?? "guest";

/** An origin that names each request's sender, so the word is wrong. */
const siteWith = (headers = {}, route = {}) =>
  new TwoTiers({ ...WORD, ...route }, (seen) => ({ headers: { ...PAGE, ...headers }, body: senderOf(seen) }));

async function inTurn(world: TwoTiers, ...visitors: Record<string, string>[]) {
  const texts: string[] = [];
  for (const visitor of visitors) texts.push((await world.get("/a", visitor)).text);
  return texts;
}

test.each([
  ["a browser's navigation", GUEST, ["/a?id=7", "/a"]],
  ["a navigation without Sec-Fetch-Mode", { accept: "text/html,*/*;q=0.8" }, ["/a?id=7", "/a"]],
  ["a script", { accept: "*/*", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" }, ["/a"]],
  ["a player", { accept: "*/*", "user-agent": "AppleCoreMedia/1.0.0" }, ["/a"]],
])("with an ignored parameter, %s is a scout only if it opens a page", async (_, headers, paths) => {
  const world = siteWith({}, { key: { query: "none" } });
  for (const _ of [1, 2, 3]) await world.get("/a?id=7", headers);
  expect(world.seen.map(({ path }) => path)).toEqual(paths);
});

describe.each([
  {},
  { cookie: "session=ann" },
  { cookie: "cart=1; lang=de" },
  { authorization: "Bearer ann" },
  { "x-api-key": "ann" },
])("with %j", (own) => {
  const visitor = { ...GUEST, ...own };

  test("the first request is a fill from the key alone, and the next are hits", async () => {
    const world = siteWith();
    expect(await inTurn(world, visitor, GUEST, member("bob"), visitor)).toEqual(Array(4).fill("guest"));
    expect(world.seen.map(({ headers }) => headers.get("user-agent"))).toEqual([FILL_AGENT]);
  });

  test("a crowd costs one request", async () => {
    const world = siteWith();
    await Promise.all(Array.from({ length: 12 }, () => world.get("/a", visitor)));
    expect(world.seen).toHaveLength(1);
  });

  test.each([{ "cache-control": "private" }, { "set-cookie": "id=new" }, { vary: "Cookie, Authorization" }])(
    "%j still holds",
    async (headers) => {
      const [name = "guest"] = Object.values(own);
      const visitors = [visitor, GUEST, member("bob"), visitor, GUEST];
      const expected = [name, "guest", "session=bob", name, "guest"];
      expect(await inTurn(siteWith(headers), ...visitors)).toEqual(expected);
      const world = siteWith(headers);
      expect(await Promise.all(visitors.map(async (one) => (await world.get("/a", one)).text))).toEqual(expected);
    },
  );
});

test("a file that replaces a cached 404 is fetched once", async () => {
  const world = new TwoTiers(WORD, () => ({ status: world.seen.length > 1 ? 200 : 404, headers: PAGE }));
  await inTurn(world, GUEST);
  await world.pass(61_000);
  await inTurn(world, GUEST, GUEST, GUEST);
  expect(world.seen).toHaveLength(2);
});

test("Vary holds for a HEAD, whose response is not stored", async () => {
  const headers = { ...PAGE, vary: "X-Tenant" };
  const world = new TwoTiers(WORD, (seen) => ({ status: seen.headers.has("x-tenant") ? 200 : 404, headers }));
  expect((await world.get("/a", { ...GUEST, "x-tenant": "7" }, "HEAD")).response.status).toBe(200);
});

/** Gives each request without the cookie `id` a new one, and shows its value. */
const beginningSessions = (headers) =>
  new TwoTiers(WORD, (seen) => {
    const cookie = seen.headers.get("cookie");
    return { headers: { ...PAGE, ...headers, ...(!cookie && { "set-cookie": "id=new" }) }, body: cookie ?? "id=new" };
  });

test.each(["text/html", "application/json"])("%s that begins a session is not shared with members", async (type) => {
  const members = ["id=ann", "id=bob", "id=ann"].map((cookie) => ({ ...GUEST, cookie }));
  expect(await inTurn(beginningSessions({ "content-type": type }), ...members)).toEqual(["id=ann", "id=bob", "id=ann"]);
});

test.each([
  ["/a.png", "image/png"],
  ["/photos/7", "image/jpeg"],
  ["/film.m3u8", "application/vnd.apple.mpegurl"],
])("a balancer's cookie on %s costs no hit", async (path, type) => {
  const world = beginningSessions({ "content-type": type });
  for (const cookie of ["id=ann", "id=bob", "id=eve"]) await world.get(path, { cookie });
  expect(world.seen).toHaveLength(1);
});

describe("a known balancer's cookie", () => {
  const BALANCER = "ARRAffinity=1";

  /** Sets `cookies` for each request that has none. */
  function balanced(type: string, cookies: string[], route = {}) {
    const headers = { ...PAGE, "content-type": type };
    return new TwoTiers({ ...WORD, ...route }, (seen) => ({
      headers,
      cookies: seen.headers.has("cookie") ? [] : cookies,
      body: senderOf(seen),
    }));
  }

  test.each(["application/dash+xml", "application/json"])("costs %s no hit", async (type) => {
    const world = balanced(type, [BALANCER]);
    await inTurn(world, ...Array(4).fill({ ...GUEST, cookie: BALANCER }));
    expect(world.seen).toHaveLength(1);
  });

  test("does not hide a session that begins beside it", async () => {
    const world = balanced("application/json", [BALANCER, "id=new"]);
    const cookies = ["ann", "bob", "eve"].map((name) => `${BALANCER}; id=${name}`);
    expect(await inTurn(world, ...cookies.map((cookie) => ({ ...GUEST, cookie })))).toEqual(cookies);
  });

  test.each(["ajs_anonymous_id", "MATOMO_SESSID"])("is not %s, whose value a page may contain", async (name) => {
    const world = balanced("text/html", [`${name}=new`]);
    const cookies = ["ann", "bob", "eve", "dan"].map((value) => `${name}=${value}`);
    await inTurn(world, ...cookies.map((cookie) => ({ ...GUEST, cookie })));
    expect(world.seen.length).toBeGreaterThanOrEqual(cookies.length);
  });

  test("is not any cookie in ignoreCookies, which may list a session", async () => {
    const world = balanced("application/json", ["id=new"], { ignoreCookies: ["id"] });
    for (const cookie of ["id=ann", "id=bob", "id=eve"])
      expect((await world.get("/a", { ...GUEST, cookie })).isOwn).toBe(true);
  });
});

test("bypassCookies still hold", async () => {
  const world = siteWith({}, { bypassCookies: ["session"] });
  expect(await inTurn(world, member("ann"), GUEST, member("bob"))).toEqual(["session=ann", "guest", "session=bob"]);
});

test.each(["accept-language", "user-agent", "x-tenant"])("Vary: %s still holds", async (name) => {
  const world = new TwoTiers(WORD, ({ headers }) => ({ headers: { ...PAGE, vary: name }, body: headers.get(name) }));
  const values = ["de", "fr", "de", "fr"];
  expect(await inTurn(world, ...values.map((value) => ({ ...member(value), [name]: value })))).toEqual(values);
});

test("another site gets a bucket's CORS headers, which a fill without Origin lacks", async () => {
  const cors = { "access-control-allow-origin": "*", vary: "Origin" };
  const world = new TwoTiers(WORD, ({ headers }) => ({ headers: { ...PAGE, ...(headers.has("origin") && cors) } }));
  await world.get("/a", GUEST);
  const { response } = await world.get("/a", { ...GUEST, origin: "https://other.test" });
  expect(response.headers.get("access-control-allow-origin")).toBe("*");
});

test.each([
  ["with assetSeconds needs no confirmation", { ttl: { assetSeconds: 300 } }, 1],
  ["without any TTL may still be a captcha", {}, 6],
])("an image %s", async (_, route, versions) => {
  const world = new TwoTiers({ ...WORD, ...route }, () => {
    const body = `${world.seen.length}`;
    return { headers: { "content-type": "image/png", "cache-control": "public, max-age=0", etag: `"${body}"` }, body };
  });
  const got = await Promise.all(Array.from({ length: 6 }, () => world.get("/a.png", subresourceHeaders("image", 1))));
  expect(new Set(got.map(({ text }) => text)).size).toBe(versions);
});

const configWith = (rules: object) =>
  configSchema.parse({
    origins: { site: { url: "https://origin.test" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "site", ...rules }],
  });

test("what was stored on the word is not found without it", () => {
  const keyWith = (rules: object) =>
    cacheKey({ url: "https://a.test/", headers: new HeadersList() }, configWith(rules).routes[0]).key;
  expect(keyWith(WORD)).not.toBe(keyWith({}));
  expect(keyWith({ sameForAll: false })).toBe(keyWith({}));
});

test.each([
  ["mode", "bypass"],
  ["forward", "all"],
  ["storePersonal", "explicit"],
  ["unknownCookies", "origin"],
  ["unknownCookies", "compare"],
])("%s: %j is refused beside the word", (name, value) => {
  const problems: string[] = [];
  for (const sameForAll of [true, false])
    checkRoutes(configWith({ sameForAll, [name]: value }), (text) => problems.push(text));
  expect(problems).toEqual([expect.stringContaining(`remove ${name}: "${value}", or sameForAll`)]);
});
