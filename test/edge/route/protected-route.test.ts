// No spelling of a protected path bypasses its route, and sites without protected routes are not affected.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type Route, routeSchema } from "../../../config/schema/schema.ts";
import { readingsOf } from "../../../edge/route/folded-path.ts";
import { matchRoute } from "../../../edge/route/match-route.ts";
import { chooseRoute, guardsBySlash } from "../../../edge/route/protected-route.ts";
import { normalUrl } from "../request/arrival.ts";

const route = (name: string, paths: readonly string[] | undefined, rules: object = {}): Route =>
  routeSchema.parse({ name, origin: "shop", match: paths === undefined ? {} : { paths }, ...rules });

const pathOf = (path: string): string => new URL(normalUrl(`https://h.example${path}`)).pathname;
const choose = (routes: readonly Route[], path: string, paths: "strict" | "as-written" = "strict"): string => {
  const choice = chooseRoute(routes, { host: "h.example", path: pathOf(path), method: "GET" }, paths);
  return choice.kind === "route" ? choice.route.name : choice.kind;
};

const PROTECTIONS: readonly [string, object][] = [
  ["signed", { actions: { signed: { keys: { k: "URL_KEY" } } } }],
  ["access", { actions: { access: { deny: { countries: ["KP"] } } } }],
  ["rateLimit", { actions: { rateLimit: { requests: 1, perSeconds: 1 } } }],
  ["bypass", { mode: "bypass" }],
  ["residency", { residency: ["weur"] }],
];
const SPELLINGS = [
  "//vip/a",
  "/vip//a",
  "/vip%2Fa",
  "/vip%2fa",
  "/vip%5Ca",
  "/vip\\a",
  "/x/..%2fvip/a",
  "/x/..%5cvip/a",
  "/x%2f..%2fvip/a",
  "/VIP/a",
  "/Vip/a",
  "/.;/vip/a",
  "/x/..;/vip/a",
  "/x/..;a=b/vip/a",
  "/vip;a=b/a",
  "/%2576ip/a",
  "/x/%252e%252e%252fvip/a",
  "/x/%25252e%25252e%25252fvip/a",
  "/x/..%c0%afvip/a",
  "/x/..%e0%80%afvip/a",
  "/%c1%b6ip/a",
  "/%u0076ip/a",
  "/x/..%u2215..%2f..%2fvip/a",
  "/vip./a",
  "/vip%20/a",
  "/x%2f%2f../vip/a",
  "/%EF%BD%96ip/a",
  "/vip%2Fa%252F..%252F..%252Fopen",
  "/vip%00/a",
  "/vip%09/a",
  "/v%0Aip/a",
  "/vip%7F/a",
  "/%20vip/a",
  "/x/..%2Fvip%2Fa%3F%2F..%2F..%2F..%2Fc",
  "/v%C4%B1p/a",
  "/v%C4%B0p/a",
];

describe.each(PROTECTIONS)("a route with %s", (_, rules) => {
  const routes = [route("vip", ["/vip/*"], rules), route("rest", undefined)];
  test.each(SPELLINGS)("is selected for %s", (path) => {
    expect(choose(routes, path, "as-written")).toBe(path === "/vip//a" ? "vip" : "rest");
    expect(choose(routes, path)).toBe("vip");
  });
});

test.each([
  "/a",
  "//a",
  "/a%2Fb",
  "/api/v4/projects/group%2Fproject",
  "/a;v=1/b",
  "/vi/p",
  "/Products/VIP.html",
  "/x/vip/a",
  "/vipers/a",
  "/a%25vip",
  "/files/vip%2Fa",
  "/100%",
  "/what%3F",
  "/c%23/a",
  "/a%20b/vip",
])("%s is served by its own route", (path) => {
  for (const [, rules] of PROTECTIONS) {
    const routes = [route("vip", ["/vip/*"], rules), route("rest", undefined)];
    expect(choose(routes, path)).toBe("rest");
  }
});

test("a path that is not stored is not stored under another spelling either", () => {
  const routes = [route("files", ["/static/*", "*.css"]), route("pages", undefined, { mode: "bypass" })];
  for (const path of ["/static/..%2Faccount", "/account;a.css", "/static/%252e%252e/account"]) {
    expect([path, choose(routes, path)]).toEqual([path, "pages"]);
  }
  for (const path of ["/static/a%2Fb.js", "/static//a.js", "/static/a;v=1", "/static/A.js"]) {
    expect([path, choose(routes, path)]).toEqual([path, "files"]);
  }
});

test("a path claimed by two protected routes is refused, and one claimed twice by the same route is not", () => {
  const [, signed] = PROTECTIONS[0] as [string, object];
  const routes = [route("vip", ["/vip/*"], signed), route("rest", undefined, { mode: "bypass" })];
  expect(choose(routes, "/vip/a")).toBe("vip");
  expect(choose(routes, "/a//b")).toBe("rest");
  expect(choose(routes, "//vip/a")).toBe("ambiguous");
  expect(choose(routes, "/vip/..%2Fa")).toBe("ambiguous");
});

test("a route before the protected one keeps the paths that it matches", () => {
  const routes = [route("pictures", ["*.jpg"]), route("vip", ["/vip/*"], { mode: "bypass" }), route("rest", undefined)];
  expect(choose(routes, "/vip/a.jpg")).toBe("pictures");
  expect(choose(routes, "//vip/a.jpg")).toBe("pictures");
  expect(choose(routes, "//vip/a.png")).toBe("vip");
});

test("patterns are normalized like paths", () => {
  for (const pattern of ["/Vip/*", "/caf%C3%A9/*", "/café/*", "/a b/*", "/it's/*"]) {
    const routes = [route("vip", [pattern], { mode: "bypass" }), route("rest", undefined)];
    const plain = pathOf(`${pattern.slice(0, -1).replaceAll(" ", "%20")}x`);
    expect(choose(routes, plain)).toBe("vip");
    expect(choose(routes, plain.toLowerCase())).toBe("vip");
    expect(choose(routes, `/${plain}`)).toBe("vip");
    expect(choose(routes, `/x/..%2F${plain.slice(1)}`)).toBe("vip");
  }
});

test("a path without a route stays without one", () => {
  expect(choose([route("vip", ["/vip/*"], { mode: "bypass" })], "//vip/a")).toBe("none");
});

test("the protected route applies for every escaping and folding of its path", async () => {
  const routes = [route("vip", ["/vip/*"], { mode: "bypass" }), route("rest", undefined)];
  const hex = (character: string) => `%${character.charCodeAt(0).toString(16)}`;
  const spelling = fc.tuple(
    fc.constantFrom("/", "//", "/x/..%2f", "/x/..;/", "/x%2f..%2f", "/x/..%5c", "/.;/", "/x/%252e%252e/"),
    fc.tuple(
      ...["v", "i", "p"].map((letter) =>
        fc.constantFrom(letter, hex(letter), `%25${hex(letter).slice(1)}`, letter.toUpperCase()),
      ),
    ),
    fc.constantFrom("/", "//", "%2f", "%5C", "%252f", ";x/", "/./", "%2f/"),
  );
  await fc.assert(
    fc.property(spelling, ([before, letters, after]) => {
      expect(choose(routes, `${before}${letters.join("")}${after}a`)).toBe("vip");
    }),
    { numRuns: 2000 },
  );
});

test("the number of readings is limited for any path", async () => {
  const piece = fc.constantFrom("/", "%2f", "%252f", "..", ";a", "\\", "%5c", "a", "%c0%af", "%u002f", ".", "%");
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 60 }), (pieces) => {
      const path = pathOf(`/${pieces.join("")}`);
      const readings = readingsOf(path);
      expect(readings.has(path)).toBe(true);
      expect(readings.size).toBeLessThanOrEqual(1 + 4 * 12);
    }),
  );
});

describe("a final slash", () => {
  const guard = (path: string, more: object = {}): Route =>
    route("guard", [path], { actions: { access: { allow: { countries: ["DE"] } } }, ...more });
  const isGuarded = (path: string, ...first: Route[]): boolean => {
    const routes = [...first, route("rest", undefined, { mode: "bypass" })];
    const subject = { host: "h.example", path: pathOf(path), method: "GET" };
    return guardsBySlash(routes, matchRoute(routes, subject) as Route, subject)?.[0]?.name === "guard";
  };

  test.each([
    ["/login", ["/login/", "/LOGIN/", "//login//", "/login%2F", "/login/;a"], ["/login/a", "/logins", "/login.js"]],
    ["/Café/", ["/café", "/Caf%C3%A9"], ["/"]],
    ["/admin/*", ["/admin", "/Admin;a"], ["/admins", "/"]],
    ["*.pdf", ["/a.pdf/"], ["/a/"]],
  ])("does not avoid the guard of %s", (pattern, covered, open) => {
    expect([...covered, ...open].filter((path) => isGuarded(path, guard(pattern)))).toEqual(covered);
  });

  test.each([
    ["has a route of its own", "/a", [guard("/a/*"), route("page", ["/a"])]],
    ["is an exception to the guard", "/a/b/", [route("open", ["/a/b/*"]), guard("/a/*")]],
    ["is open in its other spelling", "/a", [route("open", ["/a/"]), guard("/a/*")]],
    ["is beside another origin's folder", "/a", [guard("/a/*", { origin: "bucket" })]],
    ["is guarded for another method", "/a/", [guard("/a", { match: { paths: ["/a"], methods: ["POST"] } })]],
  ])("leaves a page open that %s", (_, path, routes) => expect(isGuarded(path, ...routes)).toBe(false));

  test.each([
    ["a route for both spellings", route("editors", ["/a", "/a/*"])],
    ["a canary's route", route("canary", undefined, { origin: "canary" })],
  ])("opens no page through %s", (_, later) => expect(isGuarded("/a", guard("/a/*"), later)).toBe(true));
});
