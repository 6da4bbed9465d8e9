// Rules between a route's actions and the rest of the configuration. Above all the key must still determine the
// request: on a cached `forward: "key"` route an action may add only a constant or a part of the key to the origin's
// request.

import { KiB } from "../runtime/units.ts";
import { originGroup } from "./origin-group.ts";
import { readsAs } from "./reserved-fields.ts";
import { placesOf, type Report } from "./rules.ts";
import type { Config, Route } from "./schema.ts";

/** All custom error pages together: every isolate has them in memory, as part of the configuration. */
export const ERROR_PAGES_CHARACTERS = 128 * KiB;

/** Reports all faults of one route's actions. */
export function checkActions(route: Route, config: Config, report: Report): void {
  const { redirect, cors, request, response } = route.actions ?? {};
  for (const [index, host] of (redirect?.hosts?.from ?? []).entries()) {
    if (!Object.hasOwn(config.aliases, host)) continue;
    const detail = `is an alias of ${config.aliases[host]} and serves its pages, so it cannot also be redirected`;
    report(detail, "redirect", "hosts", "from", index);
  }
  if (cors !== undefined && route.match.methods?.includes("OPTIONS") === false) {
    report('needs "OPTIONS" in match.methods: CORS preflights use this method', "cors");
  }
  for (const [kind, fields] of Object.entries(cors === undefined ? {} : (response ?? {}))) {
    for (const [place, name] of placesOf(fields)) {
      if (!/^access-control-/i.test(name)) continue;
      report(`must not be ${name.toLowerCase()}: \`cors\` writes it`, "response", kind, place);
    }
  }
  const secrets = originGroup(route.origin, config).flatMap(
    (name) => config.origins[name]?.secretHeader?.name.toLowerCase() ?? [],
  );
  for (const kind of ["set", "add"] as const) {
    for (const [name, value] of Object.entries(request?.[kind] ?? {})) {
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

/** Why a route's origin cannot receive a fact about the client: clients would share a response that depends on it. */
function whyUnkeyed({ mode, forward, key }: Route, fact: string): string | undefined {
  if (mode !== "cache" || forward !== "key") return undefined;
  if (fact === "country" && !key.country) return "needs key.country: true, because the response may differ by country";
  if (fact === "device" && !key.device) return "needs key.device: true, because the response may differ by device";
  if (fact !== "address") return undefined;
  return 'must not be the client\'s address, because clients share responses; use mode: "bypass" or forward: "all"';
}

/** The limit for all pages together: the configuration is sent as one text. */
export function checkErrorPagesTogether({ routes }: Config, report: Report): void {
  const total = routes
    .flatMap(({ actions }) => actions?.errorPages ?? [])
    .reduce((sum, { body }) => sum + body.length, 0);
  if (total <= ERROR_PAGES_CHARACTERS) return;
  report(`have error pages of ${total} characters in total; at most ${ERROR_PAGES_CHARACTERS} are allowed`, "routes");
}
