// The query of `GET /v1/explain`, and the words of its response (explanation-schema.ts). The edge computes an
// explanation with the same functions that serve requests. Nothing is fetched from an origin or stored for it.

import type { VersionContent, VersionId } from "../version.ts";

export interface ExplainQuery {
  readonly url: string;
  /** Where the client is, as in `Meridian-From`: a country, an address or `lat,long`. Absent: an unknown place. */
  readonly from?: string;
  readonly method: string;
  /** The client's request headers, which may select a variant or be a part of the key. */
  readonly headers?: readonly (readonly [string, string])[];
  /** The request's body, for requests that are cached by their body. */
  readonly content?: string;
  /** The version of the configuration to explain; by default the present one. */
  readonly version?: VersionContent & { readonly id: VersionId };
  /** Whether to query every region for what it has stored. */
  readonly live?: boolean;
}

/** Why a response is not written to disk: its size, being a range, its `Cache-Groups`, or its short lifetime. */
export const MEMORY_ONLY = ["large", "part", "groups", "short-lived"] as const;
export type MemoryOnly = (typeof MEMORY_ONLY)[number];

/** Why edges keep no copy of a response. */
export const NOT_COPIED_BECAUSE = ["uncached", "route", "residency", "private", "cut-off", "large", "changed"] as const;
export type NotCopied = (typeof NOT_COPIED_BECAUSE)[number];

/** The kinds of rule that can depend on a visitor's country. */
export const COUNTRY_RULES = ["route", "access", "key"] as const;
export type CountryRule = (typeof COUNTRY_RULES)[number];

/** Why other regions do not fetch a stored response, although its route has `warmRegions` (edge/shard/warming.ts). */
export const NOT_WARMED = [
  "replicas",
  "resized",
  "status",
  "no-file",
  "short-lived",
  "not-brief",
  "served-stale",
  "large",
  "selected",
] as const;
export type NotWarmed = (typeof NOT_WARMED)[number];
