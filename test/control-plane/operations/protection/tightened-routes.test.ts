// Which changes of routes need a deployment: a table of settings, and the edge's own router to decide what matches.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Route, routeSchema } from "../../../../config/schema/schema.ts";
import { routePairs } from "../../../../control-plane/operations/protection/route-pairs.ts";
import { tightenedRoutes } from "../../../../control-plane/operations/protection/tightened-routes.ts";
import { checkSettings } from "../../../../control-plane/operations/written-settings.ts";
import { matchRoute } from "../../../../edge/route/match-route.ts";

const origins = {
  site: { url: "https://a.example" },
  renamed: { url: "https://a.example/" },
  other: { url: "https://b.example" },
};

function configOf(routes: readonly object[]) {
  const result = checkSettings({ origins, routes: routes.map((route) => ({ name: "all", origin: "site", ...route })) });
  if (result.kind === "invalid") throw new Error(JSON.stringify(result.errors));
  return result.config;
}

const found = (deployed: readonly object[], version: readonly object[]): string[] =>
  tightenedRoutes(configOf(version), configOf(deployed)).map(({ name, settings }) => `${name} ${settings}`);

const SERVERS = {
  europe: { url: "https://eu.example", place: "weur" },
  moved: { url: "https://eu2.example", place: "weur" },
};

/** The settings that are reported if the origin `site` changes from `deployed` to `version`. */
function foundForServers(deployed: object, version: object): string[] {
  const [after, before] = [version, deployed].map((site) => {
    const all = { ...SERVERS, site: { ...origins.site, place: "enam", ...site } };
    const result = checkSettings({ origins: all, routes: [{ name: "all", origin: "site" }] });
    if (result.kind === "invalid") throw new Error(JSON.stringify(result.errors));
    return result.config;
  });
  return after && before ? tightenedRoutes(after, before).flatMap(({ settings }) => settings) : [];
}

test.each([
  ["replicas", { replicas: ["europe"] }, {}],
  ["backups", { backups: ["europe"] }, {}],
  ["balance", { balance: { site: 1, europe: 1 } }, {}],
  ["balance", { balance: { site: 1, europe: 1 } }, { balance: { site: 1, europe: 0 } }],
  ["shadow", { shadow: { origin: "europe", percent: 5 } }, {}],
])("a server that leaves %s needs a deployment, and one that joins does not (%#)", (list, more, fewer) => {
  expect(foundForServers(more, fewer)).toEqual([list]);
  expect(foundForServers(fewer, more)).toEqual([]);
});

test.each([
  ["a replica at another address", { replicas: ["europe"] }, { replicas: ["moved"] }, ["replicas"]],
  ["a weight of 0 for the origin itself", {}, { balance: { site: 0, europe: 1 } }, ["balance"]],
  ["other weights", { balance: { site: 1, europe: 1 } }, { balance: { site: 9, europe: 1 } }, []],
  ["a replica that becomes a backup", { replicas: ["europe"] }, { backups: ["europe"] }, []],
])("servers are compared by their addresses: %s", (_, deployed, version, settings) => {
  expect(foundForServers(deployed, version)).toEqual(settings);
});

const JWT = { issuer: "https://id.example", audience: "shop", keys: "https://id.example/keys" };
const RATE = { requests: 10, perSeconds: 10 };
const away = (from: string, to = "/") => ({ paths: [{ from, to }] });

test.each([
  ["access", undefined, { deny: { countries: ["DE"] } }],
  ["access", undefined, { allow: { countries: ["DE"] } }],
  ["access", { allow: { countries: ["DE", "FR"] } }, { allow: { countries: ["DE"] } }],
  ["access", { allow: { addresses: ["10.0.0.0/8"] } }, { allow: { addresses: ["10.0.0.0/9"] } }],
  ["access", { deny: { addresses: ["2001:db8::1"] } }, { deny: { addresses: ["2001:db8::/32"] } }],
  ["password", undefined, { secret: "TEAM" }],
  ["jwt", undefined, JWT],
  ["jwt", JWT, { ...JWT, claims: { role: ["a"] } }],
  ["jwt", { ...JWT, claims: { role: ["a", "b"] } }, { ...JWT, claims: { role: ["a"] } }],
  ["signed", undefined, { keys: { a: "KEY_A" } }],
  ["signed", { keys: { a: "KEY_A", b: "KEY_B" } }, { keys: { b: "KEY_B" } }],
  ["rateLimit", undefined, RATE],
  ["rateLimit", RATE, { requests: 5, perSeconds: 5 }],
  ["rateLimit", RATE, { ...RATE, perSeconds: 11 }],
  ["rateLimit", RATE, { ...RATE, binding: "RATE" }],
  ["waitingRoom", undefined, { visitorsPerMinute: 9 }],
  ["waitingRoom", { visitorsPerMinute: 10 }, { visitorsPerMinute: 9 }],
  ["redirect", undefined, { https: true }],
  ["redirect", undefined, { hosts: { from: ["a.example"], to: "b.example" } }],
  ["redirect", undefined, away("/secret")],
  ["redirect", away("/secret/"), away("/secret/*")],
  ["redirect", away("/a/*", "/a/b/*"), away("/a/*", "/c/*")],
  ["cors", { origins: "any" }, { origins: ["https://app.example"] }],
  ["request", undefined, { remove: ["X-User"] }],
  ["response", undefined, { set: { "X-Frame-Options": "DENY" } }],
])("%s from %j to %j needs a deployment, and the way back does not", (action, loose, strict) => {
  const [before, after] = [[{ actions: { [action]: loose } }], [{ actions: { [action]: strict } }]];
  expect([found(before, after), found(after, before), found(after, after)]).toEqual([[`all ${action}`], [], []]);
});

const at = (name: string, ...paths: string[]) => ({ name, match: { paths } });
const CLOSED = { actions: { access: { allow: { countries: ["DE"] } } } };
const SIGNED = { actions: { signed: { keys: { a: "KEY_A" } } } };
const ADMIN = { ...at("admin", "/admin/*"), ...CLOSED };
const IMAGES = at("images", "*.jpg");
const from = (...countries: string[]) => ({ name: "some", match: { when: { countries } } });

test.each([
  ["new residency", [{}], [{ residency: ["weur"] }], "all residency"],
  ["narrower residency", [{ residency: ["weur", "eeur"] }], [{ residency: ["weur"] }], "all residency"],
  ["refusing when cut off", [{}], [{ whenCutOff: "refuse" }], "all whenCutOff"],
  ["forbidding WebSockets", [{}], [{ websocket: false }], "all websocket"],
  ["a protected route ahead of an open one", [{}], [ADMIN, {}], "admin access"],
  ["moving a protected route ahead", [IMAGES, ADMIN], [ADMIN, IMAGES], "admin access"],
  ["moving it ahead of another spelling", [at("a", "/Admin/*"), ADMIN], [ADMIN, at("a", "/Admin/*")], "admin access"],
  ["removing an exception", [at("login", "/admin/login"), ADMIN], [ADMIN], "admin access"],
  ["narrowing an exception's condition", [from("DE", "FR"), CLOSED], [from("DE"), CLOSED], "all access"],
  ["removing a route", [ADMIN, IMAGES], [ADMIN], "images match"],
  ["narrowing the hosts", [{}], [{ match: { hosts: ["*.a.example"] } }], "all match"],
  ["narrowing the methods", [{}], [{ match: { methods: ["GET"] } }], "all match"],
])("%s needs a deployment, and the way back does not", (_, before, after, expected) => {
  expect([found(before, after), found(after, before)]).toEqual([[expected], []]);
});

test.each([
  ["origin", {}, { origin: "other" }],
  ["rewrite", {}, { actions: { rewrite: [{ from: "/secret/*", to: "/404" }] } }],
  ["jwt", { actions: { jwt: JWT } }, { actions: { jwt: { ...JWT, audience: "other" } } }],
  ["cors", {}, { actions: { cors: { origins: ["https://app.example"] } } }],
  ["request", {}, { actions: { request: { set: { "X-Role": "guest" } } } }],
])("a change of %s with an unknown effect needs a deployment both ways", (setting, one, other) => {
  expect([found([one], [other]), found([other], [one])]).toEqual([[`all ${setting}`], [`all ${setting}`]]);
});

test("signatures that no longer allow uploads need a deployment", () => {
  expect(found([{ ...SIGNED, match: { methods: ["GET", "PUT"] } }], [SIGNED])).toEqual(["all signed"]);
});

const MOVED = { actions: { redirect: away("/old/*") } };

test.each([
  ["a change of lifetimes and keys", [CLOSED], [{ ...CLOSED, ttl: { edgeSeconds: 5 }, key: { query: "none" } }]],
  ["a lifetime for browsers", [{}], [{ actions: { response: { set: { "Cache-Control": "max-age=5" } } } }]],
  ["bypassing the cache", [{}], [{ mode: "bypass" }]],
  ["renaming", [CLOSED], [{ ...CLOSED, name: "rest", origin: "renamed" }]],
  ["an open route behind a protected one", [ADMIN, {}], [ADMIN, IMAGES, {}]],
  ["the same behind a condition", [{ ...from("FR"), ...CLOSED }, {}], [{ ...from("FR"), ...CLOSED }, IMAGES, {}]],
  ["reordering unrelated routes", [ADMIN, at("a", "/a/*")], [at("a", "/a/*"), ADMIN]],
  ["a route beside redirects", [MOVED], [at("a", "/a/*"), MOVED]],
  ["another target of a redirect", [MOVED], [{ actions: { redirect: away("/old/*", "/new/*") } }]],
])("%s needs no deployment either way", (_, one, other) => {
  expect([found(one, other), found(other, one)]).toEqual([[], []]);
});

test("the one closed route among 256 is found", () => {
  const many = Array.from({ length: 254 }, (_, n) => at(`r${n}`, `/p${n}/*`, `*.e${n}`));
  expect(found([...many, {}], [ADMIN, ...many, {}])).toEqual(["admin access"]);
});

test("routes that are too intricate to compare need a deployment, unless their matches are unchanged", () => {
  const many = Array.from({ length: 100 }, (_, n) => ({
    name: `r${n}`,
    match: { paths: [`/p${n}/*`, `*.e${n}`], hosts: [`h${n}.example`] },
  }));
  expect(found(many, [ADMIN, ...many])).toContain("admin access");
  expect(found(many, many)).toEqual([]);
});

test("the pairs include all that the edge's router makes, and without conditions no others (seed 1)", async () => {
  const some = (...values: string[]) => fc.subarray(values, { minLength: 1, maxLength: 2 });
  const match = fc.record(
    {
      paths: some("*", "/*", "/a", "/a*", "/a/*", "/a/b.js", "*.js", "*b.js", "*/a"),
      hosts: some("x.example", "*.example", "*.x.example"),
      methods: some("GET", "HEAD", "POST"),
      when: fc.option(fc.record({ countries: some("DE", "FR") }), { nil: undefined, freq: 2 }),
    },
    { requiredKeys: [] },
  );
  const routes = fc
    .array(match, { minLength: 1, maxLength: 4 })
    .map((all) => all.map((match, n) => routeSchema.parse({ name: `r${n}`, origin: "site", match })));
  const paths = ["/", "/z", "/a", "/az", "/a/", "/a/z"].flatMap((one) =>
    ["", ".js", "b.js", "/a"].map((end) => one + end),
  );
  const requests = paths.flatMap((path) =>
    ["x.example", "y.example", "y.x.example", "z"].flatMap((host) =>
      ["GET", "HEAD", "POST", "PUT"].flatMap((method) =>
        ["DE", "FR", "US"].map((country) => ({
          path,
          host,
          method,
          meets: (when) => when.countries.includes(country),
        })),
      ),
    ),
  );
  const agrees = (version: Route[], compiled: Route[]): void => {
    const pairs = new Set(
      routePairs(version, compiled).map(({ applied, deployed }) => `${applied?.name} ${deployed.name}`),
    );
    const routed = requests.map((one) => `${matchRoute(version, one)?.name} ${matchRoute(compiled, one)?.name}`);
    const real = new Set(routed.filter((pair) => !pair.endsWith("undefined")));
    expect([...real.difference(pairs)]).toEqual([]);
    if ([...version, ...compiled].every(({ match }) => !match.when)) expect(pairs).toEqual(real);
  };
  await fc.assert(fc.property(routes, routes, agrees), { seed: 1, numRuns: 200 });
});
