// Compares the check of guards with the edge's router. Routes are drawn from a few paths that overlap in every way that
// the router knows, and are then edited. If the check accepts an edit, each request must meet the same guards as before.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Config, Route } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";
import { validateStored } from "../../../config/schema/validate.ts";
import { guardChanges } from "../../../config/version/deployed-guards.ts";
import { passwordsFor } from "../../../edge/action/password.ts";
import { readingsOf } from "../../../edge/route/folded-path.ts";
import { matchRoute, type RouteSubject } from "../../../edge/route/match-route.ts";
import { chooseRoute, guardsBySlash } from "../../../edge/route/protected-route.ts";

// A longer search: SEED=2 EDITS=20000 npx vitest run random-guard-edits
const SEED = Number(process.env.SEED ?? 1);
const EDITS = Number(process.env.EDITS ?? 800);

const origins = { site: { url: "https://a.example" }, other: { url: "https://b.example" } };
const PATTERNS = [
  "/a/*",
  "/a",
  "/a/",
  "/a*",
  "/A/*",
  "/A",
  "/a/b/*",
  "/a/b",
  "/a%2Fb",
  "/c/*",
  "/c",
  "*.jpg",
  "/a/x.jpg",
];
const STEMS = [
  "/a",
  "/A",
  "/ab",
  "/a/b",
  "/A/b",
  "/a%2Fb",
  "//a",
  "/a/b/x",
  "/a/x.jpg",
  "/c",
  "/c/x.jpg",
  "/c/..%2Fa/x",
];

const REQUESTS: RouteSubject[] = ["/", ...STEMS.flatMap((stem) => [stem, `${stem}/`])].flatMap((path) => [
  { path, host: "one.example", method: "GET" },
  { path, host: "one.example", method: "PUT", meets: () => true },
  { path, host: "two.example", method: "GET", meets: () => true },
  { path, host: "two.example", method: "PUT" },
]);

const rarely = <Value>(...values: Value[]) =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: 4 }, { arbitrary: fc.constantFrom(...values), weight: 1 });

const match = fc.record({
  paths: fc.option(fc.uniqueArray(fc.constantFrom(...PATTERNS), { minLength: 1, maxLength: 2 }), { nil: undefined }),
  hosts: rarely(["one.example"], ["two.example"]),
  methods: rarely(["GET"], ["PUT"]),
  when: rarely({ countries: ["DE"] }),
});
const origin = fc.constantFrom("site", "other");
const rules = fc.constantFrom<object>(
  ...Array(5).fill({}),
  { mode: "bypass" },
  { residency: ["weur"] },
  { actions: { rateLimit: { requests: 10, perSeconds: 10 } } },
  { actions: { access: { deny: { countries: ["AQ"] } } } },
  { actions: { password: { secret: "OWN" } } },
  { actions: { password: { secret: "OWN", hosts: ["one.example"] } } },
  { actions: { password: false } },
  { actions: { signed: { keys: { a: "KEY" } } } },
  { actions: { jwt: { issuer: "https://id.example", keys: "https://id.example/keys", audience: "site" } } },
);
const draft = fc.record({ match, origin, rules });
type Draft = typeof draft extends fc.Arbitrary<infer Value> ? Value : never;

const edits = fc.record({
  actions: fc.constantFrom({}, {}, { password: { secret: "SITE" } }),
  routes: fc.array(draft, { minLength: 1, maxLength: 4 }),
  hasCatchAll: fc.constantFrom(true, true, true, false),
  kind: fc.constantFrom("insert", "remove", "move", "match", "origin", "rules"),
  at: fc.nat(),
  other: draft,
});
type Edit = typeof edits extends fc.Arbitrary<infer Value> ? Value : never;

function edited(routes: readonly Draft[], { kind, at, other }: Edit): Draft[] {
  const index = at % routes.length;
  const [head, route, tail] = [routes.slice(0, index), routes[index] as Draft, routes.slice(index + 1)];
  if (kind === "insert") return [...head, other, route, ...tail];
  if (kind === "remove") return [...head, ...tail];
  if (kind === "move") return [route, ...head, ...tail];
  return [...head, { ...route, [kind]: other[kind] }, ...tail];
}

function configOf(drafts: readonly Draft[], actions: object): Config | undefined {
  const routes = drafts.map(({ rules, ...route }, index) => ({ name: `r${index}`, ...route, ...rules }));
  const result = validateStored(
    JSON.parse(JSON.stringify({ regions: { weur: {}, enam: {} }, origins, actions, routes })),
  );
  return result.kind === "valid" ? result.config : undefined;
}

/** What the edge demands of a request. It refuses one that is "unrouted" or "ambiguous". */
function demandsOf({ routes }: Config, request: RouteSubject): string {
  const choice = chooseRoute(routes, request, "strict");
  if (choice.kind !== "route") return choice.kind === "none" ? "unrouted" : "ambiguous";
  const { route } = choice;
  const guardedBy = guardsBySlash(routes, route, request) ?? [];
  const rulesOf = (one: Route) =>
    Object.values(layersOf(one)).flatMap(({ access, jwt, signed }) => [
      access,
      jwt,
      signed && [signed, one.match.methods],
    ]);
  const passwords = passwordsFor({ ...request, route, guardedBy } as never);
  const all = [route.residency, ...passwords, ...[route, ...guardedBy].flatMap(rulesOf)];
  return [...new Set(all.flatMap((rule) => (rule ? JSON.stringify(rule) : [])))].sort().join(" ");
}

/** A request whose guards differ. An ambiguous request is refused, so it must only not become an open one. */
function changedRequest(version: Config, deployed: Config): object | undefined {
  for (const request of REQUESTS) {
    const [before, after] = [demandsOf(deployed, request), demandsOf(version, request)];
    // A node that misses the version serves nothing there.
    if (before === after || before === "unrouted") continue;
    if (isRespelled(request, version, deployed) || isRespelled(request, deployed, version)) continue;
    if (after === "unrouted" || ![before, after].includes("ambiguous")) return { request, before, after };
    if ([before, after].includes("") && isGuardedAmbiguity(before === "" ? version : deployed, request))
      return { request, before, after };
  }
  return undefined;
}

/**
 * Whether `config` serves the request as another spelling of a route's exact path, such as `/A/` for `/a/`, and `other`
 * demands just as much for that path. Both then give the page to the same visitors.
 */
function isRespelled(request: RouteSubject, config: Config, other: Config): boolean {
  const choice = chooseRoute(config.routes, request, "strict");
  if (choice.kind !== "route" || choice.route === matchRoute(config.routes, request)) return false;
  const readings = (path: string): string[] => [...readingsOf(path)].map((reading) => reading.toLowerCase());
  return (choice.route.match.paths ?? [])
    .filter((path) => readings(path).some((reading) => readings(request.path).includes(reading)))
    .some((path) => demandsOf(other, { ...request, path }) === demandsOf(config, request));
}

/** Whether a guard is among the reasons for which a request is ambiguous. Two routes that bypass the cache are enough. */
function isGuardedAmbiguity({ routes }: Config, request: RouteSubject): boolean {
  const choice = chooseRoute(routes, request, "strict");
  const isGuarded = ({ actions = {}, residency }: Route) =>
    actions.access ?? actions.signed ?? actions.jwt ?? residency;
  return choice.kind === "ambiguous" && choice.routes.some(isGuarded);
}

test(`no accepted edit changes the guards of a request (seed ${SEED})`, { timeout: EDITS * 50 }, async () => {
  const counts = { accepted: 0, refused: 0 };
  for (const edit of await fc.sample(edits, { seed: SEED, numRuns: EDITS })) {
    const drafts = [...edit.routes, ...(edit.hasCatchAll ? [{ match: {}, origin: "site", rules: {} } as Draft] : [])];
    const [one, other] = [configOf(drafts, edit.actions), configOf(edited(drafts, edit), edit.actions)];
    if (one === undefined || other === undefined) continue;
    for (const [version, deployed] of [
      [one, other],
      [other, one],
    ] as const) {
      const isAccepted = guardChanges(version, deployed).length === 0;
      counts[isAccepted ? "accepted" : "refused"]++;
      if (isAccepted) expect(changedRequest(version, deployed), JSON.stringify(edit)).toBeUndefined();
    }
  }
  // A check that refused everything would miss nothing either.
  expect(Math.min(counts.accepted, counts.refused)).toBeGreaterThan(EDITS / 5);
});
