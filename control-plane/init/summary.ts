// What `init` recognized and decided, in a few lines for the terminal. The configuration's comments have the details.
// What it calls cached is the advisor's forecast, which asks the functions that decide for real requests.

import { explainCause } from "../../config/runtime/causes.ts";
import type { Route } from "../../config/schema/schema.ts";
import { routeOf } from "../../edge/advice/evidence.ts";
import { forecastOf } from "../../edge/advice/forecast.ts";
import { missOf } from "../../edge/advice/miss.ts";
import type { Probe } from "../../edge/advice/probes.ts";
import type { Lifetime } from "../../edge/http/freshness.ts";
import { routeForUrl } from "../../edge/request/cache-key.ts";
import { withoutPlatformCookies } from "../../edge/request/cookies.ts";
import { cookiesSetBy } from "../../edge/sharing/guest-cookies.ts";
import { fieldsOf, pathOnly } from "../site/response.ts";
import { isFromZoneCache, isThroughCloudflare } from "../site/zone-signs.ts";
import type { Advice } from "./advice.ts";
import { routesInUse } from "./advice.ts";
import { probesOf } from "./hit-advice.ts";
import { isPrivate, lifetimeOn, ownSeconds } from "./lifetimes.ts";
import { type PlaceChoice, placeNotes } from "./place.ts";
import { listed, type Seen } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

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
    row("Site", `${url}: ${names.join(", ") || "no program recognized"}${preset}`),
    row("Host", hostText(origin)),
    ...(seen.some(isThroughCloudflare)
      ? [row("Zone", "Cloudflare answers for the server, and may change its responses")]
      : []),
    ...[...groups].map(([treatment, group]) => treatmentRow(treatment, group)),
    ...(last?.variantHeaders === undefined ? [] : [row("Languages", "each language of a page is cached apart")]),
    ...(hasOnlyFiles ? [row("Cookies", "unknown ones are ignored, because the site serves only files")] : []),
  ];
}

/** The lines about the origin's place. */
export const placeSummary = (choice: PlaceChoice): readonly string[] =>
  placeNotes(choice).map((note, index) => (index === 0 ? row("Place", note) : " ".repeat(LABEL_WIDTH) + note));

const LABEL_WIDTH = 12;
const row = (label: string, text: string): string => `${`${label}:`.padEnd(LABEL_WIDTH)}${text}`;

function hostText({ url, host }: Advice["origin"]): string {
  if (host === "client") return "the site gets the name that the visitor used";
  if (host !== undefined) return `the site gets ${host}, the name by which its server knows it`;
  return `the site gets its own name, ${new URL(url).host}`;
}

/** A label and its reason. */
type Treatment = `${"Cached" | "Checked" | "Not cached" | "Unknown"}: ${string}`;

function treatmentRow(treatment: Treatment, group: readonly Seen[]): string {
  const colon = treatment.indexOf(":");
  return row(treatment.slice(0, colon), `${listed(group)} (${treatment.slice(colon + 2)})`);
}

const BY_SOURCE: Readonly<Record<Lifetime["source"], Treatment>> = {
  origin: "Cached: for as long as the site says",
  route: "Cached: for five minutes, because the site gives no lifetime",
  page: "Cached: for five minutes, because the site gives no lifetime",
  heuristic: "Cached: for a tenth of their age at most, because the site gives no lifetime",
  stream: "Cached: for a second, because the stream may be live",
  silent: "Not cached: the site gives no lifetime",
};

function treatmentOf(one: Seen, survey: SiteSurvey, routes: readonly Route[]): Treatment {
  const [first, next] = probesOf(one, survey);
  // The last route matches everything.
  const route = routeOf(routes, first.url) as Route;
  const cause = missCauseOf(first, one, route);
  if (one.zoneSigns?.includes("browser-ttl") && ownSeconds(one) === undefined)
    return "Unknown: Cloudflare hides the server's lifetime";
  const { source, isUsedUp } = lifetimeOn(route, one);
  if (cause === undefined && source === "origin" && isFromZoneCache(one))
    return "Cached: for as long as the site says, but Cloudflare may have raised that";
  if (cause === undefined)
    return isUsedUp
      ? "Checked: with the site for each request, because their Age exceeds their lifetime"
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
  if (seconds === undefined) return BY_SOURCE.silent;
  return `Checked: with the site for each request${seconds > 0 ? ", because it never purges" : ""}`;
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
