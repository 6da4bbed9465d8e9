// Why returning visitors miss the cache, as Meridian's `Cache-Status` says. The words and their remedies are those of
// `meridian top` and the dashboard (config/runtime/causes.ts). A cause without a remedy is what the configuration intends.

import { explainCause } from "../../../../../config/runtime/causes.ts";
import { type CheckResult, ok, warning } from "../check-result.ts";
import type { ObservedUrl, SeenResponse } from "./observation.ts";

/** Why a response did not come from the cache; undefined if it did, or from a fill that it shared. */
export function missCauseOf({ fields }: SeenResponse): string | undefined {
  // Quoted keys may contain anything, and other caches have members of their own.
  const unquoted = (fields["cache-status"] ?? "").replace(/"(?:[^"\\]|\\.)*"/g, "");
  const members = unquoted.split(/,\s*/).filter((member) => member.startsWith("meridian-"));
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
export function missesOf({ through, plan }: ObservedUrl): CheckResult[] {
  const causes = through.flatMap((visits) => {
    const last = visits.at(-1);
    // Errors are reported as such, and the edge's own answers are no misses.
    if (last === undefined || last.status >= 400 || last.fields["cache-status"] === undefined) return [];
    const cause = missCauseOf(last);
    // A fill may end when its only client stops reading.
    return cause === undefined || (!last.isWhole && (cause === "new" || cause === "partial")) ? [] : [cause];
  });
  return [...new Set(causes)].map((cause) => {
    const { text, advice } = explainCause(cause);
    const cookies = cause.endsWith("cookie") ? [...(through[0].at(-1)?.cookies.keys() ?? [])] : [];
    const given = cookies.length === 0 ? "" : `; the site has set ${cookies.join(", ")}`;
    const detail = `no hit on the route ${plan.route.name} (${cause}): ${text}${given}`;
    return advice === undefined ? ok("site cache", detail) : warning("site cache", detail, advice);
  });
}
