// Requests from nodes of another release, whose configuration has other routes.

import { expect, test } from "vitest";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { underOwnRoute } from "../../../../edge/shard/request/own-route.ts";
import { validConfig } from "../../request/arrival.ts";
import { contextWith } from "../../tier/messages.ts";

const shop = { origin: "shop" };
const config = validConfig({
  origins: { shop: { url: "https://shop.example.com" } },
  regions: { weur: {} },
  routes: [
    { ...shop, name: "account", match: { hosts: ["site.test"], paths: ["/account/*"] }, mode: "bypass" },
    { ...shop, name: "pages", match: { hosts: ["site.test"] } },
  ],
});

const routeOf = (route: string, url: string, origin = "shop"): string | undefined =>
  underOwnRoute(config, {
    method: "GET",
    headers: new HeadersList(),
    context: contextWith({ url, route, origin, requestId: "" }),
  })?.context.route;

test.each([
  ["a route of both releases applies", "pages", "http://site.test/account/1", "pages"],
  [
    "a route that only the sender has is replaced by the one that matches the URL",
    "new",
    "http://site.test/a",
    "pages",
  ],
  ["also in another spelling of a protected path", "new", "http://site.test/x/..%2Faccount/1", "account"],
  ["a URL without a route cannot be handled", "new", "http://new.test/a", undefined],
])("%s", (_, route, url, expected) => {
  expect(routeOf(route, url)).toBe(expected);
});

test.each(["new", "pages"])("a request for the route %s is declined if its edge means another origin", (route) => {
  expect(["shop", "blog"].map((origin) => routeOf(route, "http://site.test/a", origin))).toEqual(["pages", undefined]);
});
