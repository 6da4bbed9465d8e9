// Images in the deployed script, on virtual time. Visitors are in Amsterdam, and the shield is in Virginia.

import { beforeAll, describe, expect, test } from "vitest";
import { BROWSER_ACCEPT } from "../../config/runtime/http/browser-headers.ts";
import { MiB } from "../../config/runtime/units.ts";
import { type StartIsolate, scriptOf } from "../cost/isolate.node.ts";
import { ImageSite } from "./image-site.node.ts";
import { DATA_CENTRES } from "./slow-site.node.ts";

let start: StartIsolate;
beforeAll(async () => {
  start = await scriptOf();
});

async function siteWith(options: ConstructorParameters<typeof ImageSite>[1] = {}): Promise<ImageSite> {
  const site = new ImageSite(start, options);
  await site.image("/start");
  await site.pass(5_000);
  site.source.statuses.length = 0;
  return site;
}

const DAY = 86_400_000;
const SIZE = "/a.jpg?w=640";
const [OLD, NEW] = ["640 image/webp old", "640 image/webp new"];
const SITE = "https://www.site.test";

describe("a size", () => {
  test("is one of few, made from one download after a scout, whatever visitors request", async () => {
    const site = await siteWith({ shards: 4 });
    const load = (at: number) => site.load(`/a.jpg?w=${at * 50 + 1}&q=${at}`, {}, { from: at % 2 ? "AMS" : "IAD" });
    const all = await site.until(Promise.all(Array.from({ length: 50 }, (_, at) => load(at))));
    expect([...new Set(all.map(({ text }) => Number.parseInt(text, 10)))]).toEqual([384, 640, 828, 1200, 1920]);
    expect(site.source.statuses).toEqual([200, 200]);
    expect(site.service).toMatchObject({ calls: 5, mostAtOnce: 2 });
  });

  test("of a deleted picture ends with its original's retention, however late it was made", async () => {
    let status = 200;
    const site = await siteWith({
      pageAt: () => ({ status, cacheControl: status === 200 ? "max-age=31536000" : "no-store" }),
    });
    for (const _ of [1, 2]) await site.image(SIZE);
    status = 404;
    await site.pass(6 * DAY);
    expect((await site.image("/a.jpg?w=1200")).status).toBe(200);
    await site.pass(1.1 * DAY);
    expect((await site.image("/a.jpg?w=1200")).status).toBe(404);
  });

  test("follows Accept, and leaves downloads, hashes and pages alone", async () => {
    const site = await siteWith({ pageAt: (_, { url }) => ({ body: new URL(url).search || "old" }) });
    expect(await site.image("/a.jpg")).toMatchObject({ text: "full image/webp old", headers: { vary: "Accept" } });
    expect((await site.image(SIZE, { accept: "image/webp;q=0,*/*" })).text).toBe("640 image/jpeg old");
    const download = await site.image("/a.jpg", { accept: BROWSER_ACCEPT.document[0] });
    expect(download).toMatchObject({ text: "old", headers: { vary: "Accept", "cache-control": "max-age=3600" } });
    expect((await site.image("/a.jpg?h=5f")).text).toBe("full image/webp ?h=5f");
    expect((await site.image("/search?w=5&q=tea")).text).toBe("?w=5&q=tea");
  });

  test.each([
    { route: { key: { query: "none", device: true } } },
    { route: { sameForAll: true } },
    { route: { forward: "all" } },
    { route: { residency: ["weur"] } },
    { route: { whenCutOff: "refuse" } },
    {
      origin: { replicas: ["near"], place: "enam" },
      otherOrigins: { near: { url: "https://near.test", place: "weur" } },
    },
    { bytes: 2.5 * MiB, shards: 2 },
  ])("is made once, and a second one without the origin, with %j", async (options) => {
    const site = await siteWith(options);
    for (const cookie of ["a=1", "PHPSESSID=ann", "a=2"]) expect((await site.image(SIZE, { cookie })).text).toBe(OLD);
    await site.pass(60_000);
    expect((await site.image("/a.jpg?width=300")).text).toBe("384 image/webp old");
    const scout = options.route?.sameForAll ? [] : [200];
    expect([site.service.calls, site.source.statuses]).toEqual([2, [...scout, 200]]);
  });

  test("is stored after a HEAD, is sent whole for a range, and is revalidated by its tag", async () => {
    const site = await siteWith();
    const { headers, text } = await site.image(SIZE, {}, { method: "HEAD" });
    expect([text, headers["content-type"]]).toEqual(["", "image/webp"]);
    expect(await site.image(SIZE, { range: "bytes=2-" })).toMatchObject({ status: 200, text: OLD });
    expect(await site.image(SIZE, { "if-none-match": headers.etag })).toMatchObject({ status: 304, reason: undefined });
    expect(site.service.calls).toBe(1);
  });

  test.each([
    ["max-age=100", {}],
    ["public", { fileSeconds: 100 }],
  ])("expires with its original (%s, %j), and then costs only a 304", async (cacheControl, ttl) => {
    const site = await siteWith({ route: { ttl }, pageAt: () => ({ cacheControl }) });
    await site.image("/a.jpg");
    await site.pass(60_000);
    await site.image(SIZE);
    expect((await site.image(SIZE)).headers["cache-status"]).toMatch(/^meridian-(shard|edge);hit/);
    await site.pass(50_000);
    expect(await site.image(SIZE)).toMatchObject({ text: OLD, headers: { "content-type": "image/webp" } });
    expect([site.service.calls, site.source.statuses]).toEqual([2, [200, 200, 304]]);
  });

  test.each([
    ["/a.png", "image/png", "old"],
    ["/a.webp", "image/webp", "old"],
    ["/a.jpg", "image/png", "old"],
    ["/a.jpg", "image/jpeg", "RIFF old"],
  ])("of %s as %s with %j is made only for a width, because it may be lossless", async (path, type, body) => {
    const site = await siteWith({ pageAt: () => ({ body, headers: { "content-type": type } }) });
    const unchanged = { text: body, reason: undefined, headers: { "cache-control": "max-age=3600" } };
    for (let turn = 0; turn < 3; turn++) expect(await site.image(path)).toMatchObject(unchanged);
    expect((await site.image(`${path}?w=640`)).text).toBe(`640 image/webp ${body}`);
  });

  test.each([
    [{ origin: SITE }, {}],
    [{ range: "bytes=0-" }, {}],
    [{ "if-none-match": '"old"' }, {}],
    [{}, { "content-type": "binary/octet-stream" }],
    [{}, { "content-type": "image/jpg" }],
    [{}, { "content-type": "" }],
  ])("reaches its first visitor, who sends %j, from an origin that sends %j", async (requestHeaders, headers) => {
    const site = await siteWith({ pageAt: () => ({ headers }) });
    expect((await site.image(SIZE, requestHeaders)).text).toBe(OLD);
    expect(site.source.statuses).toHaveLength(2);
  });

  test("is served stale while the origin fails", async () => {
    let status: number | undefined;
    const site = await siteWith({ pageAt: () => ({ status, cacheControl: "max-age=2, stale-if-error=600" }) });
    await site.image(SIZE);
    status = 503;
    await site.pass(5_000);
    expect((await site.image(SIZE)).text).toBe(OLD);
  });
});

describe("a purge", () => {
  test.each([
    [{ kind: "url", url: `${SITE}/a.jpg` }, 8_000],
    [{ kind: "url", url: `${SITE}/a.jpg?w=1&q=3` }, 8_000],
    [{ kind: "prefix", prefix: `${SITE}/` }, 8_000],
    [{ kind: "tag", tag: "photo" }, 8_000],
    [{ kind: "tag", tag: "photo" }, 30_000],
  ] as const)("%j covers a stored size, and one that takes %d ms to make", async (scope, takes) => {
    const site = await siteWith();
    await site.image("/a.jpg");
    site.service.takes = takes;
    const early = site.load(SIZE);
    await site.pass(1_000);
    expect(site.service.atOnce).toBe(1);
    [site.source.text, site.service.takes] = ["new", 300];
    await site.until(site.platform.purge("weur", scope));
    await site.pass(takes + 2_000);
    expect((await early).text).toMatch(/new$/);
    for (const from of ["AMS", "IAD"]) expect((await site.image(SIZE, {}, { from })).text).toBe(NEW);
    expect((await site.image("/a.jpg")).text).toBe("full image/webp new");
  });

  test("that gives the origin time to settle causes no transformation of the old picture", async () => {
    const site = await siteWith();
    const purge = { v: 1, scopes: [{ kind: "tag", tag: "photo" }], severity: "hard", by: "test", wait: "accepted" };
    await site.until(site.platform.command("weur", "/purges", { ...purge, timeoutSeconds: 10, settleSeconds: 10 }));
    await site.pass(1_000);
    expect([(await site.image(SIZE)).reason, site.service.calls]).toEqual(["settling", 0]);
    site.source.text = "new";
    await site.pass(61_000);
    expect((await site.image(SIZE)).text).toBe(NEW);
  });

  test("is not needed after a PUT", async () => {
    const site = await siteWith();
    await site.image(SIZE);
    site.source.text = "new";
    await site.image("/a.jpg", {}, { method: "PUT" });
    expect((await site.image(SIZE)).text).toBe(NEW);
  });
});

describe("the original stands in", () => {
  test.each([
    ["private", { cacheControl: "private, max-age=600" }, 100],
    ["private", { headers: { "set-cookie": "id=1" } }, 100],
    ["private", { cacheControl: "max-age=0", headers: { etag: 'W/"1"' } }, 100],
    ["no-transform", { cacheControl: "max-age=600, no-transform" }, 100],
    ["type", { headers: { "content-type": "image/svg+xml" } }, 100],
    ["status", { status: 404 }, 100],
    ["too-large", {}, 8 * MiB + 1],
  ])("as %s for %j", async (reason, page, bytes) => {
    const site = await siteWith({ bytes, pageAt: () => page });
    const headers = { "cache-control": page.cacheControl ?? "max-age=3600" };
    for (let turn = 0; turn < 3; turn++) expect(await site.image(SIZE)).toMatchObject({ reason, text: "old", headers });
    expect(site.service.calls).toBe(0);
  });

  test("without a body for a HEAD, although its scout is a GET", async () => {
    const site = await siteWith({ pageAt: () => ({ cacheControl: "private" }) });
    expect(await site.image(SIZE, {}, { method: "HEAD" })).toMatchObject({ status: 200, reason: "private", text: "" });
  });

  test.each([
    ["max-age=600, s-maxage=5", "max-age=60, s-maxage=5"],
    ["max-age=5, s-maxage=600, stale-while-revalidate=600", "max-age=5, s-maxage=60"],
  ])("after a failure, which shortens %s to %s", async (cacheControl, shortened) => {
    const site = await siteWith({ pageAt: () => ({ cacheControl }) });
    site.service.refuses = true;
    expect(await site.image(SIZE)).toMatchObject({ reason: "failed", headers: { "cache-control": shortened } });
  });

  test.each([
    ["credentials", { authorization: "Bearer ann" }, {}],
    ["credentials", { "x-api-key": "ann" }, {}],
    ["credentials", { cookie: "PHPSESSID=ann", "sec-fetch-mode": "navigate" }, {}],
    ["cors", { origin: "https://other.test" }, {}],
    ["private", { cookie: "PHPSESSID=ann" }, { vary: "Cookie" }],
    ["private", { "accept-language": "fr" }, { vary: "Accept-Language" }],
  ])("as %s for a visitor with %j, though guests get a size", async (reason, requestHeaders, headers) => {
    const site = await siteWith({ pageAt: () => ({ headers }) });
    expect((await site.image(SIZE)).text).toBe(OLD);
    expect(await site.image(SIZE, requestHeaders)).toMatchObject({ reason, text: "old" });
  });

  test("if the origin refuses anonymous requests, and that refusal is not cached", async () => {
    const site = await siteWith({ pageAt: (_, { headers }) => (headers.has("referer") ? {} : { status: 404 }) });
    expect(await site.image(SIZE, { referer: SITE })).toMatchObject({ status: 200, reason: "status" });
  });

  test("for a captcha, but not for a picture that the origin confirms", async () => {
    let serial = 0;
    const pageAt = (path: string) => ({ cacheControl: "max-age=0", body: path === "/a.jpg" ? "old" : `${++serial}` });
    const site = await siteWith({ pageAt });
    expect((await site.image("/captcha.jpg")).reason).toBe("private");
    for (const text of ["old", OLD, OLD]) expect((await site.image(SIZE)).text).toBe(text);
    expect(site.service.calls).toBe(1);
  });

  test("for a minute after the service has refused, which spends nothing of the day", async () => {
    const pageAt = () => ({ cacheControl: "public, max-age=9999, immutable" });
    const site = await siteWith({ route: { images: { perDay: 1 }, ttl: { edgeSeconds: 900 } }, pageAt });
    site.service.refuses = true;
    const standIn = { text: "old", reason: "failed", headers: { "cache-control": "public, max-age=60" } };
    for (let turn = 0; turn < 3; turn++) expect(await site.image(SIZE)).toMatchObject(standIn);
    site.service.refuses = false;
    await site.pass(61_000);
    expect((await site.image(SIZE, { "if-modified-since": "Fri, 01 Jan 2100 00:00:00 GMT" })).text).toBe(OLD);
    expect(site.service.calls).toBe(2);
  });

  test("while a result is late, and that result is stored", async () => {
    const site = await siteWith();
    site.service.takes = 40_000;
    const crowd = await site.until(Promise.all([1, 2, 3].map(() => site.load(SIZE))));
    expect(crowd.map(({ text, reason, took }) => [text, reason, took < 17_000])).toEqual(
      Array(3).fill(["old", "slow", true]),
    );
    expect((await site.image(SIZE)).took).toBeLessThan(1_000);
    await site.pass(30_000);
    expect([(await site.image(SIZE)).text, site.service.calls]).toEqual([OLD, 1]);
  });

  test("for a larger result, which is paid for once", async () => {
    const site = await siteWith({ bytes: 5 });
    await site.image(SIZE);
    await site.pass(120_000);
    expect(await site.image(SIZE)).toMatchObject({ text: "old", reason: "not-smaller" });
    expect(site.service.calls).toBe(1);
  });

  test("beyond the day's limit, also after a restart", async () => {
    const site = await siteWith({ route: { images: { perDay: 2 } }, pageAt: (_, { url }) => ({ body: url }) });
    await site.until(Promise.all([1, 2, 3, 4].map((at) => site.load(`${SIZE}&x=${at}`))));
    await site.pass(600_000);
    expect([(await site.image(SIZE)).reason, site.service.calls]).toEqual(["per-day", 2]);
  });

  test("if no shard responds, and the origin then gets the visitor's own request", async () => {
    const site = await siteWith({ pageAt: (_, { headers }) => ({ body: headers.get("cookie") ?? "guest" }) });
    site.platform.fault = "refused";
    expect(await site.image(SIZE, { cookie: "id=ann" })).toMatchObject({ text: "id=ann", reason: "unavailable" });
  });
});

describe("visitors get the same pictures with and without images", () => {
  let serial = 0;
  const cookieOf = ({ headers }) => headers.get("cookie") ?? "nobody";
  const captcha = (cacheControl, headers) => (request) => ({
    cacheControl,
    headers,
    body: `${cookieOf(request)} ${++serial}`,
  });
  const own = (visitor) => new RegExp(`^id=${visitor} `);
  /** How the origin responds, and what each visitor must get. */
  const PICTURES = {
    "a captcha with a tag": [captcha("max-age=0"), own],
    "a captcha without one": [captcha("max-age=0", { etag: undefined }), own],
    "a captcha of PHP": [captcha("no-cache, must-revalidate", { etag: undefined }), own],
    "a member's own file": [captcha("private, max-age=600"), own],
    "a members' file with a placeholder": [
      ({ headers }) => (headers.has("cookie") ? { cacheControl: "private", body: "photo" } : { body: "log in" }),
      () => /photo/,
    ],
    "a file with a placeholder for hotlinks": [
      ({ headers }) => ({ body: headers.has("referer") ? "photo" : "no hotlinking" }),
      () => /photo/,
    ],
    "a file that refuses hotlinks": [
      ({ headers }) => (headers.has("referer") ? { body: "photo" } : { status: 403 }),
      () => /photo/,
    ],
    "a public file": [() => ({ body: "photo" }), () => /photo/],
  };
  const PAUSES = { "at once": 10, "in turn": 5_000 };

  async function play(images, respond, pause, cookie) {
    const site = await siteWith({ route: { images }, pageAt: (_, request) => respond(request) });
    // A site in use has spent its early fills.
    for (const from of DATA_CENTRES)
      for (let file = 0; file < 6; file++) await site.image(`/${from}/${file}.gif`, {}, { from });
    const views = [];
    for (let visitor = 0; visitor < 12; visitor++, await site.pass(pause))
      views.push(site.load(SIZE, { cookie: cookie(visitor), referer: SITE }, { from: DATA_CENTRES[visitor % 3] }));
    return (await site.until(Promise.all(views))).map(({ text }) => text.replace("640 image/webp ", ""));
  }

  describe.each(Object.entries(PAUSES))("%s, in three regions", (_, pause) => {
    test.each(Object.keys(PICTURES))("%s", async (name) => {
      const [respond, right] = PICTURES[name];
      const isOwn = right === own;
      const cookie = (visitor) => (isOwn || name.includes("member") ? `id=${visitor}` : "");
      for (const images of [undefined, {}]) {
        const texts = await play(images, respond, pause, cookie);
        expect(
          texts.filter((text, visitor) => !right(visitor).test(text)),
          `images: ${images}`,
        ).toEqual([]);
      }
    });
  });
});

describe("during a rollback to a deployment without images", () => {
  test.each([
    [["enam"], { text: OLD }],
    [["weur", "enam"], { text: "old", reason: "unavailable", headers: { "cache-control": "max-age=60" } }],
  ])("that has reached %j, no original is taken for a size", async (without, expected) => {
    const site = await siteWith({ without });
    for (let turn = 0; turn < 3; turn++) expect(await site.image(SIZE)).toMatchObject(expected);
  });

  test("no stored size is taken for an original", async () => {
    const site = await siteWith();
    for (const path of [SIZE, SIZE, "/a.jpg", "/a.jpg"]) await site.image(path);
    site.without = ["AMS"];
    for (const path of [SIZE, "/a.jpg"]) expect((await site.image(path, {}, { isolate: 1 })).text).toBe("old");
  });
});
