// A route may have a copy of the site's password. The copy claims no other route's path, and still no spelling of a path
// loses a guard.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { configSchema, type Route } from "../../../config/schema/schema.ts";
import { withSiteActions } from "../../../config/schema/site-actions.ts";
import { readingsOf } from "../../../edge/route/folded-path.ts";
import { matchRoute } from "../../../edge/route/match-route.ts";
import { chooseRoute } from "../../../edge/route/protected-route.ts";
import { passwordsAt } from "../../../edge/route/route-password.ts";

const password = { secret: "SITE" };
const ADDRESSES = { allow: { addresses: ["192.0.2.0/24"] } };

function routesOf(specific: readonly (readonly [string, object])[]): readonly Route[] {
  const routes = specific.map(([path, rules], index) => ({ name: `r${index}`, match: { paths: [path] }, ...rules }));
  const config = configSchema.parse({
    origins: { shop: { url: "https://origin.test" } },
    regions: { weur: {} },
    actions: { password },
    routes: [...routes, { name: "all" }].map((route) => ({ origin: "shop", ...route })),
  });
  return withSiteActions(config).routes;
}

const subjectOf = (path: string) => ({ host: "h.example", path, method: "GET" });

/** What keeps a visitor from a route's pages, or keeps them out of the cache. */
function protectionsOf(route: Route): string[] {
  const { site, route: own } = passwordsAt(route, subjectOf("/"));
  const secret = own ?? site;
  return [
    secret && `password ${secret}`,
    route.actions?.access && "access",
    route.mode === "bypass" && "bypass",
  ].filter(Boolean);
}

test("a picture with a capital ending belongs to its folder's route, beside a copy on *.jpg", () => {
  const routes = routesOf([
    ["*.jpg", { actions: { password } }],
    ["/cart/*", { mode: "bypass" }],
  ]);
  expect(chooseRoute(routes, subjectOf("/cart/IMG.JPG"), "strict")).toMatchObject({ route: { name: "r1" } });
});

const RULES = [
  {},
  { actions: { password } },
  { actions: { password }, mode: "bypass" },
  { actions: { password, access: ADDRESSES } },
  { actions: { password: false } },
  { actions: { password: { secret: "OTHER" } } },
  { mode: "bypass" },
];
const PATTERNS = ["*.jpg", "/a/*", "/b/*", "/a/b/*"];
const PATHS = [
  "/a/x.JPG",
  "/A/x.jpg",
  "/b/..%2Fa/x",
  "/a/..%2Fb/X.JPG",
  "//a/b/x",
  "/a%2Fb/x.JPG",
  "/B/x",
  "/a/..%2Fx.jpg",
];

test("the chosen route has the protections of the route of every reading of the path", async () => {
  const route = fc.tuple(fc.constantFrom(...PATTERNS), fc.constantFrom(...RULES));
  const property = fc.property(fc.array(route, { minLength: 1, maxLength: 4 }), (specific) => {
    const routes = routesOf(specific);
    for (const path of PATHS) {
      const choice = chooseRoute(routes, subjectOf(path), "strict");
      if (choice.kind !== "route") continue;
      const readings = [path, ...readingsOf(path)].flatMap((reading) => [reading, reading.toLowerCase()]);
      const wanted = readings.flatMap((reading) => protectionsOf(matchRoute(routes, subjectOf(reading))));
      expect(protectionsOf(choice.route), path).toEqual(expect.arrayContaining(wanted));
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
