// Rules between actions and the rest of the configuration. Above all the key must still determine the request: on a
// cached `forward: "key"` route an action may add only a constant or a part of the key to the origin's request. Each
// error is reported once, where its action is written.

import { KiB } from "../runtime/units.ts";
import type { Actions } from "./action-schema.ts";
import { originGroup } from "./origin-group.ts";
import { readsAs } from "./reserved-headers.ts";
import { below, placesOf, type Report } from "./rules.ts";
import type { Config, Route } from "./schema.ts";
import { layersOf, writtenActions } from "./site-actions.ts";

/**
 * The maximum total length of all custom error pages. Every isolate holds them in memory, as part of the configuration.
 */
export const ERROR_PAGES_CHARACTERS = 128 * KiB;

/** Reports all errors in the actions. `config` must have the site's actions merged into its routes. */
export function checkActions(config: Config, report: Report): void {
  for (const [{ redirect }, ...place] of writtenActions(config)) {
    for (const [index, host] of (redirect?.hosts?.from ?? []).entries()) {
      if (!Object.hasOwn(config.aliases, host)) continue;
      const detail = `is an alias of ${config.aliases[host]} and serves its pages, so it cannot also be redirected`;
      report(detail, ...place, "redirect", "hosts", "from", index);
    }
  }
  const problemsOfSite = new Map<string, string[]>();
  for (const [index, route] of config.routes.entries()) {
    const { site, route: own } = layersOf(route);
    const inRoute = below(report, "routes", index, "actions");
    if (own.cors !== undefined && !takesPreflights(route)) inRoute(NEEDS_OPTIONS, "cors");
    const isClosed = [site, own].some(({ password }) => password && password.hosts === undefined);
    if (isClosed && route.actions?.jwt && route.actions.jwt.cookie === undefined) inRoute(ONE_AUTHORIZATION);
    checkHeaders(own, route, config, inRoute);
    checkBoth(site, own, route, inRoute);
    checkHeaders(site, route, config, (...problem) =>
      problemsOfSite.getOrInsertComputed(JSON.stringify(problem), () => []).push(route.name),
    );
  }
  for (const [problem, names] of problemsOfSite) {
    const [detail, ...path] = JSON.parse(problem) as Parameters<Report>;
    const routes = `${names.length > 1 ? "routes" : "route"} ${names.join(", ")}`;
    report(
      `${detail} (on the ${routes}; actions: { ${String(path[0])}: false } switches it off there)`,
      "actions",
      ...path,
    );
  }
  // With site-wide `cors`, one route that accepts OPTIONS can respond to all preflights.
  if (config.actions?.cors !== undefined && !config.routes.some(takesPreflights))
    report(NEEDS_OPTIONS, "actions", "cors");
  checkErrorPagesTogether(config, report);
}

const ONE_AUTHORIZATION =
  "would admit nobody, because password and jwt both need the header Authorization: set jwt.cookie, or set one of them to false here";
const NEEDS_OPTIONS = 'needs "OPTIONS" in match.methods: CORS preflights use this method';
const takesPreflights = ({ match }: Route): boolean => match.methods?.includes("OPTIONS") !== false;

/** Refuses a route's actions that would weaken those of the site, or that cannot be joined with them. */
function checkBoth(site: Actions, own: Actions, { match }: Route, report: Report): void {
  const refuse = (rule: string, ...path: PropertyKey[]): void =>
    report(`${rule}; if the two must differ, move the site's ${String(path[0])} to the routes that need it`, ...path);
  for (const [id, secret] of site.signed === undefined ? [] : Object.entries(own.signed?.keys ?? {})) {
    if (site.signed?.keys[id] !== secret) refuse("must be one of the site's keys", "signed", "keys", id);
  }
  if (site.jwt !== undefined && own.jwt !== undefined) {
    for (const name of ["issuer", "keys", "cookie", "audience"] as const) {
      const isAdded = own.jwt[name] === undefined || (name === "audience" && site.jwt[name] === undefined);
      if (!isAdded && own.jwt[name] !== site.jwt[name]) refuse("must be the same as the site's", "jwt", name);
    }
    for (const [name, values] of Object.entries(site.jwt.claims ?? {})) {
      const isWider = own.jwt.claims?.[name]?.some((value) => !values.includes(value));
      if (isWider) refuse("must have only values that the site accepts", "jwt", "claims", name);
    }
  }
  const [wide, narrow] = [site.redirect?.hosts, own.redirect?.hosts];
  const mayMatch = (host: string): boolean =>
    match.hosts?.some((one) => one === host || (one.startsWith("*") && host.endsWith(one.slice(1)))) ?? true;
  if (
    wide &&
    narrow &&
    wide.to !== narrow.to &&
    wide.from.some((host) => mayMatch(host) && !narrow.from.includes(host))
  ) {
    refuse(`must be ${wide.to}, as for the site`, "redirect", "hosts", "to");
  }
  for (const side of ["request", "response"] as const) {
    for (const [name, value] of Object.entries(own[side]?.add ?? {})) {
      const [, other] =
        Object.entries(site[side]?.add ?? {}).find(([one]) => one.toLowerCase() === name.toLowerCase()) ?? [];
      const isList = typeof value === "string" && typeof other === "string" && !/^set-cookie$/i.test(name);
      if (other !== undefined && !isList) refuse("must not be added by the site too", side, "add", name);
    }
  }
}

/** Checks one set of header actions, the site's or the route's own, against the route's other settings. */
function checkHeaders({ request, response }: Actions, route: Route, config: Config, report: Report): void {
  const { cors, request: inForce } = route.actions ?? {};
  for (const [kind, headers] of Object.entries(cors === undefined ? {} : (response ?? {}))) {
    for (const [place, name] of placesOf(headers)) {
      if (!/^access-control-/i.test(name)) continue;
      report(`must not be ${name.toLowerCase()}: \`cors\` writes it`, "response", kind, place);
    }
  }
  const secrets = originGroup(route.origin, config).flatMap(
    (name) => config.origins[name]?.secretHeader?.name.toLowerCase() ?? [],
  );
  for (const kind of ["set", "add"] as const) {
    for (const [name, value] of Object.entries(request?.[kind] ?? {})) {
      // Skip a site-wide value that the route has replaced.
      if (typeof value !== "string" && inForce?.[kind]?.[name] !== value) continue;
      const lower = name.toLowerCase();
      if (secrets.some((secret) => readsAs(lower, secret))) {
        report(`must not be ${lower}: it is the origin's secretHeader`, "request", kind, name);
      }
      const unkeyed = typeof value === "string" ? undefined : whyUnkeyed(route, value.client);
      if (unkeyed !== undefined) report(unkeyed, "request", kind, name);
    }
  }
  const parts = new Map([
    ...route.key.headers.map((name) => [name.toLowerCase(), "key.headers"] as const),
    ...route.variantHeaders.map((name) => [name.toLowerCase(), "variantHeaders"] as const),
    ...(route.key.cookies.length > 0 ? [["cookie", "key.cookies"] as const] : []),
    ...(route.key.device ? [["user-agent", "key.device"] as const, ["sec-ch-ua-mobile", "key.device"] as const] : []),
  ]);
  for (const [index, name] of (request?.remove ?? []).entries()) {
    const part = parts.get(name.toLowerCase());
    if (part === undefined) continue;
    report(`must not be ${name.toLowerCase()}: ${part} depends on it`, "request", "remove", index);
  }
}

/**
 * Why a route's origin cannot receive a piece of information about the client: clients would share a response that
 * depends on it.
 */
function whyUnkeyed({ mode, forward, key }: Route, property: string): string | undefined {
  if (mode !== "cache" || forward !== "key") return undefined;
  if (property === "country" && !key.country)
    return "needs key.country: true, because the response may differ by country";
  if (property === "device" && !key.device) return "needs key.device: true, because the response may differ by device";
  if (property !== "address") return undefined;
  return 'must not be the client\'s address, because clients share responses; use mode: "bypass" or forward: "all"';
}

/** Reports if all error pages together are too long. The configuration is sent as one text. */
function checkErrorPagesTogether(config: Config, report: Report): void {
  const total = writtenActions(config)
    .flatMap(([{ errorPages = [] }]) => errorPages)
    .reduce((sum, { body }) => sum + body.length, 0);
  if (total <= ERROR_PAGES_CHARACTERS) return;
  report(`have error pages of ${total} characters in total; at most ${ERROR_PAGES_CHARACTERS} are allowed`, "routes");
}
