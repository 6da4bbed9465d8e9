// For which cookies `Vary: Cookie` holds, through an edge, a shard and its shield.

import { expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

/** A site whose pages show the cookies that its origin has got. */
function site(route: object = {}, vary = "Cookie") {
  const cdn = new TwoTiers(route, ({ headers }) => ({
    headers: { "content-type": "text/html", "cache-control": "max-age=600", vary },
    body: headers.get("cookie") ?? "guest",
  }));
  const edge = cdn.newEdge();
  const get = async (cookie?: string, path = "/tea") =>
    (await cdn.get(path, { "user-agent": "Firefox", ...(cookie && { cookie }) }, "GET", { edge })).text;
  async function fill() {
    for (const _ of [1, 2, 3]) await get();
  }
  return { cdn, get, fill };
}

test.each(["_ga=B", "AMCV_1=B", "OptanonConsent=B", "AWSALB=B", "__cf_bm=1; _ga=B"])(
  "a visitor with %s gets their own page, and guests keep their hits",
  async (cookie) => {
    const { cdn, get, fill } = site();
    await fill();
    expect([await get(cookie), await get(cookie)]).toEqual([cookie, cookie]);
    const before = cdn.seen.length;
    expect(await get()).toBe("guest");
    expect(cdn.seen).toHaveLength(before);
  },
);

test.each([
  ["__cf_bm=1; cf_clearance=1; CF_AppSession=1", {}, "Cookie"],
  ["meridian-visitor-queue=1", {}, "Cookie"],
  ["_ga=B; _ga_X1=B", { ignoreCookies: ["_ga*"] }, "Cookie"],
  ["_ga=B", {}, "Accept-Encoding"],
])("a visitor with %s gets the cached page on a route with %j under Vary: %s", async (cookie, route, vary) => {
  const { get, fill } = site(route, vary);
  await fill();
  expect(await get(cookie)).toBe("guest");
});

test("visitors with _ga who come first do not delay the guests' hits", async () => {
  const { cdn, get } = site();
  for (const id of [1, 2, 3, 4]) await get(`_ga=${id}`);
  const crowd = await Promise.all([1, 2, 3, 4, 5].map(() => get()));
  expect(crowd).toEqual(Array(5).fill("guest"));
  expect(cdn.values("cookie").filter((cookie) => cookie === "-")).toHaveLength(2);
});

test("visitors with _ga do not make a path's new URLs private for guests", async () => {
  const { cdn, get } = site();
  for (const page of [1, 2, 3, 4]) await get("_ga=B", `/list?page=${page}`);
  await Promise.all([1, 2, 3, 4, 5].map(() => cdn.get("/list?page=9", { "user-agent": "Firefox" })));
  expect(cdn.values("cookie").filter((cookie) => cookie === "-")).toHaveLength(2);
});
