// Why returning visitors miss the cache, as Meridian's `Cache-Status` says. The words and their remedies are those of
// `meridian top` and the dashboard (config/runtime/causes.ts), unless the visits show more: the visitors are known to be
// guests, and the origin was asked which header it reads. A cause without a remedy is what the configuration intends.
// Meridian cannot tell why two bodies differ, and names what the visitor sent. Equal requests to the origin can.

import { explainCause } from "../../../../../config/runtime/causes.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { headerAdvice, onRoute } from "./header-advice.ts";
import { type Aspect, mediaTypeOf, type ObservedUrl, type SeenResponse, type SeenVisit } from "./observation.ts";

/** Meridian's members of `Cache-Status`, the one nearest to the origin first. */
export function cacheStatusOf({ fields }: SeenResponse): string[] {
  // Quoted keys may contain anything, and other caches have members of their own.
  const unquoted = (fields["cache-status"] ?? "").replace(/"(?:[^"\\]|\\.)*"/g, "");
  return unquoted.split(/,\s*/).filter((member) => member.startsWith("meridian-"));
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

/** The causes for which the visitors' last requests for a URL missed. */
function lastCauses({ through }: ObservedUrl): string[] {
  const causes = through.flatMap((visits) => {
    const last = visits.at(-1);
    // Errors are reported as such, and the edge's own answers are no misses.
    if (last === undefined || last.status >= 400 || last.fields["cache-status"] === undefined) return [];
    const cause = missCauseOf(last);
    // A fill may end when its only client stops reading.
    return cause === undefined || (!last.isWhole && (cause === "new" || cause === "partial")) ? [] : [cause];
  });
  return [...new Set(causes)];
}

/** Whether Meridian is still finding out if the visitors' cookies change the response. */
export const isBeingCompared = (observed: ObservedUrl): boolean => lastCauses(observed).includes("compared");

const needsHeader = (cause: string): boolean => cause === "fill-differs" || cause === "fill-fails";

/** Whether the origin needs a header that shared fills lack, and can be asked which. */
export const isMissingHeader = (observed: ObservedUrl): boolean =>
  observed.direct[0].length > 0 && lastCauses(observed).some(needsHeader);

/** So many `compared` requests of one visitor are normal. */
const NORMAL_COMPARISONS = 4;

/** Whether the origin has answered two equal requests with different bodies. */
function changesByItself({ direct }: ObservedUrl): boolean {
  const cookiesOf = (visit: SeenVisit | undefined): string => JSON.stringify([...(visit?.cookies ?? [])]);
  return direct.some((visits) => {
    // A request has the cookies that the visit before it left.
    const requests = visits.slice(1).map((response, index) => ({ response, sent: cookiesOf(visits[index]) }));
    const whole = requests.filter(({ response }) => response.isWhole && response.status < 300);
    return whole.some((a) => whole.some((b) => a.sent === b.sent && a.response.body !== b.response.body));
  });
}

/** Whether a changing body is all that the visits show for this cause: no header or setting gives another reason. */
function isDueToChanges(cause: string, observed: ObservedUrl): boolean {
  if (!changesByItself(observed)) return false;
  const direct = observed.direct.flat();
  const isAlike = (aspect: Aspect): boolean => new Set(direct.map(aspect)).size === 1;
  switch (cause) {
    case "compared":
    case "cross-origin":
      return isAlike(outlineOf) && isAlike(({ fields }) => fields["access-control-allow-origin"] ?? "");
    case "cookie": {
      const variesByCookie = direct.some(({ fields }) => /(?:^|,)\s*cookie\s*(?:,|$)/i.test(fields.vary ?? ""));
      return isAlike(outlineOf) && !variesByCookie && observed.plan.route.unknownCookies !== "origin";
    }
    case "fill-differs":
      return observed.varied.every(({ response }) => direct.some((one) => outlineOf(one) === outlineOf(response)));
    default:
      return false;
  }
}

/** Whether returning guests get hits. The second one may miss because the body changes by itself. */
export function hasHits(observed: ObservedUrl): boolean {
  return observed.through.every((visits, visitor) => {
    const last = visits.at(-1);
    const cause = last && missCauseOf(last);
    return last !== undefined && (cause === undefined || (visitor === 1 && isDueToChanges(cause, observed)));
  });
}

/** What a body that changes by itself costs: a warning if the visitors have missed because of it. */
function changesOf(observed: ObservedUrl): CheckResult[] {
  const { through, plan } = observed;
  const changes = "the body changes by itself between equal requests, as with a nonce or a timing";
  const ignore = `list your logins in bypassCookies and preferences in key.cookies, and set unknownCookies: "ignore" ${onRoute(observed)}`;
  const compares = (plan.route.unknownCookies ?? "compare") === "compare";
  const causes = lastCauses(observed).filter((cause) => isDueToChanges(cause, observed));
  if (causes.length === 0) {
    const isCached = through.flat().some((visit) => cacheStatusOf(visit).some((member) => /;hit\b/.test(member)));
    const detail = `${changes}, so visitors with unknown cookies get no hits. To give them hits, ${ignore}`;
    return compares && isCached && changesByItself(observed) ? [ok("site cache", detail)] : [];
  }
  const steady = "Let the origin send the same body each time.";
  if (causes.includes("fill-differs")) return [warning("site cache", `${changes}, so it is not shared`, steady)];
  // The second guest requests everything but pages as a script of another site would.
  const isCrossSite = through[1].some((visit) => mediaTypeOf(visit) !== "text/html");
  const who = [compares && "visitors with unknown cookies", isCrossSite && "scripts of other sites"].filter(Boolean);
  const advice = [steady, compares && `Or ${ignore}.`, isCrossSite && "For other sites, set actions.cors."];
  const detail = `${changes}, so no comparison agrees, and ${who.join(" and ") || "some visitors"} get no hits`;
  return [warning("site cache", detail, advice.filter(Boolean).join(" ").slice(0, -1))];
}

/** A result for each cause for which a guest's last request missed, and one for a body that changes by itself. */
export const missesOf = (observed: ObservedUrl): CheckResult[] => [...changesOf(observed), ...otherMissesOf(observed)];

function otherMissesOf(observed: ObservedUrl): CheckResult[] {
  const { through, plan } = observed;
  const keepsComparing = through.some(
    (visits) => visits.filter((visit) => missCauseOf(visit) === "compared").length > NORMAL_COMPARISONS,
  );
  return lastCauses(observed)
    .filter((cause) => (cause !== "compared" || keepsComparing) && !isDueToChanges(cause, observed))
    .map((cause) => {
      const { text, advice } = explainToGuests(cause, observed);
      const detail = `no hit on the route ${plan.route.name} (${cause}): ${text}`;
      return advice === undefined ? ok("site cache", detail) : warning("site cache", detail, advice);
    });
}

const outlineOf: Aspect = (response) =>
  `${response.status} ${mediaTypeOf(response)} ${response.fields.location?.replace(/\?.*/, "")}`;

const UNLESS_LOGIN =
  "Never list a cookie in ignoreCookies that also holds logins: logged-in users would get the guests' pages. npx meridian doctor --cookie checks that";

function explainToGuests(cause: string, observed: ObservedUrl): ReturnType<typeof explainCause> {
  const { text, advice } = explainCause(cause);
  if (needsHeader(cause)) return { text, advice: headerAdvice(observed, outlineOf) ?? advice };
  const cookies = [...(observed.through[0].at(-1)?.cookies.keys() ?? [])].join(", ");
  if (cookies === "" || !(cause.endsWith("cookie") || cause === "compared")) return { text, advice };
  if (cause === "bypass-cookie") {
    return {
      text: `the site gives guests a cookie that counts as a login; it has set ${cookies}`,
      advice: `Let the origin start a session only when it needs one, at a login or on a page with a form. ${UNLESS_LOGIN}`,
    };
  }
  const caution = advice?.includes("ignoreCookies") ? ` ${UNLESS_LOGIN}` : "";
  return { text: `${text}; the site has set ${cookies}`, advice: advice && advice + caution };
}
