// An image that an application renders for each user, at a URL that looks like a static file's.

import { expect, test } from "vitest";
import { subresourceHeaders, withCookie } from "../../fixtures/browser-headers.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

test.each([{}, { ttl: { fileSeconds: 300 } }])(
  "with only a weak tag is each visitor's own, on a route with %j",
  async (route) => {
    const world = new TwoTiers(route, ({ headers }) => {
      const user = /=(ada|bob)/.exec(headers.get("cookie") ?? "")?.[1] ?? "guest";
      return { headers: { "content-type": "image/svg+xml", etag: `W/"${user}"` }, body: user };
    });
    const guest = subresourceHeaders("image", 1);
    const seen: string[] = [];
    for (const headers of [guest, guest, withCookie(guest, "id=ada"), withCookie(guest, "connect.sid=bob"), guest]) {
      seen.push((await world.get("/me/avatar.svg", headers)).text);
    }
    expect(seen).toEqual(["guest", "guest", "ada", "bob", "guest"]);
  },
);

/** What six guests get for an image whose strong tag changes with each request, and what that costs the origin. */
async function withNewTags(more: Record<string, string>, route: object) {
  const world: TwoTiers = new TwoTiers(route, ({ headers }) => ({
    headers: { "content-type": "image/png", etag: `"${world.seen.length}"`, ...more },
    body: headers.get("user-agent"),
  }));
  const texts: string[] = [];
  for (const agent of "abcdef") texts.push((await world.get("/code.png", { "user-agent": agent })).text);
  return { texts, requests: world.seen.length };
}

test.each<Record<string, string>>([{}, { "cache-control": "no-cache" }, { "cache-control": "max-age=0" }])(
  "each guest gets their own captcha, with a strong tag and %j",
  async (headers) => expect(await withNewTags(headers, {})).toEqual({ texts: [..."abcdef"], requests: 6 }),
);

test.each([
  ["the origin", { "cache-control": "max-age=5" }, {}],
  ["the route", {}, { ttl: { fileSeconds: 5 } }],
])("a webcam's image is shared if %s gives it a TTL", async (_, headers, route) => {
  expect((await withNewTags(headers, route)).requests).toBe(4);
});
