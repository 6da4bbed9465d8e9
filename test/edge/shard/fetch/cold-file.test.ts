// The first requests for a static file that is not cached yet. The first visitor's request reaches the origin with all
// its headers and cookies, so its response may be personal and is never stored. If that response is cacheable, a second
// request without the visitor's headers fetches the file for the cache. The code calls these two a scout and a fill.

import { describe, expect, test } from "vitest";
import { COMPARED_FILE_BYTES } from "../../../../edge/shard/fetch/compared-bodies.ts";
import { subresourceHeaders, withCookie } from "../../../fixtures/browser-headers.ts";
import { ShardWorld, statusOf, textOf } from "../../../fixtures/shard-world.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";
import { fetchWith } from "../steps.ts";

const FILE = { "content-type": "image/png", "cache-control": "max-age=60", etag: '"1"' };
const IMAGE = subresourceHeaders("image", 1);

describe("an uncached file with a strong ETag", () => {
  test("costs two origin requests for three concurrent visitors, and is then a hit", async () => {
    const world = new TwoTiers({}, () => ({ headers: FILE, body: "image" }));
    const all = await Promise.all([1, 2, 3].map((number) => world.get("/a.png", subresourceHeaders("image", number))));
    expect(all.map(({ text }) => text)).toEqual(["image", "image", "image"]);
    expect((await world.get("/a.png", IMAGE)).cache).toMatch(/shard;hit/);
    expect(world.seen.map(({ method }) => method)).toEqual(["GET", "GET"]);
  });

  test.each([
    ["a header", IMAGE],
    ["an unknown cookie", withCookie(IMAGE, "h3=1")],
    ["a login", withCookie(IMAGE, "PHPSESSID=1")],
  ])(
    "is stored without what the origin added for a first visitor with %s, despite an equal ETag",
    async (_, firstVisitor) => {
      const world = new TwoTiers({}, ({ headers }) =>
        headers.has("referer")
          ? { headers: { ...FILE, "content-length": "4", "content-disposition": "attachment" }, body: "mine" }
          : { headers: { ...FILE, "content-length": "4" }, body: "ours" },
      );
      expect((await world.get("/a.png", firstVisitor)).text).toBe("mine");
      const { text, cache, response } = await world.get("/a.png", IMAGE);
      expect([text, cache.includes("shard;hit"), response.headers.has("content-disposition")]).toEqual([
        "ours",
        true,
        false,
      ]);
    },
  );
});

test.each([
  ["a browser's request for a file", "/film.mp4", IMAGE],
  ["a request without any header", "/page", {}],
])("the origin gets %s once, with its country, if the response is private", async (_, path, headers) => {
  const world = new TwoTiers({}, () => ({ status: 302, headers: { "cache-control": "no-store", location: "/there" } }));
  await world.get(path, headers, "GET", { country: "JP" });
  expect(world.values("meridian-country")).toEqual(["JP"]);
});

test("a logged-in visitor gets a large file from the cache once the origin's ETag matches, and the fetch is cancelled", async () => {
  const world = new ShardWorld();
  const body = "x".repeat(COMPARED_FILE_BYTES + 1);
  await textOf(await fetchWith(world, "/a.zip", FILE, body));
  const response = world.send("/a.zip", { cookie: "PHPSESSID=1" });
  const pipe = (await world.only()).stream(200, FILE, body.length);
  expect([statusOf(await response), pipe.cancelled]).toEqual([expect.stringContaining(";hit"), true]);
});
