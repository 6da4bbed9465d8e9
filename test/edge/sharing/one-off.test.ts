// Responses without a TTL: a captcha is each visitor's own, and a crowd at an unchanged file collapses if
// the owner allows that.

import { describe, expect, test } from "vitest";
import { subresourceHeaders, withCookie } from "../../fixtures/browser-headers.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const GUEST = subresourceHeaders("image", 1);
const VISITORS = { guests: () => GUEST, members: (n) => withCookie(GUEST, `PHPSESSID=m${n}`) };
const IMAGE = { "content-type": "image/png", "cache-control": "public, max-age=0, must-revalidate" };
const ASSETS = { ttl: { assetSeconds: 300 } };
const ROUTES = [{}, ASSETS, { forward: "all" }, { forward: "all", ...ASSETS }];

/** A site whose response has the version that `versionOf` gives for each request's number. */
function siteWith(route, versionOf, headersOf = (version) => ({ ...IMAGE, etag: `"${version}"` })) {
  const world = new TwoTiers(route, (request) => {
    const body = `${versionOf(world.seen.length, request)}`;
    const headers = headersOf(body);
    return headers.etag && request.headers.get("if-none-match") === headers.etag
      ? { status: 304, headers }
      : { headers, body };
  });
  return world;
}

async function crowd(world, visitor = VISITORS.guests) {
  const visits = Array.from({ length: 12 }, (_, n) => world.get("/code.png", visitor(n)));
  return (await Promise.all(visits)).map(({ text }) => text);
}

describe.each(ROUTES)("on a route with %j", (route) => {
  const shares = "ttl" in route;

  describe.each(Object.entries(VISITORS))("%s", (_, visitor) => {
    test.each([
      ["a strong tag", undefined],
      ["no validator", () => ({ "content-type": "image/png", "cache-control": "max-age=0" })],
      ["only a weak tag", (version) => ({ "content-type": "application/json", etag: `W/"${version}"` })],
    ])("each get their own response with %s", async (_, headersOf) => {
      const world = siteWith(route, (number) => number, headersOf);
      const texts = [...(await crowd(world, visitor)), ...(await crowd(world, visitor))];
      expect(new Set(texts.map(Number)).size).toBe(24);
    });

    test(`${shares ? "share" : "each send"} the requests for a file, also after its edit`, async () => {
      let version = "old";
      const world = siteWith(route, () => version);
      expect(await crowd(world, visitor)).toEqual(Array(12).fill("old"));
      version = "new";
      await world.pass(301_000);
      expect(await crowd(world, visitor)).toEqual(Array(12).fill("new"));
      expect(world.seen).toHaveLength(shares ? 4 : 24);
    });
  });

  test("a file that turns into a captcha is not shared, until it is a file with a TTL again", async () => {
    let isFile = true;
    const world = siteWith(route, (number) => (isFile ? "file" : number));
    await crowd(world);
    isFile = false;
    await world.pass(301_000);
    expect(new Set(await crowd(world)).size).toBe(12);
    isFile = true;
    for (let visit = 0; visit < 3; visit += 1) await world.get("/code.png", GUEST);
    world.seen.length = 0;
    expect(await crowd(world)).toEqual(Array(12).fill("file"));
    expect(world.seen.length).toBeLessThanOrEqual(shares ? 1 : 12);
  });
});

test("a member's captcha is made with that member's session", async () => {
  const world = siteWith({}, (number, { headers }) => `${headers.get("cookie")}#${number}`);
  const sessions = (await crowd(world, VISITORS.members)).map((text) => /=m(\d+)/.exec(text)?.[1]);
  expect(sessions).toEqual(Array.from({ length: 12 }, (_, n) => `${n}`));
});

test("under pageSeconds, a crowd shares an unchanged script without a validator", async () => {
  const world = siteWith(
    { ttl: { pageSeconds: 300 } },
    () => "file",
    () => ({ "content-type": "text/javascript", "cache-control": "max-age=0" }),
  );
  expect(await crowd(world)).toEqual(Array(12).fill("file"));
  expect(world.seen).toHaveLength(2);
});
