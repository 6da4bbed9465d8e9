// Why returning visitors miss the cache, as Meridian's `Cache-Status` says. The words and their remedies are those of
// `meridian top` and the dashboard (config/runtime/causes.ts), unless the visits show more: the visitors are known to be
// guests, and the origin was asked which header it reads. A cause without a remedy is what the configuration intends.

import { explainCause } from "../../../../../config/runtime/causes.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import { headerAdvice } from "./header-advice.ts";
import { type Aspect, mediaTypeOf, type ObservedUrl, type SeenResponse } from "./observation.ts";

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

/** A result for each cause for which a guest's last request missed. */
export function missesOf(observed: ObservedUrl): CheckResult[] {
  const { through, plan } = observed;
  const keepsComparing = through.some(
    (visits) => visits.filter((visit) => missCauseOf(visit) === "compared").length > NORMAL_COMPARISONS,
  );
  return lastCauses(observed)
    .filter((cause) => cause !== "compared" || keepsComparing)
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
