// The page's data: the control API's responses, with the types of the API's own schemas. Only types are imported, so
// the page contains no schema library. Values derived from a response are here too. Instants in responses are from the
// responding region's clock, in ISO 8601.

import { isJsonObject } from "../../config/runtime/parse-json.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Responses } from "./responses.ts";

export type RegionList = Responses["regions"];
export type Region = RegionList["regions"][number];
export type LostRegion = NonNullable<RegionList["lostRegions"]>[number];
export type CutLink = NonNullable<RegionList["cutLinks"]>[number];
/** The traffic counters at one instant, from `GET /v1/stats`. */
export type Sample = Responses["stats"];
/** One region's traffic since its counters started. */
export type RegionReport = Sample["regions"][number];
/** One interval of the cluster's traffic over time. It lasts `sampleSeconds`. */
export type Span = Sample["total"]["series"][number];
/** The site's traffic in the last hour or day. */
export type SiteTraffic = Responses["traffic"];
export type SpanFigures = SiteTraffic["total"];
export type UrlRow = SiteTraffic["urls"][number];
export type Purge = Responses["receipt"];
export type RefillResult = NonNullable<Purge["refill"]>;
export type DryRun = Responses["dryRun"];
export type TopLists = Responses["top"];
export type PageExplanation = Responses["explain"];
export type PageTailEvent = Responses["tailLine"];
export type ConfigVersions = Responses["config"];

/**
 * A region's possible states. `drained`: an operator took it out of service. `unreachable`: it did not respond to the
 * API. `lost`: no other region reaches it either.
 */
export const HEALTHS = ["live", "drained", "unreachable", "lost"] as const;
export type PageHealth = (typeof HEALTHS)[number];

export function healthOf({ id, status, drained }: Region, lost: readonly LostRegion[] = []): PageHealth {
  if (lost.some(({ region }) => region === id)) return "lost";
  if (status === "unreachable") return "unreachable";
  return drained ? "drained" : "live";
}

/** Parses a timestamp from an API response. */
export const instantOf = (text: string): EpochMillis => epochMillis(Date.parse(text));

/** The report of region `id`; undefined if it did not respond. */
export const reportOf = (sample: Sample | undefined, id: string): RegionReport | undefined =>
  sample?.regions.find(({ region, reachable }) => region === id && reachable);

/** A purge's scopes in one list, the broadest first; `everything` has no value. */
export function scopesOf({ scopes }: Purge): readonly { readonly kind: string; readonly value: string }[] {
  const listed = (kind: string, values: readonly string[]) => values.map((value) => ({ kind, value }));
  return [
    ...(scopes.everything ? [{ kind: "everything", value: "" }] : []),
    ...listed("host", scopes.hosts),
    ...listed("prefix", scopes.prefixes),
    ...listed("tag", scopes.tags),
    ...listed("url", scopes.urls),
  ];
}

/** How many scopes a purge has besides its first, including those that the API omitted from a shortened receipt. */
export const furtherScopesOf = (purge: Purge): number =>
  Object.values(purge.omittedScopes ?? {}).reduce((sum, count) => sum + count, scopesOf(purge).length - 1);

/** A failed request, as an RFC 9457 problem. `status` 0: no response arrived. */
export interface PageProblem {
  readonly status: number;
  /** The API's error code. Absent if something else responded, such as a firewall. */
  readonly code?: string;
  readonly title: string;
  readonly detail?: string;
  /** Errors in single fields, by JSON pointer into the request body. */
  readonly errors: readonly { readonly pointer: string; readonly detail: string }[];
  /** Set if the request was for a change, and was neither confirmed nor refused. */
  readonly mayHaveHappened?: true;
}

/**
 * Whether a request was refused, and so changed nothing. A 5xx is no refusal: a hub may have saved the change before the
 * response was lost, or before too few other hubs confirmed it.
 */
export const isRefusal = ({ status }: PageProblem): boolean => status >= 300 && status < 500;

/** The outcome of a request: the response, or why there is none. */
export type PageResult<Value> =
  { readonly kind: "value"; readonly value: Value } | { readonly kind: "problem"; readonly problem: PageProblem };

/**
 * The API responses that single panels display. A failed request is reported in that panel only. Each is absent until
 * it has arrived.
 */
export type ViewResponses = {
  readonly [Name in "traffic" | "top" | "config" | "audit" | "tokens"]?: PageResult<Responses[Name]>;
};

/**
 * Reads an `application/problem+json` body; anything else, such as a proxy's page, becomes a problem with only the
 * status.
 */
export function problemOf(status: number, body: unknown): PageProblem {
  const entry = isJsonObject(body) ? body : {};
  const errors = Array.isArray(entry.errors) ? entry.errors.filter(isJsonObject) : [];
  return {
    status,
    ...(typeof entry.code === "string" && { code: entry.code }),
    title: typeof entry.title === "string" ? entry.title : `The status was ${status}`,
    ...(typeof entry.detail === "string" && { detail: entry.detail }),
    errors: errors.flatMap(({ pointer, detail }) =>
      typeof pointer === "string" && typeof detail === "string" ? [{ pointer, detail }] : [],
    ),
  };
}
