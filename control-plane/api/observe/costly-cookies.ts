// Finds the cookies that cost hits, and whether they change pages, for `meridian top`, the dashboard and the advisor.
// Wrongly ignoring a cookie would give its owner the guests' pages. So a cookie is harmless only if no comparison
// differed, cookies prevented no comparison, and its name does not look like a login's.

import * as z from "zod";
import {
  type CookieCount,
  FADED_COOKIE_COUNT,
  parseCookieEntry,
  type Tops,
} from "../../../config/runtime/metrics/tops.ts";
import { matchesPattern } from "../../../config/runtime/text/star-pattern.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { COOKIE_VERDICTS } from "./cookie-verdicts.ts";

/** How many comparisons are needed to conclude whether a cookie changes pages. */
export const ENOUGH_COMPARISONS = 10;
/** This many cookie names that differ only in an id are merged into one pattern, such as `seen_*`. */
export const NAMES_OF_A_PATTERN = 3;

const count = (description: string) => z.number().min(0).meta({ description });

/** A cookie that has caused misses on a route. */
export const costlyCookieSchema = z.strictObject({
  route: z.string(),
  name: z.string().meta({
    description: "Ends in * for several names that differ in an id. A ? stands for a character that is not shown",
  }),
  misses: count("Requests with it that went to the origin because of their cookies: the sum of the next five"),
  same: count("Comparisons in which the visitor got the shared page"),
  different: count("Comparisons with another or a private page. Each counts for all uncleared cookies of the visitor"),
  unknown: count("Comparisons without content to compare, such as a 304"),
  notCompared: count('Further misses with the cause cookie, as with Vary: Cookie or unknownCookies: "origin"'),
  asLogin: count("Misses because its name looks like that of a login"),
  isSetByOrigin: z.boolean().meta({ description: "Whether a response on any route was seen to set it" }),
  verdict: z.enum(COOKIE_VERDICTS).meta({ description: "What the counts show" }),
});

export type CostlyCookie = z.output<typeof costlyCookieSchema>;
type CookieCounts = Omit<CostlyCookie, "route" | "name" | "isSetByOrigin" | "verdict">;

/**
 * Lists the cookies that cause misses, the costliest first, except those that their route's settings already name.
 * `routes` is empty if the routes in use are unknown.
 */
export function costlyCookies(tops: Tops, routes: readonly Route[]): CostlyCookie[] {
  const routeOf = (name: string): Route | undefined => routes.find((route) => route.name === name);
  const setNames = Object.keys(tops.setCookies ?? {}).map((entry) => parseCookieEntry(entry).name);
  const entries = Object.entries(tops.cookies ?? {})
    .map(([entry, { causes }]) => ({ ...parseCookieEntry(entry), causes }))
    .filter(({ route, name }) => !isDecided(name, routeOf(route)));
  return [...Map.groupBy(entries, ({ route }) => route)]
    .flatMap(([route, own]) => {
      const patterns = patternsOf(own.map(({ name }) => name));
      return [...Map.groupBy(own, ({ name }) => patterns.get(name) ?? name)].map(([name, members]) => {
        const sum = (what: CookieCount): number => members.reduce((all, { causes }) => all + (causes[what] ?? 0), 0);
        const isSetByOrigin = setNames.some((set) => matchesPattern(set, name));
        const counts = countsOf(sum);
        return {
          route,
          name,
          ...counts,
          isSetByOrigin,
          verdict: sum("login-name") > 0 ? "login" : verdictOf(counts),
        } as const;
      });
    })
    .filter((cookie) => stillCosts(cookie, routeOf(cookie.route)))
    .sort((a, b) => b.misses - a.misses || (a.name < b.name ? -1 : 1));
}

/**
 * Lists the cookies that seem to change a page and are not in their route's settings. A changed page counts against all
 * of a visitor's cookies. So a cookie with mixed results is omitted if another cookie always changed the page, and at
 * least as often.
 */
export function changingCookies(tops: Tops, routes: readonly Route[]): CostlyCookie[] {
  const always = costlyCookies(tops, []).filter(({ same }) => same === 0);
  const isExplained = ({ route, same, different }: CostlyCookie): boolean =>
    same > 0 && always.some((other) => other.route === route && other.different >= different);
  return costlyCookies(tops, routes).filter((one) => one.different > 0 && one.verdict !== "login" && !isExplained(one));
}

const isDecided = (name: string, route: Route | undefined): boolean =>
  route !== undefined &&
  (route.key.cookies.includes(name) ||
    [...route.bypassCookies, ...(route.ignoreCookies ?? [])].some((pattern) => matchesPattern(name, pattern)));

/**
 * Whether a cookie still causes misses. If the route ignores unknown cookies, comparisons do not count, because they
 * predate that setting.
 */
const stillCosts = ({ misses, notCompared, asLogin }: CostlyCookie, route: Route | undefined): boolean =>
  route?.sameForAll || route?.unknownCookies === "ignore" ? notCompared + asLogin > 0 : misses > 0;

/**
 * Rounds a cookie's counts, which decay over time. Counts that speak against ignoring the cookie are rounded up to 1,
 * so that they are the last to vanish.
 */
function countsOf(sum: (what: CookieCount) => number): CookieCounts {
  const lasting = (faded: number): number => (faded < FADED_COOKIE_COUNT ? 0 : Math.max(1, Math.round(faded)));
  const counts = {
    same: Math.round(sum("same")),
    different: lasting(sum("different")),
    unknown: Math.round(sum("unknown")),
    // Misses with the cause `cookie` include compared requests whose page differed, so those are subtracted.
    notCompared: lasting(sum("cookie") - sum("different")),
    asLogin: lasting(sum("bypass-cookie")),
  };
  return { misses: Object.values(counts).reduce((all, one) => all + one), ...counts };
}

/** The text before a number or a hash: `seen_` of `seen_123` and of `seen_9f86d081`, `poll` of `poll4711`. */
const BEFORE_ID = /^(.{2,}?[_.-])(?:\d+|(?=[a-z]*\d)[a-z\d]{8,})(?:[_.-]|$)|^(\D{3,})\d{3,}$/i;

/**
 * Maps cookie names such as `seen_123` to patterns such as `seen_*`. A pattern is not used if it would also match a
 * name without an id.
 */
function patternsOf(names: readonly string[]): ReadonlyMap<string, string> {
  const prefixOf = (name: string): string => BEFORE_ID.exec(name)?.slice(1).join("") ?? "";
  const families = [...Map.groupBy(names, prefixOf)].filter(
    ([prefix, members]) =>
      members.length >= NAMES_OF_A_PATTERN &&
      // `__Host-` or `__Secure-` alone is no pattern: these standard prefixes also begin login cookies' names.
      /[a-z]/i.test(prefix.replace(/^__(?:host|secure)-/i, "")) &&
      names.filter((name) => name.startsWith(prefix)).length === members.length,
  );
  return new Map(families.flatMap(([prefix, members]) => members.map((name) => [name, `${prefix}*`] as const)));
}

function verdictOf({ same, different, notCompared, asLogin }: CookieCounts): CostlyCookie["verdict"] {
  if (asLogin > 0) return "login";
  if (different > same && different >= ENOUGH_COMPARISONS) return "differs";
  if (different > 0) return same + different >= ENOUGH_COMPARISONS ? "mixed" : "undecided";
  if (notCompared > 0) return "not-compared";
  return same >= ENOUGH_COMPARISONS ? "harmless" : "undecided";
}
