// An image that an application renders for each user, at a URL that looks like a static file's.

import { expect, test } from "vitest";
import { subresourceFields, withCookie } from "../../fixtures/browser-fields.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

test.each([{}, { ttl: { fileSeconds: 300 } }])(
  "with only a weak tag is each visitor's own, on a route with %j",
  async (route) => {
    const world = new TwoTiers(route, ({ fields }) => {
      const user = /=(ada|bob)/.exec(fields.get("cookie") ?? "")?.[1] ?? "guest";
      return { fields: { "content-type": "image/svg+xml", etag: `W/"${user}"` }, body: user };
    });
    const guest = subresourceFields("image", 1);
    const seen: string[] = [];
    for (const fields of [guest, guest, withCookie(guest, "id=ada"), withCookie(guest, "connect.sid=bob"), guest]) {
      seen.push((await world.get("/me/avatar.svg", fields)).text);
    }
    expect(seen).toEqual(["guest", "guest", "ada", "bob", "guest"]);
  },
);
