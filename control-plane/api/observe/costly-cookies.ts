// Which cookies cost hits, and what their comparisons have shown: for `meridian top`, the dashboard and the advisor.
// Ignoring a cookie that matters gives its owner the guests' pages, so a cookie is harmless only if all comparisons agreed.
// One difference, one request that could not be compared because of cookies, or the name of a login rules that out.

import * as z from "zod";
import {
  type CookieCount,
  FADED_COOKIE_COUNT,
  parseCookieEntry,
  type Tops,
} from "../../../config/runtime/metrics/tops.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { COOKIE_VERDICTS } from "./cookie-verdicts.ts";

/** Comparisons that must have shown the same page, or another one, for a verdict. */
export const ENOUGH_COMPARISONS = 10;
/** Names that differ only in an id, from which on they are one pattern. */
export const NAMES_OF_A_PATTERN = 3;

const count = (description: string) => z.number().min(0).meta({ description });

/** A cookie of a route that has sent requests to the origin. */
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
 * The cookies with the most misses first. `routes`: those in use, or none if they are unknown. Cookies about which their
 * route has decided are left out.
 */
export function costlyCookies(tops: Tops, routes: readonly Route[]): CostlyCookie[] {
  const routeOf = (name: string): Route | undefined => routes.find((route) => route.name === name);
  const setNames = Object.keys(tops.setCookies ?? {}).map((entry) => parseCookieEntry(entry).name);
  const entries = Object.entries(tops.cookies ?? {})
    .map(([entry, { causes }]) => ({ ...parseCookieEntry(entry), causes }))
    .filter(({ route, name }) => !isDecided(name, routeOf(route)));
  return groupBy(entries, ({ route }) => route)
    .flatMap(([route, own]) => {
      const patterns = patternsOf(own.map(({ name }) => name));
      return groupBy(own, ({ name }) => patterns.get(name) ?? name).map(([name, members]) => {
        const sum = (what: CookieCount): number => members.reduce((all, { causes }) => all + (causes[what] ?? 0), 0);
        const isSetByOrigin = setNames.some((set) => matches(name, set));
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
 * The cookies that were seen to change a page, and that their route does not list yet. A difference counts for all of a
 * visitor's cookies. So one that has also agreed is left out if another, which never has, differed at least as often.
 */
export function changingCookies(tops: Tops, routes: readonly Route[]): CostlyCookie[] {
  const always = costlyCookies(tops, []).filter(({ same }) => same === 0);
  const isExplained = ({ route, same, different }: CostlyCookie): boolean =>
    same > 0 && always.some((other) => other.route === route && other.different >= different);
  return costlyCookies(tops, routes).filter((one) => one.different > 0 && one.verdict !== "login" && !isExplained(one));
}

const groupBy = <Item>(items: readonly Item[], keyOf: (item: Item) => string): [string, Item[]][] => [
  ...Map.groupBy(items, keyOf),
];

const matches = (pattern: string, name: string): boolean =>
  pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;

const isDecided = (name: string, route: Route | undefined): boolean =>
  route !== undefined &&
  (route.key.cookies.includes(name) ||
    [...route.bypassCookies, ...(route.ignoreCookies ?? [])].some((pattern) => matches(pattern, name)));

/** A route that ignores unknown cookies has comparisons only from before that setting. */
const stillCosts = ({ misses, notCompared, asLogin }: CostlyCookie, route: Route | undefined): boolean =>
  route?.sameForAll || route?.unknownCookies === "ignore" ? notCompared + asLogin > 0 : misses > 0;

/** Counts fade. What speaks against ignoring a cookie is rounded up, so that it outlasts the agreements of its time. */
function countsOf(sum: (what: CookieCount) => number): CookieCounts {
  const lasting = (faded: number): number => (faded < FADED_COOKIE_COUNT ? 0 : Math.max(1, Math.round(faded)));
  const counts = {
    same: Math.round(sum("same")),
    different: lasting(sum("different")),
    unknown: Math.round(sum("unknown")),
    // A value that is known to differ misses with the cause `cookie`, and is compared all the same.
    notCompared: lasting(sum("cookie") - sum("different")),
    asLogin: lasting(sum("bypass-cookie")),
  };
  return { misses: Object.values(counts).reduce((all, one) => all + one), ...counts };
}

/** The text before a number or a hash: `seen_` of `seen_123` and of `seen_9f86d081`, `poll` of `poll4711`. */
const BEFORE_ID = /^(.{2,}?[_.-])(?:\d+|(?=[a-z]*\d)[a-z\d]{8,})(?:[_.-]|$)|^(\D{3,})\d{3,}$/i;

/** The pattern of each name that has one. A pattern that would also cover a name without such an id is not used. */
function patternsOf(names: readonly string[]): ReadonlyMap<string, string> {
  const prefixOf = (name: string): string => BEFORE_ID.exec(name)?.slice(1).join("") ?? "";
  const families = groupBy(names, prefixOf).filter(
    ([prefix, members]) =>
      members.length >= NAMES_OF_A_PATTERN &&
      // These two prefixes are instructions for browsers, and logins have them too.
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
