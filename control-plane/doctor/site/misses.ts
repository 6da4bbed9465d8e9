// Reports why returning visitors miss the cache, according to `Cache-Status`. The remedies come from the advisor
// (hit-advice.ts), or else are the general ones (config/runtime/explain/causes.ts). A miss without a remedy is
// intended. Meridian blames a cookie or `Origin` whenever a visitor's own response differs from the cached one. The body
// may really differ on every request, or the cached response may be outdated, so the doctor repeats requests to tell
// these apart.

import { adviceBody, adviceHeading } from "../../../config/runtime/explain/advice.ts";
import type { Advice } from "../../../config/runtime/explain/advice-schema.ts";
import { explainCause, generalRemedyOf, isAdvised } from "../../../config/runtime/explain/causes.ts";
import { STRANGER_ADDRESS } from "../../../edge/request/forwarded.ts";
import { isDisagreement } from "../../../edge/sharing/reasons.ts";
import { mediaTypeOf, type SeenResponse, variesBy } from "../../site/response.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { type Aspect, type ObservedUrl, type SeenVisit, stableValue, VISITORS } from "./observation.ts";

/** Meridian's members of `Cache-Status`, the one nearest to the origin first. */
export function cacheStatusOf({ headers }: SeenResponse): string[] {
  // Quoted strings are removed before splitting, because they may contain commas.
  const unquoted = (headers["cache-status"] ?? "").replace(/"(?:[^"\\]|\\.)*"/g, "");
  return unquoted.split(/,\s*/).filter((member) => /^meridian-(?!image;)/.test(member));
}

/** Why a response did not come from the cache; undefined if it did, or from a fill that it shared. */
export function missCauseOf(response: SeenResponse): string | undefined {
  const members = cacheStatusOf(response);
  if (members.some((member) => /;hit\b/.test(member))) return undefined;
  const details = members.flatMap((member) => /;detail=([\w-]+)/.exec(member)?.[1] ?? []);
  const detail = details.findLast((word) => word !== "shield-error");
  const nearest = members.at(-1) ?? "";
  if (/;fwd-status=5/.test(nearest) && !detail?.startsWith("origin-")) return "origin-error";
  if (detail !== undefined || /;collapsed\b/.test(nearest)) return detail;
  const reason = /;fwd=([\w-]+)/.exec(nearest)?.[1] ?? "bypass";
  return reason === "uri-miss" ? "new" : reason;
}

/** The causes for which these visitors' last requests for a URL missed. */
function lastCauses({ through }: { readonly through: readonly (readonly SeenVisit[])[] }): string[] {
  const causes = through.flatMap((visits) => {
    const last = visits.at(-1);
    // Neither errors nor the edge's own responses count as misses.
    if (last === undefined || last.status >= 400 || last.headers["cache-status"] === undefined) return [];
    const cause = missCauseOf(last);
    // The causes `new` and `partial` are ignored if the doctor stopped reading the body, which may have cancelled the
    // fill.
    return cause === undefined || (!last.isWhole && (cause === "new" || cause === "partial")) ? [] : [cause];
  });
  return [...new Set(causes)];
}

/** Whether Meridian is still finding out if the visitors' cookies change the response. */
export const isBeingCompared = (observed: ObservedUrl): boolean => lastCauses(observed).includes("compared");

/** Whether a URL's misses suggest that the origin's response depends on a request header that fills do not send. */
export function isMissingHeader(observed: ObservedUrl): boolean {
  const causes = observed.direct[0].length > 0 ? lastCauses(observed) : [];
  const [first, second] = observed.direct.map((visits) => stableValue(visits, ({ body }) => body));
  const guestsDiffer = first !== undefined && second !== undefined && first !== second;
  return causes.some((cause) => isDisagreement(cause) || (guestsDiffer && isAdvised(cause)));
}

/** Whether the origin has returned different bodies for two equal requests. */
export function changesByItself({ direct }: ObservedUrl): boolean {
  const cookiesOf = (visit: SeenVisit | undefined): string => JSON.stringify([...(visit?.cookies ?? [])]);
  return direct.some((visits) => {
    // Each request was sent with the cookies that the visitor had after the previous response.
    const requests = visits.slice(1).map((response, index) => ({ response, sent: cookiesOf(visits[index]) }));
    const whole = requests.filter(({ response }) => response.isWhole && response.status < 300);
    return whole.some((a) => whole.some((b) => a.sent === b.sent && a.response.body !== b.response.body));
  });
}

/**
 * Whether a miss with this cause is explained only by a body that changes between equal requests, and not by a header
 * or a setting.
 */
function isDueToChanges(cause: string, observed: ObservedUrl): boolean {
  if (!changesByItself(observed)) return false;
  const direct = observed.direct.flat();
  const isAlike = (aspect: Aspect): boolean => new Set(direct.map(aspect)).size === 1;
  switch (cause) {
    case "compared":
    case "cross-origin":
      return isAlike(outlineOf) && isAlike(({ headers }) => headers["access-control-allow-origin"] ?? "");
    case "cookie":
      return isAlike(outlineOf) && comparesCookies(observed);
    case "fill-differs":
      return observed.varied.every(({ response }) => direct.some((one) => outlineOf(one) === outlineOf(response)));
    default:
      return false;
  }
}

/** Whether comparisons decide if a visitor with unknown cookies gets hits, and not `Vary` or the route. */
const comparesCookies = ({ direct, plan }: ObservedUrl): boolean =>
  !direct.flat().some((visit) => variesBy(visit).includes("cookie")) && plan.route.unknownCookies !== "origin";

/** Whether a guest's last request missed because a comparison has blamed its cookies or its `Origin`. */
export function isBlamed(observed: ObservedUrl, visitor: 0 | 1): boolean {
  const last = observed.through[visitor].at(-1);
  const cause = last && missCauseOf(last);
  return cause === "cross-origin" || (cause === "cookie" && comparesCookies(observed));
}

const contentOf: Aspect = (response) =>
  `${outlineOf(response)} ${response.headers["access-control-allow-origin"]} ${response.body}`;

/** Whether the cache had nothing for this request's URL. A response that it stores afterwards is current. */
const foundNothing = (response: SeenResponse | undefined): boolean =>
  response !== undefined && /;fwd=uri-miss\b/.test(cacheStatusOf(response)[0] ?? "");

/**
 * Whether a guest's miss is due to an outdated cached response. The origin then responds alike with and without the
 * guest's cookies and `Origin`. The cached response is from before the doctor ran, and none that the origin still sends.
 */
export function isDueToStaleness({ direct, through, varied, bare = [] }: ObservedUrl, visitor: 0 | 1): boolean {
  const without = bare.find((one) => one.visitor === visitor);
  if (without === undefined || foundNothing(through[0][0])) return false;
  const cached = without.through;
  // A page that prints the address of fills differs from every visitor's, however new it is.
  if (missCauseOf(cached) !== undefined || cached.body.includes(STRANGER_ADDRESS)) return false;
  const isInnocent = stableValue(direct[visitor], contentOf) === contentOf(without.direct);
  // The guest's own miss counts too, because a route or a hook may change what the origin sends.
  const current = [...direct.flat(), ...varied.map(({ response }) => response), ...through[visitor].slice(-1)];
  return isInnocent && !current.map(contentOf).includes(contentOf(cached));
}

/** The advice for a cached response that the origin no longer sends. */
export const OUTDATED_ADVICE =
  "The cached response is probably outdated. Remove it with npx meridian purge URL, then run this again";

const OUTDATED = warning(
  "site cache",
  "the origin's response differs from the cached one, so visitors with a new cookie or from another site get no hits",
  OUTDATED_ADVICE,
);

/**
 * Whether the doctor's two test visitors both got a hit on their last request. The second visitor may miss if the body
 * changes on every request, which defeats cookie comparisons.
 */
export function hasHits(observed: ObservedUrl): boolean {
  return observed.through.every((visits, visitor) => {
    const last = visits.at(-1);
    const cause = last && missCauseOf(last);
    return last !== undefined && (cause === undefined || (visitor === 1 && isDueToChanges(cause, observed)));
  });
}

/** Whether a miss is due to a body that changes by itself, and no setting for cookies would help. */
export const isAboutChanges = (cause: string, observed: ObservedUrl): boolean =>
  (cause === "fill-differs" || cause === "cross-origin") && isDueToChanges(cause, observed);

const CHANGES = "the body changes by itself between equal requests, as with a nonce or a timing";
const STEADY = "Let the origin send the same body each time";

/** Rewords general advice so that it does not tell the reader of the doctor's report to run `doctor`. */
export const withoutDoctor = (advice: string): string =>
  advice
    .replace(/npx meridian doctor queries every origin/, "npx meridian logs --status 5xx shows how its requests fail")
    .replaceAll("npx meridian doctor", "this report");

export const adviceResult = (advice: Advice): CheckResult =>
  warning("site cache", adviceHeading(advice), adviceBody(advice).join("\n"));

/** A result for each reason why a guest's last request missed, unless `advice` already covers that reason. */
export function missesOf(observed: ObservedUrl, advice: readonly Advice[]): CheckResult[] {
  const { route } = observed.plan;
  const hasAdvice = (cause: string): boolean =>
    advice.some((one) => one.route === route.name && one.causes.includes(cause));
  const outdated = VISITORS.filter((visitor) => isDueToStaleness(observed, visitor));
  const others = VISITORS.filter((visitor) => !outdated.includes(visitor));
  const causes = lastCauses({ through: others.map((visitor) => observed.through[visitor]) });
  const results = causes.flatMap((cause) => {
    if (cause === "fill-differs" && isAboutChanges(cause, observed))
      return warning("site cache", `${CHANGES}, so it is not shared`, STEADY);
    if (isAboutChanges(cause, observed))
      return warning(
        "site cache",
        `${CHANGES}, so scripts of other sites get no hits`,
        `${STEADY}, or set actions.cors`,
      );
    if (hasAdvice(cause) || cause === "compared") return [];
    const detail = `no hit on the route ${route.name} (${cause}): ${explainCause(cause).text}`;
    const remedy = generalRemedyOf(cause);
    return remedy === undefined ? ok("site cache", detail) : warning("site cache", detail, withoutDoctor(remedy));
  });
  if (outdated.length > 0) return [OUTDATED, ...results];
  const isUnnoticed =
    causes.length === 0 &&
    !route.sameForAll &&
    (route.unknownCookies ?? "compare") === "compare" &&
    changesByItself(observed);
  const isCached = observed.through.flat().some((visit) => /;hit\b/.test(cacheStatusOf(visit).join()));
  const note = ok("site cache", `${CHANGES}, so visitors with unknown cookies get no hits`);
  return isUnnoticed && isCached && !hasAdvice("cookie") ? [note] : results;
}

/** Returns a response's status, media type and redirect target as one string, for comparing responses. */
export const outlineOf: Aspect = (response) =>
  `${response.status} ${mediaTypeOf(response)} ${response.headers.location?.replace(/\?.*/, "")}`;
