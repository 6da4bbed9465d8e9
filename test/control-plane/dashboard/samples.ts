// The API's responses, for tests of what the page derives from them: regions, purges, a few counters of a few regions,
// and spans.

import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Purge, Region, RegionReport, Sample, Span } from "../../../control-plane/dashboard/model.ts";
import type { RateTotals } from "../../../control-plane/dashboard/rates.ts";

const iso = (at: number): string => new Date(at).toISOString();

export const NO_SCOPES = { urls: [], prefixes: [], tags: [], hosts: [], everything: false };

const EMPTY = {
  requests: 0,
  hitRatio: null,
  hitShare: null,
  errorRatio: null,
  clientBytes: 0,
  originRequests: 0,
  originFailures: 0,
  originBytes: 0,
  originCacheHits: 0,
  originFailovers: 0,
  coalescedFollowers: 0,
  entries: 0,
  entryBytes: 0,
  timeToFirstByteMillis: { p50: null, p90: null, p99: null },
};

/** The counters of a region. */
export const countersOf = (requests: number, originRequests = 0): RateTotals => ({
  requests,
  originRequests,
  originFailures: 0,
  originUnsent: 0,
  originCacheHits: 0,
  originFailovers: 0,
});

/** A sample at `at`, in which only these regions responded. */
export function sampleOf(
  at: number,
  regions: Partial<Record<RegionId, RateTotals>>,
  series: readonly Span[] = [],
): Sample {
  const reports = Object.entries(regions).map(
    ([region, counters]): RegionReport => ({
      region: region as RegionId,
      reachable: true,
      ...EMPTY,
      ...counters,
      breakers: [],
      series: [],
    }),
  );
  return { at: iso(at), sampleSeconds: 10, total: { ...EMPTY, series: [...series] }, regions: reports };
}

export const spanOf = (at: number, requests: number, hitRatio: number | null = null): Span => ({
  at: iso(at),
  requests,
  hitRatio,
  hitShare: null,
  errors: 0,
  clientBytes: 0,
  originRequests: requests / 10,
  originFailures: 0,
});

/** A region that is up. */
export const region = (id: RegionId, change: Partial<Region> = {}): Region => ({
  id,
  ...REGIONS[id],
  status: "up",
  drained: false,
  shards: 4,
  ...change,
});

/** The receipt of a hard purge that weur has accepted at the time 0, and that has no scopes. */
export const purgeOf = (change: Partial<Purge> = {}): Purge => ({
  id: "weur.aaaa.1",
  state: "accepted",
  soft: false,
  scopes: NO_SCOPES,
  by: "admin",
  acceptedAt: iso(0),
  hub: "weur",
  regions: [],
  missing: [],
  signature: { alg: "EdDSA", kid: "k", value: "v" },
  ...change,
});
