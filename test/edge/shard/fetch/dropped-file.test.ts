// An immutable file that one visitor has requested, after a deployment has deleted it at the origin: what other
// visitors get through a shard and its shield, and when the file finally goes.

import { describe, expect, test } from "vitest";
import { EVERYTHING } from "../../../../control-plane/purge/scope.ts";
import { once } from "../../../../edge/body/body-parts.ts";
import { SEGMENT_BYTES } from "../../../../edge/segments/segments.ts";
import { bodyOf, LargeOrigin, untilDone } from "../../../fixtures/large-origin.ts";
import { ShardWorld, textOf } from "../../../fixtures/shard-world.ts";
import { type Said, type Seen, TwoTiers } from "../../../fixtures/two-tiers.ts";
import { fetchWith } from "../steps.ts";

const FOR_EVER = "public, max-age=31536000, immutable";
const FILE = { "cache-control": FOR_EVER, "content-type": "text/javascript", etag: '"a"' };
const BROWSER = { "user-agent": "Firefox", "accept-encoding": "gzip, br" };
const RELOAD = { ...BROWSER, "cache-control": "no-cache" };
const NOT_FOUND: Said = { status: 404, headers: { "cache-control": "max-age=600" }, body: "missing" };
const DAY_MILLIS = 86_400_000;

interface Site {
  readonly path?: string;
  /** The file's headers, besides the usual ones. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The first visitor's headers. */
  readonly first?: Readonly<Record<string, string>>;
  readonly missing?: Said;
}

/** One request, a deployment with its purge, a restart of the shield, and a region that has never seen the file. */
async function deployed({ path = "/app.js", headers = {}, first = BROWSER, missing = NOT_FOUND }: Site = {}) {
  let respond = (_: Seen): Said => ({
    headers: { ...FILE, ...headers },
    body: headers["content-encoding"] === undefined ? "code" : "encoded code",
  });
  const tiers = new TwoTiers({}, (seen) => respond(seen));
  tiers.shield.decode = () => once(new TextEncoder().encode("code"));
  await tiers.get(path, first);
  respond = () => missing;
  tiers.purge(EVERYTHING, "hard", { keepImmutable: true });
  tiers.restartShield();
  tiers.moveToColdRegion();
  const get = async (sent: Record<string, string> = BROWSER): Promise<string> => {
    const { status, text } = await tiers.get(path, sent);
    return `${status} ${text}`;
  };
  return { tiers, get };
}

test("another region gets a file without the origin", async () => {
  const { tiers, get } = await deployed();
  const before = tiers.seen.length;
  expect([await get(), tiers.seen.length]).toEqual(["200 code", before]);
});

describe.each<[string, Said]>([
  ["404", NOT_FOUND],
  ["404 without a lifetime", { status: 404 }],
  ["404 that varies by other headers", { status: 404, headers: { "cache-control": "max-age=600", vary: "Accept" } }],
  ["a bucket's 403", { status: 403 }],
  ["a redirect", { status: 302, headers: { location: "/" } }],
  ["the start page", { headers: { "content-type": "text/html", "cache-control": FOR_EVER }, body: "<html>" }],
])("if the origin responds with %s", (_, missing) => {
  test("reloads get the file, and leave it for others", async () => {
    const { tiers, get } = await deployed({ missing });
    expect(await get(RELOAD)).toBe("200 code");
    await tiers.pass(1_000);
    expect(await get(RELOAD)).toBe("200 code");
    tiers.restartShield();
    tiers.moveToColdRegion();
    expect(await get()).toBe("200 code");
  });

  test("a scout for an unknown cookie gets the file", async () => {
    const { tiers, get } = await deployed({ missing, path: "/manual.pdf" });
    expect(await get({ ...BROWSER, cookie: "theme=dark" })).toBe("200 code");
    expect(tiers.values("cookie").at(-1)).toBe("theme=dark");
  });
});

describe("a file that the origin has encoded", () => {
  const headers = { "content-encoding": "gzip", vary: "Accept-Encoding" };

  test("is served as it is to a client with other encodings, and then without the origin", async () => {
    const { tiers, get } = await deployed({ headers });
    expect(await get({ ...BROWSER, "accept-encoding": "gzip" })).toBe("200 encoded code");
    const before = tiers.seen.length;
    tiers.moveToColdRegion();
    expect([await get({ ...BROWSER, "accept-encoding": "gzip" }), tiers.seen.length]).toEqual([
      "200 encoded code",
      before,
    ]);
  });

  test("is decoded for a client that does not accept its encoding", async () => {
    const { tiers, get } = await deployed({ headers });
    const { text, response } = await tiers.get("/app.js", { "user-agent": "curl" });
    expect([text, response.headers.get("content-encoding"), response.headers.get("etag")]).toEqual([
      "code",
      undefined,
      'W/"a"',
    ]);
    expect(await get()).toBe("200 encoded code");
  });

  test("is not replaced by the 404 while no decoder is free", async () => {
    const { tiers, get } = await deployed({ headers });
    const { decode } = tiers.shield;
    tiers.shield.decode = () => undefined;
    expect(await get({ "user-agent": "curl" })).toMatch(/^503/);
    tiers.shield.decode = decode;
    expect(await get({ "user-agent": "curl" })).toBe("200 code");
  });
});

test.each([
  ["no Origin", undefined, {}, "200 code"],
  ["another site, which it allows", "*", { origin: "http://other.test" }, "200 code"],
  ["another site, which it does not allow", "http://site.test", { origin: "http://other.test" }, "404 missing"],
])("a file that varies by Origin, for a request with %s", async (_, allowed, sent, got) => {
  const headers = { vary: "Origin", ...(allowed && { "access-control-allow-origin": allowed }) };
  const { get } = await deployed({ headers, first: { ...BROWSER, origin: "http://site.test" } });
  expect(await get({ ...BROWSER, ...sent })).toBe(got);
});

test.each([
  ["nothing", NOT_FOUND],
  ["nothing, and has no lifetime", { status: 404 }],
  ["more", { ...NOT_FOUND, headers: { "cache-control": "max-age=600", vary: "Accept" } }],
])("another language gets the 404, which leaves the file alone although it varies by %s", async (_, missing) => {
  const first = { ...BROWSER, "accept-language": "de" };
  const { tiers, get } = await deployed({ headers: { vary: "Accept-Language" }, first, missing });
  expect(await get({ ...BROWSER, "accept-language": "fr" })).toMatch(/^404/);
  tiers.restartShield();
  tiers.moveToColdRegion();
  expect(await get(first)).toBe("200 code");
});

test("a visitor with a cookie that the file varies by gets the origin's response", async () => {
  const { get } = await deployed({ headers: { vary: "Cookie" } });
  expect(await get({ ...BROWSER, cookie: "plan=gold" })).toBe("404 missing");
});

test("a reload that is a HEAD or a range request gets the file", async () => {
  const { tiers, get } = await deployed();
  expect((await tiers.get("/app.js", RELOAD, "HEAD")).status).toBe(200);
  await tiers.pass(1_000);
  expect(await get({ ...RELOAD, range: "bytes=1-2" })).toBe("206 od");
});

test("Cache-Status says that the origin has dropped the file", async () => {
  const { tiers } = await deployed();
  const { cache } = await tiers.get("/app.js", RELOAD);
  expect(cache).toMatch(/^meridian-shield;hit;ttl=604800;detail=dropped-at-origin, /);
});

test("a reload gets a large file", async () => {
  const [world, origin] = [new ShardWorld(), new LargeOrigin(3 * SEGMENT_BYTES)];
  origin.headers = { "cache-control": FOR_EVER };
  await untilDone(world, origin, world.send("/film").then(bodyOf));
  const reload = world.send("/film", { "cache-control": "no-cache" });
  (await world.only()).respond(404, {});
  expect((await untilDone(world, origin, reload.then(bodyOf))).byteLength).toBe(origin.total);
  expect(origin.requests).toEqual(["whole"]);
});

test("a shard without a lease does not take its file for the origin's response", async () => {
  const world = new ShardWorld({
    origins: { shop: { url: "http://origin.test" } },
    regions: { weur: {} },
    routes: [{ name: "pages", origin: "shop", whenCutOff: "revalidate" }],
  });
  await textOf(await fetchWith(world, "/app.js", FILE, "code"));
  world.hubReachable = false;
  await world.pass(30_000);
  const second = await fetchWith(world, "/app.js", {}, "", { status: 404 });
  expect(second.status).toBe(503);
});

describe("the file goes", () => {
  test.each(["hard", "soft"] as const)("with a %s purge that does not spare it", async (severity) => {
    const { tiers, get } = await deployed();
    await get();
    tiers.purge({ kind: "url", url: "http://site.test/app.js" }, severity);
    expect(await get(RELOAD)).toBe("404 missing");
  });

  test("after maxRetentionSeconds, which reloads do not extend", async () => {
    const { tiers, get } = await deployed();
    await tiers.pass(7 * DAY_MILLIS - 1_000);
    expect(await get(RELOAD)).toBe("200 code");
    await tiers.pass(1_000);
    tiers.moveToColdRegion();
    expect(await get()).toBe("404 missing");
  });

  test("when a reload finds another file", async () => {
    const { get } = await deployed({ missing: { headers: { ...FILE, etag: '"b"' }, body: "fixed" } });
    expect(await get(RELOAD)).toBe("200 fixed");
  });

  test("with a reload if it is not immutable", async () => {
    let said: Said = { headers: { ...FILE, "cache-control": "max-age=31536000" }, body: "code" };
    const tiers = new TwoTiers({}, () => said);
    await tiers.get("/app.js", BROWSER);
    said = NOT_FOUND;
    expect((await tiers.get("/app.js", RELOAD)).status).toBe(404);
  });
});
