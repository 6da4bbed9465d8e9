// Says in one sentence what the next request to a region would get, from what the region's shard and the shield have
// stored.

import { explainCause } from "../../../config/runtime/explain/causes.ts";
import type { Explanation, LiveRegion, StoredVariant } from "../../../config/runtime/explain/explanation-schema.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Inspection } from "../../shard/inspect.ts";

/**
 * What a region's shard reports; `silent` if it did not respond, `excluded` if the route's residency excludes the
 * region.
 */
export type InspectedRegion = Inspection | "silent" | "excluded";

/** Where a request for a URL goes if the region cannot serve it. */
export interface Beyond {
  /** The response that the edge generates itself, if any. */
  readonly edgeAnswer?: Explanation["edgeAnswer"];
  /** Whether a cache takes part in the request at all. */
  readonly isCached: boolean;
  /** The region of the shield, and whether the shield has a fresh response, in any encoding. */
  readonly shield: RegionId | undefined;
  readonly isAtShield: boolean;
  /** Why the shield would send the whole request to the origin. */
  readonly wholeAtShield?: string | undefined;
}

export function nextResponse(region: RegionId, report: InspectedRegion, beyond: Beyond): LiveRegion["next"] {
  const { edgeAnswer } = beyond;
  if (edgeAnswer !== undefined) {
    return { outcome: "edge", text: `Nothing: the edge responds with ${edgeAnswer.status} (${edgeAnswer.reason}).` };
  }
  if (report === "excluded")
    return { outcome: "elsewhere", text: "Nothing: the route's residency excludes the region." };
  if (!beyond.isCached) return { outcome: "bypass", text: "The origin's own response, because no cache takes part." };
  if (report === "silent") {
    return {
      outcome: "elsewhere",
      text: "Nothing: the region does not respond, so the next region serves its clients.",
    };
  }
  if (report.trust === "refuse") {
    return { outcome: "error", text: "An error (503), because the region is cut off and the route then refuses." };
  }
  const whole = wholeResponse(report, beyond);
  if (whole !== undefined) return whole;
  const isStored = report.lookup === "fresh" || report.lookup === "stale";
  if (!isStored && report.isInAnyCoding && report.trust === "full" && contactsOrigin(region, beyond)) {
    return { outcome: "hit", text: "A stored response, in another content encoding." };
  }
  const own = report.stored.find(({ matches }) => matches);
  const { response, source } = sourceOf(region, beyond);
  const fetched = (why: string) => ({ outcome: "fetched", text: `${response}, because ${why}.` }) as const;
  const confirmed = (why: string) =>
    ({ outcome: "confirmed", text: `The stored response if ${source} confirms it, because ${why}.` }) as const;
  switch (report.lookup) {
    case "fresh":
      return { outcome: "hit", text: `The stored response, from ${own?.tiers[0] ?? "memory"}.` };
    case "stale":
      return { outcome: "stale", text: "The stored response, although it is stale; a new one is fetched meanwhile." };
    case "expired":
      return confirmed("it has expired");
    case "soft-purged":
      return confirmed(`${purgeOf(own, "soft")} has made it stale`);
    case "unproven":
      return confirmed("the region is cut off and may have missed a purge");
    case "insisted":
      return confirmed("the response or the request demands that");
    case "purged":
      return fetched(`${purgeOf(own, "hard")} has invalidated the stored one`);
    case "other-variant":
      return fetched(`those stored here are for other values of ${selectingHeaders(report.stored)}`);
    case "unshared":
      return {
        outcome: "fetched",
        text: "An uncached response from the origin, because the last one could not be shared.",
      };
    case "absent":
      return fetched("none is stored here");
  }
}

/**
 * The prediction for `explain` if the next request would be forwarded with all its headers and cookies. Otherwise
 * undefined.
 */
function wholeResponse(report: Inspection, { isAtShield, wholeAtShield }: Beyond): LiveRegion["next"] | undefined {
  // The shield decides again about a region's scout, and may know more.
  const isScout = report.wholeBy !== undefined && report.lookup !== "unshared";
  const cause = isScout ? wholeAtShield : report.wholeBy;
  if (cause === undefined) {
    const isPassedOver = isScout && (report.lookup === "fresh" || report.lookup === "stale");
    const text = `A response from the ${isAtShield ? "shield" : "origin"}, to compare with the one that is stored here.`;
    return isPassedOver ? { outcome: "fetched", text } : undefined;
  }
  const purge =
    report.lookup === "purged" ? ` Also, ${purgeOf(report.stored[0], "hard")} has invalidated the stored one.` : "";
  return {
    outcome: "fetched",
    cause,
    text: `An uncached response from the origin: ${explainCause(cause).text}.${purge}`,
  };
}

/** Describes the response that is fetched if the region cannot serve the request, and the source of that response. */
function sourceOf(region: RegionId, beyond: Beyond): Record<"response" | "source", string> {
  if (contactsOrigin(region, beyond)) return { response: "A new response from the origin", source: "the origin" };
  const { shield, isAtShield } = beyond;
  const source = `the shield in ${shield}`;
  if (isAtShield) return { response: `The response that ${source} has stored`, source };
  return { response: `A new response from the origin, through ${source}`, source };
}

const contactsOrigin = (region: RegionId, { shield }: Beyond): boolean => shield === undefined || shield === region;

function purgeOf(variant: StoredVariant | undefined, severity: "soft" | "hard"): string {
  const purge = variant?.purges.find(({ known, soft }) => !known && soft === (severity === "soft"));
  return purge === undefined ? "a purge" : `purge ${purge.id} (${purge.scope})`;
}

const selectingHeaders = (stored: readonly StoredVariant[]): string =>
  [...new Set(stored.flatMap(({ selectedBy }) => Object.keys(selectedBy)))].join(", ");
