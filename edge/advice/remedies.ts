// The remedies that the advisor tries: settings of a route, and other headers from the origin. A remedy says for which
// cases it is safe to try, what it alters, and its price. It never says that it helps: only a forecast does (forecast.ts).
// No remedy overrides a lifetime or a limit that the owner has set, and none lets a login get a shared page.

import type { Advice, AdviceStep } from "../../config/runtime/advice.ts";
import { FILL_AGENT } from "../../config/runtime/browser-fields.ts";
import type { Miss } from "../../config/runtime/metrics/miss.ts";
import type { Route } from "../../config/schema/schema.ts";
import { kindOfField } from "../http/credentials.ts";
import { Fields } from "../http/fields.ts";
import { parseHttpDate } from "../http/http-date.ts";
import { streamPartOf } from "../http/stream-parts.ts";
import { targetsOf } from "../http/terms.ts";
import { commonRoleOf, roleOf } from "../request/cookies.ts";
import { isNeverSent } from "../request/withheld.ts";
import { anyOf } from "../route/match-route.ts";
import { isDeletion } from "../sharing/guest-cookies.ts";
import { type Evidence, type HarmlessCookie, looksUnshared } from "./evidence.ts";
import { type Case, campaignParametersIn } from "./forecast.ts";

/** Short enough for a site that does not purge. */
const LIFETIME_SECONDS = 300;

/** The cases that one piece of advice is about. They have one route. */
export type Cases = readonly [Case, ...Case[]];

/** A piece of advice, and the cases that it is about. */
export interface Proposal extends Pick<Advice, "kind" | "finding" | "steps" | "price" | "withheld"> {
  readonly cases: Cases;
  /** The requests that it wins, or that are at stake. */
  readonly requests: number;
}

interface Common {
  readonly fits: (one: Case, evidence: Evidence) => boolean;
  /** What is wrong, as a clause. */
  readonly finding: (cases: Cases, evidence: Evidence) => string;
  readonly price?: (cases: Cases, evidence: Evidence) => string | undefined;
}

export interface SettingRemedy extends Common {
  readonly kind: "setting";
  /** `route`: it suits all paths of the route. The others need a route of their own. */
  readonly extent: "route" | "paths" | "lifetime";
  /** The members of `route` that it replaces. */
  readonly settings: (route: Route, cases: Cases, evidence: Evidence) => Partial<Route>;
}

export interface OriginRemedy extends Common {
  readonly kind: "origin";
  /** The case as it would be afterwards. */
  readonly mend: (one: Case) => Case;
  readonly step: (cases: Cases) => AdviceStep;
}

export type Remedy = SettingRemedy | OriginRemedy;

const distinct = (names: readonly string[]): string[] => [...new Set(names)];

/** `accept-language` as `Accept-Language`. */
export const headerName = (name: string): string => name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase());

/** "the cookie a", or "the cookies a, b". */
export const theCookies = (names: readonly string[]): string =>
  `the ${names.length === 1 ? "cookie" : "cookies"} ${names.join(", ")}`;

// --- lifetimes

const partOf = ({ miss }: Case): ReturnType<typeof streamPartOf> =>
  streamPartOf(Fields.from(Object.entries(miss.fields)), miss.url);

/** A stream's segment that was written within this time may belong to a live broadcast. */
const LIVE_MILLIS = 3_600_000;

/** With a lifetime, a live stream would stand still, or mix two broadcasts. */
function mayBeLive(one: Case): boolean {
  const { fields, lastAt } = one.miss;
  const isOld = lastAt - (parseHttpDate(fields["last-modified"]) ?? lastAt) > LIVE_MILLIS;
  return partOf(one) === "playlist" || (partOf(one) === "segment" && !isOld);
}

const mayGetLifetime = (one: Case): boolean =>
  !looksUnshared(one.path) && !mayBeLive(one) && one.route.ttl.maxSeconds === undefined;

/** Only a GraphQL server knows which of its answers are personal, and a credential asks for such an answer. */
const mayGetRouteLifetime = (one: Case): boolean =>
  mayGetLifetime(one) &&
  !/graphql/i.test(one.path) &&
  !one.miss.withheld.some((name) => kindOfField(name) === "credential");

/** The header that controls this cache, by its name in lower case. */
const controlOf = ({ miss, route }: Case): string =>
  targetsOf(route).find((name) => miss.fields[name] !== undefined) ?? "cache-control";

/** The header that gives or refuses a lifetime; undefined if none does. */
function lifetimeHeader(one: Case): string | undefined {
  const { fields } = one.miss;
  const name = /max-?age|no-cache|no-store|private/i.test(fields[controlOf(one)] ?? "") ? controlOf(one) : "expires";
  return fields[name] === undefined ? undefined : `${headerName(name)}: ${fields[name]}`;
}

const lifetimeFinding = ([first]: Cases): string => `the origin sends ${lifetimeHeader(first) ?? "no lifetime"}`;

function lifetimePrice(cases: Cases, { isPurged }: Evidence): string {
  const old = isPurged ? "unless a purge removes them" : "because nothing purges these pages";
  const stream = cases.some((one) => partOf(one) === "segment")
    ? "A live stream that starts again there needs new names for its segments."
    : "All guests get the same response, so it must be neither personal nor translated.";
  return `After a change they are old for up to five minutes, ${old}. ${stream}`;
}

const lifetime = (setting: "edgeSeconds" | "defaultSeconds" | "fileSeconds"): SettingRemedy => ({
  kind: "setting",
  extent: "lifetime",
  fits: (one) => mayGetRouteLifetime(one) && one.route.ttl[setting] === undefined && !hasRouteLifetime(one),
  settings: ({ ttl }) => ({ ttl: { ...ttl, [setting]: LIFETIME_SECONDS } }),
  finding: lifetimeFinding,
  price: lifetimePrice,
});

/** Whether the response lives by a default that the owner has chosen. */
function hasRouteLifetime(one: Case): boolean {
  const { defaultSeconds, fileSeconds } = one.route.ttl;
  const isOfFile = fileSeconds !== undefined && one.miss.cause === "stale";
  return lifetimeHeader(one) === undefined && (defaultSeconds !== undefined || isOfFile);
}

const SHARED = `public, max-age=0, s-maxage=${LIFETIME_SECONDS}`;
const sharedValue = (name: string): string => (name === "cache-control" ? SHARED : `max-age=${LIFETIME_SECONDS}`);

const withFields = (one: Case, fields: Miss["fields"]): Case => ({
  ...one,
  miss: { ...one.miss, fields: { ...one.miss.fields, ...fields } },
});

const ORIGIN_LIFETIME: OriginRemedy = {
  kind: "origin",
  fits: (one) => mayGetLifetime(one) && !(one.miss.cause === "stale" && hasRouteLifetime(one)),
  mend: (one) => withFields(one, { [controlOf(one)]: sharedValue(controlOf(one)) }),
  finding: lifetimeFinding,
  step: ([first]) => ({
    text: "If the response is the same for all guests, let the origin send:",
    lines: [`${headerName(controlOf(first))}: ${sharedValue(controlOf(first))}`],
  }),
  price: lifetimePrice,
};

// --- headers of requests

const variesBy = ({ miss }: Case): string[] => miss.fields.vary?.toLowerCase().match(/[\w*-]+/g) ?? [];

/** Nearly every visitor has another value. */
const UNLISTABLE = ["user-agent", "referer"];

function headersToList(one: Case): string[] {
  const { miss, route, needs = [] } = one;
  const named = miss.withheld.filter((name) => variesBy(one).includes(name) && isNeverSent(route, name));
  return [...named, ...needs, ...(miss.cause === "cross-origin" && !miss.isUnsteady ? ["origin"] : [])].filter(
    (name) => !UNLISTABLE.includes(name) && kindOfField(name) !== "credential",
  );
}

const namesToList = (cases: Cases): string[] => distinct(cases.flatMap(headersToList)).map(headerName);

const VARIANT_HEADERS: SettingRemedy = {
  kind: "setting",
  extent: "paths",
  fits: (one) => headersToList(one).length > 0,
  settings: ({ variantHeaders }, cases) => ({ variantHeaders: [...variantHeaders, ...namesToList(cases)] }),
  finding: (cases) => `the response depends on ${namesToList(cases).join(" and ")}, which fills do not send`,
};

const unlistable = ({ needs = [] }: Case): string[] => needs.filter((name) => UNLISTABLE.includes(name));

const ACCEPT_FILLS: OriginRemedy = {
  kind: "origin",
  fits: (one) => unlistable(one).length > 0,
  mend: (one) => ({ ...one, needs: one.needs?.filter((name) => !UNLISTABLE.includes(name)) }),
  finding: ([first]) =>
    `the origin answers differently without a visitor's ${unlistable(first).map(headerName).join(" and ")}`,
  step: () => ({
    text: "Let the origin treat a fill like a browser's request, or give fills a constant value with actions.request.set. If telephones get other pages, set key.device, and let it read Meridian-Device. Fills have no Referer, and:",
    lines: [`User-Agent: ${FILL_AGENT}`],
  }),
};

const UNSHAREABLE_VARY = ["*", "cookie"];

const ORIGIN_VARY: OriginRemedy = {
  kind: "origin",
  fits: (one) => !looksUnshared(one.path) && variesBy(one).some((name) => UNSHAREABLE_VARY.includes(name)),
  mend: (one) => withFields(one, { vary: restOfVary(one) }),
  finding: ([first]) => `the origin sends Vary: ${first.miss.fields.vary}`,
  step: ([first]) => ({
    text: "Where the response reads no cookie, let the origin name only the headers that it depends on:",
    lines: [`Vary: ${restOfVary(first)}`],
  }),
};

const restOfVary = (one: Case): string =>
  variesBy(one)
    .filter((name) => !UNSHAREABLE_VARY.includes(name))
    .map(headerName)
    .join(", ") || "Accept-Encoding";

// --- cookies

const harmlessOf = (cases: readonly Case[], { traffic }: Evidence): HarmlessCookie[] =>
  (traffic?.harmlessCookies ?? []).filter(({ route, name }) =>
    cases.some(({ miss }) => miss.route === route && miss.cookies.some(anyOf([name]))),
  );

const harmlessNames = (cases: Cases, evidence: Evidence): string[] =>
  distinct(harmlessOf(cases, evidence).map(({ name }) => name));

const IGNORE_COOKIES: SettingRemedy = {
  kind: "setting",
  extent: "route",
  fits: (one, evidence) => harmlessOf([one], evidence).length > 0,
  settings: ({ ignoreCookies = [] }, cases, evidence) => ({
    ignoreCookies: distinct([...ignoreCookies, ...harmlessNames(cases, evidence)]),
  }),
  finding: (cases, evidence) =>
    `requests go to the origin because of ${theCookies(harmlessNames(cases, evidence))}, and no comparison showed a difference`,
  price(cases, evidence) {
    const set = harmlessOf(cases, evidence).filter(({ isSetByOrigin }) => isSetByOrigin);
    const patterns = harmlessNames(cases, evidence).filter((name) => name.endsWith("*"));
    const cautions = [
      "Meridian no longer notices if such a cookie begins to change a page.",
      set.length > 0 &&
        `The origin sets ${set.map(({ name }) => name).join(", ")}: leave out any that is a session, because it may matter after a login.`,
      patterns.length > 0 && `Check that no login's name matches ${patterns.join(" or ")}.`,
    ];
    return cautions.filter(Boolean).join(" ");
  },
};

/** The names of the cases' cookies that no list knows. */
export const unknownCookiesOf = (cases: readonly Case[]): string[] =>
  distinct(
    cases.flatMap(({ miss, route }) =>
      miss.cookies.filter((name) => roleOf({ name, value: "1" }, route) === "unknown"),
    ),
  );

const IGNORE_UNKNOWN_COOKIES: SettingRemedy = {
  kind: "setting",
  extent: "paths",
  fits: ({ miss, route, path }) =>
    miss.isUnsteady === true && route.unknownCookies !== "origin" && !looksUnshared(path),
  settings: () => ({ unknownCookies: "ignore" }),
  finding: () => "the body changes by itself, as with a nonce or a timing, so no comparison of a cookie agrees",
  price: (cases) =>
    `Visitors with an unknown cookie, such as ${unknownCookiesOf(cases).join(", ")}, get the guests' page. First list your logins in bypassCookies, and preferences in key.cookies.`,
};

const cookiesSet = (cases: readonly Case[]): string[] =>
  distinct(
    cases
      .flatMap(({ miss, fillCookies }) => [...miss.setCookies, ...fillCookies])
      .map((name) => name.replace(/=$/, "")),
  );

const renewedCookies = ({ miss }: Case): string[] => miss.setCookies.filter((name) => miss.cookies.includes(name));

const SET_COOKIE_ONCE: OriginRemedy = {
  kind: "origin",
  fits: (one) => !looksUnshared(one.path) && renewedCookies(one).length > 0,
  mend: (one) => ({
    ...one,
    miss: { ...one.miss, setCookies: one.miss.setCookies.filter((name) => !one.miss.cookies.includes(name)) },
    fillCookies: distinct([...one.fillCookies, ...renewedCookies(one)]),
  }),
  finding: (cases) => `the origin sets ${theCookies(distinct(cases.flatMap(renewedCookies)))} in every response`,
  step: () => ({ text: "Let the origin send Set-Cookie only to visitors who lack the cookie.", lines: [] }),
};

const SET_NO_COOKIE: OriginRemedy = {
  kind: "origin",
  fits: (one) => !looksUnshared(one.path) && [...one.fillCookies, ...one.miss.setCookies.filter(isDeletion)].length > 0,
  mend: (one) => ({
    ...one,
    miss: { ...one.miss, setCookies: [], cookies: one.miss.cookies.filter((name) => !one.fillCookies.includes(name)) },
    fillCookies: [],
  }),
  finding(cases) {
    const names = cookiesSet(cases);
    const isLogin = names.some((name) => commonRoleOf(name).isSession);
    return `the origin sends guests Set-Cookie for ${names.join(", ")}${isLogin ? ", which counts as a login" : ""}`;
  },
  step: () => ({
    text: "Let the origin send these responses without Set-Cookie, and set a cookie only where it needs one, as at a login or with a form.",
    lines: [],
  }),
};

// --- queries

const campaignsOf = (cases: Cases): string[] => distinct(cases.flatMap(({ miss }) => campaignParametersIn(miss.url)));

const DROP_CAMPAIGNS: SettingRemedy = {
  kind: "setting",
  extent: "route",
  fits: ({ miss, route: { key } }) =>
    campaignParametersIn(miss.url).length > 0 && (typeof key.query === "string" || "except" in key.query),
  settings({ key }, cases) {
    const except = typeof key.query === "object" && "except" in key.query ? key.query.except : [];
    return { key: { ...key, query: { except: distinct([...except, ...campaignsOf(cases)]) } } };
  },
  finding: (cases) => `each value of ${campaignsOf(cases).join(", ")} is cached by itself`,
  price: () => "The origin no longer sees these parameters with cached pages. Scripts in the browser still do.",
};

/** Of two that would each do, the later one is advised: a setting before the origin, and the milder before the stronger. */
export const REMEDIES: readonly Remedy[] = [
  SET_NO_COOKIE,
  SET_COOKIE_ONCE,
  ACCEPT_FILLS,
  ORIGIN_VARY,
  ORIGIN_LIFETIME,
  IGNORE_UNKNOWN_COOKIES,
  lifetime("edgeSeconds"),
  lifetime("defaultSeconds"),
  lifetime("fileSeconds"),
  VARIANT_HEADERS,
  IGNORE_COOKIES,
  DROP_CAMPAIGNS,
];
