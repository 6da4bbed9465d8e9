// What `init` recognized and decided, in a few lines for the terminal. The configuration's comments have the details.
// What it calls cached is the advisor's forecast, which asks the functions that decide for real requests.

import { NAVIGATION_LINES } from "../../config/runtime/browser-fields.ts";
import { explainCause } from "../../config/runtime/causes.ts";
import { seconds } from "../../config/runtime/units.ts";
import type { Route } from "../../config/schema/schema.ts";
import { routeOf } from "../../edge/advice/evidence.ts";
import { forecastOf } from "../../edge/advice/forecast.ts";
import { hasFormToken } from "../../edge/advice/form-token.ts";
import { missOf } from "../../edge/advice/miss.ts";
import type { Probe } from "../../edge/advice/probes.ts";
import type { Lifetime } from "../../edge/http/freshness.ts";
import { routeForUrl } from "../../edge/request/cache-key.ts";
import { withoutPlatformCookies } from "../../edge/request/cookies.ts";
import { cookiesSetBy } from "../../edge/sharing/guest-cookies.ts";
import { detourFrom, RECIPE, whyNoSharedPages } from "../site/limits-of-help.ts";
import { HASHED_NAME } from "../site/long-lifetimes.ts";
import { probeOf } from "../site/probe.ts";
import { cookieNamesOf, fieldsOf, htmlOf, pathOnly } from "../site/response.ts";
import { isFromZoneCache, isThroughCloudflare } from "../site/zone-signs.ts";
import type { Advice } from "./advice.ts";
import { adviceOn, routesInUse } from "./advice.ts";
import { isPrivate, isPurgedByItself, lifetimeOn, ownSeconds } from "./lifetimes.ts";
import { type PlaceChoice, placeNotes, pointOf, regionsFor } from "./place.ts";
import { viteBaseOf } from "./programs.ts";
import type { Answers } from "./questions.ts";
import { listed, type Seen } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

/** What to say first if no answer would give the site's pages hits. */
export function whyNoHelp(survey: SiteSurvey): readonly string[] {
  if (survey.isApi) return [];
  const route = routesInUse(adviceOn(survey)).at(-1) as Route;
  const reason = whyNoSharedPages(
    survey.seen.map((one) => ({ path: one.path, response: one, cookies: cookieNamesOf(one), route })),
  );
  return reason === undefined ? [] : [`Meridian can cache this site's files, but not its pages: ${reason}.`, RECIPE];
}

/** What to say first if no region is near the server. */
export function detourOf(choice: PlaceChoice): readonly string[] {
  const detour = choice.kind === "unknown" ? undefined : detourFrom(pointOf(choice.place), regionsFor(choice));
  return detour === undefined ? [] : [`Meridian may make this site slower: ${detour}.`];
}

/** One line for the site, one for its host, and one for each way in which its pages and files are treated. */
export function summaryOf(survey: SiteSurvey, advice: Advice): readonly string[] {
  const { origin: url, seen, hasOnlyFiles } = survey;
  const { origin, names, routes } = advice;
  const last = routes.at(-1)?.route;
  const preset = last?.framework === undefined ? "" : `; the routes have framework: "${last.framework}"`;
  const good = seen.filter((one) => one.status === 200);
  const inUse = routesInUse(advice);
  const groups = Map.groupBy(good, (one) => treatmentOf(one, survey, inUse));
  return [
    row("Site", `${url}: ${names.join(", ") || "no framework detected"}${preset}`),
    row("Host", hostText(origin)),
    ...(seen.some(isThroughCloudflare)
      ? [row("Zone", "Cloudflare answers for the server, and may change its responses")]
      : []),
    ...[...groups].map(([treatment, group]) => treatmentRow(treatment, group)),
    // "Not cached: /downloads/" is only about the folder's page.
    ...(groups.has(BY_SOURCE.silent) && !groups.has(BY_SOURCE.heuristic) && !groups.has(BY_SOURCE.route)
      ? [row("Files", "those with Last-Modified are cached even without a TTL, for a tenth of their age at most")]
      : []),
    ...(last?.variantHeaders?.includes("Accept-Language")
      ? [row("Languages", "each language of a page is cached apart")]
      : []),
    ...(last?.key?.device || last?.variantHeaders?.includes("User-Agent")
      ? [row("Telephones", "they get other pages, which are cached apart")]
      : []),
    ...(hasOnlyFiles ? [row("Cookies", "unknown ones are ignored, because the site serves only files")] : []),
    ...(advice.removesNoIndex ? [row("Search", "the host's X-Robots-Tag: noindex is removed")] : []),
    ...editorsRows(inUse),
  ];
}

function editorsRows(routes: readonly Route[]): string[] {
  const saving = routes.filter(({ invalidation }) => invalidation === "site");
  const offices = saving.flatMap(({ mode, match: { paths = [], when } }) => (mode === "bypass" && !when ? paths : []));
  const named = offices.filter((path) => !path.endsWith("*")).join(", ");
  const texts = [
    named !== "" && `nothing at ${named} is cached, and a save there purges the pages`,
    saving.some(({ mode }) => mode === "cache") &&
      "a member's write purges the pages, but that of a guest without cookies only its own URL",
    saving.some(({ name }) => name === "wp-admin") &&
      "scheduled posts purge only with the plugin: docs/reference/recipes.md#wordpress",
  ];
  return texts
    .filter((text) => text !== false)
    .map((text, index) => (index === 0 ? row("Editors", text) : " ".repeat(LABEL_WIDTH) + text));
}

/** What the owner should know about the answers, given or not. */
export function hintsOn({ seen, door, isApi }: SiteSurvey, advice: Advice, { cachePages }: Answers): readonly string[] {
  if (seen.some((one) => viteBaseOf(one) !== undefined)) {
    return [
      cachePages
        ? "This is a development server, and a cached page hides your changes. Serve a build instead."
        : "A development server is not cached, so hot reload works. To see hits, serve a build.",
    ];
  }
  const routes = routesInUse(advice);
  if (cachePages) {
    const isRenewed =
      isPurgedByItself(seen, advice.names) || routes.some(({ invalidation }) => invalidation === "site");
    if (seen.some(({ path }) => HASHED_NAME.test(path)))
      return [
        "Pages name one build's files. After each deployment, run:  npx --no-install meridian purge --everything --keep-immutable",
      ];
    return isRenewed ? [] : ["Nothing purges the pages. To show a change at once:  npx meridian purge --everything"];
  }
  if (isApi) return ["This address answers with JSON. To cache an API, see docs/reference/recipes.md#an-api"];
  const wouldGain = (one: Seen): boolean => {
    const route = routeOf(routes, `http://${door}${one.path}`) as Route;
    const ttl = { ...route.ttl, pageSeconds: seconds(1) };
    return lifetimeOn(route, one).freshFor === 0 && lifetimeOn({ ...route, ttl }, one).source === "page";
  };
  return cachePages === undefined && seen.some(wouldGain)
    ? ["To let guests share pages for five minutes, run this again with:  --cache-pages --editors /admin --force"]
    : [];
}

/** The lines about the origin's place. */
export const placeSummary = (choice: PlaceChoice): readonly string[] =>
  placeNotes(choice).map((note, index) => (index === 0 ? row("Place", note) : " ".repeat(LABEL_WIDTH) + note));

const LABEL_WIDTH = 12;
const row = (label: string, text: string): string => `${`${label}:`.padEnd(LABEL_WIDTH)}${text}`;

function hostText({ url, host }: Advice["origin"]): string {
  if (host === "client") return "the site gets the name that the visitor used";
  if (host !== undefined) return `the site gets ${host} whichever name the visitor used, which suits only one site`;
  return `the site gets its own name, ${new URL(url).host}`;
}

/** A label and its reason. */
type Treatment = `${"Cached" | "Rechecked" | "Not cached" | "Unknown"}: ${string}`;

function treatmentRow(treatment: Treatment, group: readonly Seen[]): string {
  const colon = treatment.indexOf(":");
  return row(treatment.slice(0, colon), `${listed(group)} (${treatment.slice(colon + 2)})`);
}

const BY_SOURCE: Readonly<Record<Lifetime["source"], Treatment>> = {
  origin: "Cached: for as long as the site says",
  route: "Cached: for five minutes, because the site gives no TTL",
  page: "Cached: for five minutes, and an hour more while they are refreshed; alike in all countries",
  heuristic: "Cached: for a tenth of their age at most, because the site gives no TTL",
  stream: "Cached: for a second, because the stream may be live",
  silent: "Not cached: the site gives no TTL",
};

function treatmentOf(one: Seen, survey: SiteSurvey, routes: readonly Route[]): Treatment {
  const [first, next] = probesOf(one, survey);
  // The last route matches everything.
  const route = routeOf(routes, first.url) as Route;
  if (route.mode === "bypass") return "Not cached: their route bypasses the cache";
  const cause = missCauseOf(first, one, route);
  if (one.zoneSigns?.includes("browser-ttl") && ownSeconds(one) === undefined)
    return "Unknown: Cloudflare hides the server's TTL";
  const { source, isUsedUp } = lifetimeOn(route, one);
  if (source === "page" && hasFormToken(htmlOf(one), route)) return "Not cached: a form has a token";
  if (source === "page" && !one.isWhole) return "Unknown: only the beginning was read";
  if (cause === undefined && source === "origin" && isFromZoneCache(one))
    return "Cached: for as long as the site says, but Cloudflare may have raised that";
  if (cause === undefined)
    return isUsedUp
      ? "Rechecked: the site is asked each time whether they have changed, because their Age exceeds their TTL"
      : BY_SOURCE[source];
  if (isPrivate(one)) return "Not cached: the site forbids it";
  if (
    cause === "set-cookie" &&
    one.returning?.response.body === one.body &&
    missCauseOf(next, one, route) === undefined
  )
    return "Not cached: for new visitors, who get a cookie; returning ones get hits";
  if (!["stale", "no-freshness", "never-usable"].includes(cause)) return `Not cached: ${explainCause(cause).text}`;
  const seconds = ownSeconds(one);
  // The guess for a new file is still zero, but grows with its age.
  if (seconds === undefined) return BY_SOURCE[source === "heuristic" ? source : "silent"];
  return `Rechecked: the site is asked each time whether they have changed${seconds > 0 ? ", because it never purges" : ""}`;
}

const BROWSER = Object.fromEntries(NAVIGATION_LINES.map((line) => line.split(": ") as [string, string]));

/** A guest's first request for a URL, and the next one. */
function probesOf(one: Seen, { door, byLanguage }: SiteSurvey): readonly [first: Probe, next: Probe] {
  const { path, returning } = one;
  const url = `http://${door}${path}`;
  const needs = byLanguage.includes(one) ? ["accept-language"] : undefined;
  const first = probeOf(url, BROWSER, one);
  const next = returning && probeOf(url, { ...BROWSER, cookie: returning.cookie }, returning.response);
  return [
    { ...first, needs, isFirstVisit: true },
    { ...(next ?? first), needs },
  ];
}

/** Why requests like a probe of `one` would miss; undefined if they would be hits. */
function missCauseOf(probe: Probe, one: Seen, route: Route): string | undefined {
  const miss = missOf({ ...probe, route: routeForUrl(route, probe.url) });
  if (miss === undefined) return "new";
  const fillCookies = cookiesSetBy(withoutPlatformCookies(fieldsOf(one)), probe.at);
  const forecast = forecastOf({
    miss,
    route,
    path: pathOnly(one.path),
    requests: 1,
    counted: 1,
    fillCookies,
    isDoubted: false,
  });
  return forecast.kind === "miss" ? forecast.cause : undefined;
}
