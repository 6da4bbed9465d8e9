// A fill omits the query parameters outside the key, so a page's visitor who has some is a scout, even with `sameForAll`.
// These tests show where an uncached redirect then leads, and what it costs the origin. They run on virtual time.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { navigationHeaders, subresourceHeaders, withCookie } from "../fixtures/browser-headers.ts";
import { SlowSite } from "./slow-site.node.ts";

const script = await scriptOf();

/** A site whose origin redirects to `targetOf(query)`, and forbids caching. */
const siteOf = (targetOf) =>
  SlowSite.start(script, {
    route: { sameForAll: true, key: { query: "none" } },
    pageAt: (path, { url }) => ({
      cacheControl: "no-store",
      ...(!path.startsWith("/start") && { status: 302, headers: { location: targetOf(new URL(url).search) } }),
    }),
  });

async function locationOf(site, path, from, headers = navigationHeaders()) {
  const response = await site.send(path, { from, headers });
  await response.text();
  return response.headers.get("location");
}

describe.each([
  ["beside the shield", "IAD"],
  ["in another region", "NRT"],
])("%s", (_, from) => {
  test("a redirect within the site keeps the campaign, without a second request to the origin", async () => {
    const site = await siteOf((query) => `/about/${query}`);
    expect(await site.until(locationOf(site, "/about?utm_source=ad", from))).toBe("/about/?utm_source=ad");
    expect(site.requests).toHaveLength(1);
  });

  test("each visitor of a crowd keeps their own campaign", async () => {
    const site = await siteOf((query) => `/about/${query}`);
    const queries = ["?utm_source=ad", "", "?utm_source=mail", "?gclid=1"];
    const locations = await site.until(Promise.all(queries.map((query) => locationOf(site, `/about${query}`, from))));
    expect(locations).toEqual(queries.map((query) => `/about/${query}`));
  });

  test.each([
    ["another site that gets it", (query) => `https://shop.test/${query}`],
    ["another site that does not get it", () => "https://shop.test/"],
    ["a signed URL", () => "/report?signature=1"],
  ])("the origin decides about the campaign in a redirect to %s", async (_, targetOf) => {
    const site = await siteOf(targetOf);
    expect(await site.until(locationOf(site, "/go?utm_source=ad", from))).toBe(targetOf("?utm_source=ad"));
  });

  test.each(["/b.jpg", "https://bucket.test/a.jpg"])("a picture's redirect to %s stays as it is", async (target) => {
    const site = await siteOf(() => target);
    expect(await site.until(locationOf(site, "/a.jpg?v=1", from, subresourceHeaders("image")))).toBe(target);
    expect(site.requests).toHaveLength(1);
  });
});

test("a redirect to a visitor's own request does not get back the parameters that the origin has removed", async () => {
  const site = await siteOf(() => "/about/");
  // A response with `no-store` may be personal, so a visitor with a cookie does not take the fill's.
  const headers = withCookie(navigationHeaders(), "basket=7");
  expect(await site.until(locationOf(site, "/about?gclid=1", "IAD", headers))).toBe("/about/");
});
