// Which cookies cost hits, and what to add to their routes: for `meridian top` and the dashboard alike. Ignoring a cookie
// that matters gives its owner the guests' pages, so only comparisons that all agreed lead to `ignoreCookies`. One
// difference, one request that could not be compared because of cookies, or the name of a login rules that out.
// Clients invent names, so a line has only names that the configuration accepts.

import * as z from "zod";
import {
  type CookieCount,
  FADED_COOKIE_COUNT,
  parseCookieEntry,
  type Tops,
} from "../../../config/runtime/metrics/tops.ts";
import type { Route } from "../../../config/schema/schema.ts";

/** Comparisons that must have shown the same page, or another one, before a line is advised. */
export const ENOUGH_COMPARISONS = 10;
/** Names that differ only in an id, from which on they are one pattern. */
export const NAMES_OF_A_PATTERN = 3;
/** The most entries that a route's list of cookies accepts. */
const LISTED_COOKIES = 64;
/** From this share of differences on, a cookie always differs: a page with the time in seconds sometimes agrees. */
const ALWAYS = 0.9;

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
});

/** What to do about some cookies of a route. */
export const cookieAdviceSchema = z.strictObject({
  route: z.string(),
  kind: z.enum(["ignore", "changing-pages", "differs", "mixed", "not-compared", "login", "undecided"]),
  cookies: z.array(z.string()),
  text: z.string(),
  line: z.string().optional().meta({
    description: "The setting for the route. It includes the present entries, unless text says to add to them",
  }),
});

export type CostlyCookie = z.output<typeof costlyCookieSchema>;
export type CookieAdvice = z.output<typeof cookieAdviceSchema>;
type AdviceKind = CookieAdvice["kind"];

/** A cookie, and whether its name is that of a login, even if no request has counted as one. */
interface JudgedCookie {
  readonly cookie: CostlyCookie;
  readonly hasLoginName: boolean;
}

/**
 * The cookies with the most misses first, and the advice for their routes in the same order. `routes`: those in use, or
 * none if they are unknown. Cookies about which their route has decided are left out.
 */
export function adviseOnCookies(
  tops: Tops,
  routes: readonly Route[],
): { readonly cookies: readonly CostlyCookie[]; readonly advice: readonly CookieAdvice[] } {
  const routeOf = (name: string): Route | undefined => routes.find((route) => route.name === name);
  const setNames = Object.keys(tops.setCookies ?? {}).map((entry) => parseCookieEntry(entry).name);
  const entries = Object.entries(tops.cookies ?? {})
    .map(([entry, { causes }]) => ({ ...parseCookieEntry(entry), causes }))
    .filter(({ route, name }) => !isDecided(name, routeOf(route)));
  const judged = groupBy(entries, ({ route }) => route)
    .flatMap(([route, own]) => {
      const patterns = patternsOf(own.map(({ name }) => name));
      return groupBy(own, ({ name }) => patterns.get(name) ?? name).map(([name, members]) => {
        const sum = (what: CookieCount): number => members.reduce((all, { causes }) => all + (causes[what] ?? 0), 0);
        const isSetByOrigin = setNames.some((set) => matches(name, set));
        return { cookie: { route, name, ...countsOf(sum), isSetByOrigin }, hasLoginName: sum("login-name") > 0 };
      });
    })
    .filter(({ cookie }) => stillCosts(cookie, routeOf(cookie.route)))
    .sort((a, b) => b.cookie.misses - a.cookie.misses || (a.cookie.name < b.cookie.name ? -1 : 1));
  return {
    cookies: judged.map(({ cookie }) => cookie),
    advice: groupBy(judged, ({ cookie }) => cookie.route).flatMap(([name, own]) => adviceFor(name, own, routeOf(name))),
  };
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
  route?.unknownCookies === "ignore" ? notCompared + asLogin > 0 : misses > 0;

/** Counts fade. What speaks against ignoring a cookie is rounded up, so that it outlasts the agreements of its time. */
function countsOf(sum: (what: CookieCount) => number): Omit<CostlyCookie, "route" | "name" | "isSetByOrigin"> {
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

function kindOf({ cookie, hasLoginName }: JudgedCookie): Exclude<AdviceKind, "changing-pages"> {
  const { same, different, notCompared, asLogin } = cookie;
  if (asLogin > 0 || hasLoginName) return "login";
  if (different > same && different >= ENOUGH_COMPARISONS) return "differs";
  if (different > 0) return same + different >= ENOUGH_COMPARISONS ? "mixed" : "undecided";
  if (notCompared > 0) return "not-compared";
  return same >= ENOUGH_COMPARISONS ? "ignore" : "undecided";
}

/** A name or a pattern that a route's lists accept (RFC 6265 section 4.1.1). */
const LISTABLE = /^[!#$%&'+.^_`|~0-9A-Za-z-]+\*?$/;

function adviceFor(name: string, own: readonly JudgedCookie[], route: Route | undefined): CookieAdvice[] {
  const all = own.map(({ cookie }) => cookie);
  const alwaysDiffers = ({ same, different }: CostlyCookie): boolean => different >= ALWAYS * (same + different);
  const isChanging = own.some((one) => kindOf(one) === "differs") && all.every(alwaysDiffers);
  return cookieAdviceSchema.shape.kind.options.flatMap((kind) => {
    const isMeant = (one: JudgedCookie): boolean =>
      kind === "changing-pages" ? isChanging && kindOf(one) === "differs" : kindOf(one) === kind;
    const cookies = own
      .filter((one) => isMeant(one) && LISTABLE.test(one.cookie.name))
      .map(({ cookie }) => cookie)
      .slice(0, LISTED_COOKIES);
    if (cookies.length === 0) return [];
    return { route: name, kind, cookies: namesOf(cookies), ...remedyOf(kind, cookies, route) };
  });
}

const namesOf = (cookies: readonly CostlyCookie[]): string[] => cookies.map(({ name }) => name);

type Remedy = Pick<CookieAdvice, "text" | "line">;

function remedyOf(kind: AdviceKind, cookies: readonly CostlyCookie[], route: Route | undefined): Remedy {
  switch (kind) {
    case "ignore":
      return withList(`No comparison showed a difference.${cautionsFor(cookies)}`, "ignoreCookies", cookies, route);
    case "changing-pages":
      return {
        text: "Pages differ with every cookie of this route, so they may change by themselves, as with a nonce or a timestamp. npx meridian doctor --url PATH checks that. Only if they do, list your logins in bypassCookies and preferences in key.cookies, and set this on the route:",
        line: 'unknownCookies: "ignore"',
      };
    case "differs": {
      const text =
        "Most comparisons showed another page. A difference counts for all of a visitor's uncleared cookies, so keep only those that the origin reads. A preference with few values, such as a currency, belongs in key.cookies. A login or a cart belongs in bypassCookies.";
      return withList(text, "bypassCookies", cookies, route);
    }
    case "mixed":
      return {
        text: "Some comparisons showed another page. The cause may be another cookie of the same visitors, an edited page, or a few values or pages for which the cookie matters. List the cookies that matter first, and look again later.",
      };
    case "not-compared":
      return {
        text:
          route?.unknownCookies === "origin"
            ? 'The route has unknownCookies: "origin", so nothing is compared. If you know that the origin never reads a cookie, list it in ignoreCookies.'
            : "Requests went to the origin without a comparison, usually because it sends Vary: Cookie. Let it send that only with pages that read a cookie. If you know that it never reads a cookie, list it in ignoreCookies.",
      };
    case "login":
      return {
        text: "Such a name looks like that of a login, so its visitors get their pages from the origin. That is right for a login. If guests have it too, find out what sets it and whether the origin reads it.",
      };
    case "undecided":
      return { text: `There are fewer than ${ENOUGH_COMPARISONS} comparisons with a result. Look again later.` };
  }
}

/** What comparisons of guests cannot show. */
function cautionsFor(cookies: readonly CostlyCookie[]): string {
  const set = namesOf(cookies.filter(({ isSetByOrigin }) => isSetByOrigin));
  const patterns = namesOf(cookies).filter((name) => name.endsWith("*"));
  return [
    set.length > 0 &&
      ` The origin sets ${set.join(", ")}: leave out any that is a session, because it may matter after a login.`,
    patterns.length > 0 && ` Check that no login's name matches ${patterns.join(" or ")}.`,
  ]
    .filter((caution) => caution !== false)
    .join("");
}

/** The text, and the line of a list with these cookies: a complete one if the route is known. */
function withList(
  text: string,
  setting: "ignoreCookies" | "bypassCookies",
  cookies: readonly CostlyCookie[],
  route: Route | undefined,
): Remedy {
  const names = [...(route?.[setting] ?? []), ...namesOf(cookies)];
  if (names.length > LISTED_COOKIES)
    return { text: `${text} ${setting} has room for ${LISTED_COOKIES} entries: join names with a *, as in "seen_*".` };
  const line = `${setting}: [${names.map((name) => `"${name}"`).join(", ")}]`;
  return { text: `${text} ${route === undefined ? "Add to the route's present entries:" : "Set on the route:"}`, line };
}
