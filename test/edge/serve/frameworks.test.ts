// Sites of web frameworks on a route with their preset: each client gets the site's own response, whoever requested the
// URL before, and everything that can be stored is stored.

import { describe, expect, test } from "vitest";
import { FRAMEWORK_NAMES, FRAMEWORKS } from "../../../config/schema/frameworks.ts";
import { validate } from "../../../config/schema/validate.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { SITES, type Site, type Visit } from "../../fixtures/framework-sites.ts";
import { type Got, TwoTiers } from "../../fixtures/two-tiers.ts";

const bySite = ({ respond }: Site, { path, headers }: Visit): string | undefined =>
  respond({ method: "GET", path, headers: HeadersList.from(Object.entries(headers)) }).body;

/** All ordered pairs of visits, then each visit once more. Returns the responses that differ from the site's own. */
async function everyPair(site: Site, route: object): Promise<{ got: Got; wanted: string | undefined }[]> {
  const all: { got: Got; wanted: string | undefined }[] = [];
  for (const one of site.visits) {
    for (const other of site.visits) {
      const world = new TwoTiers(route, site.respond);
      for (const each of [one, other, one, other]) {
        all.push({ got: await world.get(each.path, each.headers), wanted: bySite(site, each) });
      }
    }
  }
  return all;
}

describe.each(FRAMEWORK_NAMES)("a %s site", (framework) => {
  const site = SITES[framework];

  test("with its preset gives each client what the site itself would send, without a warning", async () => {
    for (const { got, wanted } of await everyPair(site, { framework })) {
      expect(got.text).toBe(wanted);
      expect(got.cache).not.toContain("vary-withheld");
    }
  });

  test("with its preset is served from the cache wherever that is correct", async () => {
    for (const { path, headers } of site.visits) {
      const world = new TwoTiers({ framework }, site.respond);
      await world.get(path, headers);
      const { cache } = await world.get(path, headers);
      const passes = FRAMEWORKS[framework].bypassCookies.some((name) =>
        headers.cookie?.includes(name.replace("*", "")),
      );
      expect(cache).toContain(passes ? "detail=bypass-cookie" : "meridian-shard;hit");
    }
  });
});

test.each(["next", "inertia", "htmx"] as const)(
  "a %s site behind the default configuration is right, or the client is told",
  async (framework) => {
    const site = { ...SITES[framework], visits: SITES[framework].visits.filter(({ headers }) => !headers.cookie) };
    for (const { got, wanted } of await everyPair(site, {})) {
      const isTold = got.cache.includes("vary-withheld");
      expect(got.text === wanted || isTold).toBe(true);
    }
  },
);

describe("a preset", () => {
  const routeOf = (settings: object) => {
    const base = { origins: { shop: { url: "https://shop.example" } }, regions: { weur: {} } };
    const result = validate({ ...base, routes: [{ name: "pages", origin: "shop", ...settings }] });
    return result.kind === "valid" ? result.config.routes[0] : result.errors;
  };

  test("adds to the route's own settings, without duplicates", () => {
    expect(
      routeOf({ framework: "next", variantHeaders: ["rsc", "X-Brand"], bypassCookies: ["preview"] }),
    ).toMatchObject({
      variantHeaders: ["rsc", "X-Brand", ...FRAMEWORKS.next.variantHeaders.filter((name) => name !== "RSC")],
      bypassCookies: ["preview", ...FRAMEWORKS.next.bypassCookies],
    });
    expect(routeOf({})).toMatchObject({ variantHeaders: [], bypassCookies: [] });
  });

  test("is unchanged by the configuration's round trip through JSON", () => {
    const once = routeOf({ framework: "wordpress", bypassCookies: ["preview"] });
    expect(routeOf(JSON.parse(JSON.stringify(once)))).toEqual(once);
  });

  test.each([
    [{ framework: "nextjs" }, "routes[0].framework"],
    [{ bypassCookies: ["a b"] }, "routes[0].bypassCookies[0]"],
    [{ bypassCookies: ["a*b"] }, "routes[0].bypassCookies[0]"],
    [{ bypassCookies: ["lang*"], key: { cookies: ["language"] } }, "routes[0].bypassCookies[0]"],
    [
      { framework: "next", variantHeaders: Array.from({ length: 12 }, (_, index) => `X-${index}`) },
      "routes[0].variantHeaders",
    ],
  ])("cannot be this, and the error says where: %j", (settings, path) => {
    expect(routeOf(settings)).toEqual([expect.objectContaining({ path })]);
  });
});
