// Answers "is this URL cached, and if not, why?" in a sentence, from its explanation. `meridian explain` and the
// dashboard both begin with it. Only types are imported from the schemas, so the dashboard contains no schema library.

import { explainCause, generalRemedyOf, isOfKind } from "../../../config/runtime/explain/causes.ts";
import { errorText } from "../../../config/runtime/explain/errors.ts";
import type { StoredVariant } from "../../../config/runtime/explain/explanation-schema.ts";
import type { ApiExplanation } from "./explanation.ts";
import { failuresOf } from "./site-problem.ts";
import type { TrafficResponse } from "./traffic.ts";

export interface UrlVerdict {
  /** `good` if the URL is a hit in some region, or if the edge itself responds without an error. */
  readonly tone: "good" | "warn" | "bad";
  readonly sentence: string;
  /** General advice if the URL is not cached. Site-specific advice is in the explanation's `advice`. */
  readonly remedy?: string | undefined;
}

/** Any cacheable URL has the other causes now and then, so they say nothing about its next request. */
const isLasting = (cause: string | undefined): cause is string =>
  cause !== undefined && !isOfKind(cause, "first-visit", "passing");

const notCached = (cause: string): UrlVerdict => ({
  tone: "warn",
  sentence: `Not cached: ${explainCause(cause).text}.`,
  remedy: generalRemedyOf(cause),
});

type Row = TrafficResponse["urls"][number];

/** A URL's latest 4xx or 5xx. `why` is absent for a 4xx from the origin. */
export function latestErrorOf({
  latestError,
  latestClientError,
  mainCause,
}: Row): { at: string; status: number; why?: string | undefined } | undefined {
  if (latestError !== undefined && (latestClientError === undefined || latestError.at >= latestClientError.at))
    return { ...latestError, why: latestError.mainCause?.text };
  // The URL's main cause may be that of its earlier 5xx.
  const isOwn = mainCause && mainCause.cause !== latestError?.mainCause?.cause && errorText(mainCause.cause);
  return latestClientError && { ...latestClientError, why: isOwn ? mainCause.text : undefined };
}

/** Whether a URL counts as failing: its latest response was an error, or over a tenth of its responses were. */
export const isFailing = (row: Row): boolean => failuresOf(row) > (row.status >= 400 ? 0 : row.requests / 10);

/** What purges have done to a stored response; undefined if none affects it. Its TTL then says nothing. */
export function purgedAs({ purges }: Pick<StoredVariant, "purges">): "purged" | "soft-purged" | undefined {
  const later = purges.filter(({ known }) => !known);
  if (later.length === 0) return undefined;
  return later.every(({ soft }) => soft) ? "soft-purged" : "purged";
}

/** Whether the caller has named a known place. Otherwise an explanation assumes that of the control API's region. */
export const hasPlace = ({ client }: ApiExplanation): boolean => client.source !== "region";

/** The place of an explanation's visitor, such as `in JP`. */
export function placeOfVisitor(explanation: ApiExplanation): string {
  const { country, coordinates } = explanation.client;
  if (country !== undefined) return `in ${country}`;
  return hasPlace(explanation) ? `at ${coordinates.latitude},${coordinates.longitude}` : "in an unknown place";
}

/** The client that `NAVIGATION_LINES` stand for. Other clients may get another variant of the response. */
export const ASSUMED_BROWSER = "a browser without cookies that, unlike plain curl, sends Accept-Encoding";

/** Says in one sentence whether a URL is cached. `formatSeconds` formats a duration. */
export function urlVerdictOf(explanation: ApiExplanation, formatSeconds: (seconds: number) => string): UrlVerdict {
  const verdict = verdictForClient(explanation, formatSeconds);
  const { byCountry, client } = explanation;
  if (byCountry === undefined) return verdict;
  const where = client.country === undefined ? "without a country" : `in ${client.country}`;
  return { ...verdict, sentence: `${verdict.sentence} (For a visitor ${where}.)` };
}

function verdictForClient(explanation: ApiExplanation, formatSeconds: (seconds: number) => string): UrlVerdict {
  const { edgeAnswer: edgeResponse, regions, cause, mode, route, method, key, live, recentCause } = explanation;
  if (edgeResponse !== undefined) {
    const { status, text } = edgeResponse;
    return { tone: status < 400 ? "good" : "warn", sentence: `Meridian itself responds with ${status}: ${text}` };
  }
  if (cause !== undefined) return notCached(cause);
  if (mode === "bypass" || key === undefined)
    return { tone: "warn", sentence: `Never cached: the route ${route} sends such a ${method} to the origin.` };
  if (live === undefined) return { tone: "warn", sentence: `The route ${route} caches it if the origin allows that.` };

  const holders = live.filter(({ next }) => next.outcome === "hit" || next.outcome === "stale");
  if (holders.length > 0) {
    const unpurged = holders.flatMap(({ stored }) => stored).filter((variant) => !purgedAs(variant));
    const fresh = Math.max(...unpurged.map(({ freshSeconds }) => freshSeconds));
    const until = fresh > 0 ? `fresh for another ${formatSeconds(fresh)}` : "stale, and served while it is renewed";
    return { tone: "good", sentence: `Cached in ${holders.map(({ region }) => region).join(", ")}: ${until}.` };
  }
  const known = live.map(({ next }) => next.cause).find(isLasting);
  if (known !== undefined) return notCached(known);
  const former = live.find(({ stored, next }) => stored.length > 0 || next.outcome === "error");
  if (former !== undefined) {
    const { region, next } = live.find((one) => one.region === regions[0]?.region) ?? former;
    const gets = next.text.charAt(0).toLowerCase() + next.text.slice(1);
    return { tone: "warn", sentence: `No hit at the moment. The next request in ${region} gets ${gets}` };
  }
  if (recentCause === "method")
    return { ...notCached(recentCause), sentence: "Not cached yet: its recent requests were not GETs." };
  if (isLasting(recentCause)) return notCached(recentCause);
  if (live.some(({ state }) => state === "silent"))
    return { tone: "warn", sentence: "Not cached in the regions that respond." };
  return { tone: "warn", sentence: "Not cached at the moment. The next requests cache it, if the origin allows that." };
}
