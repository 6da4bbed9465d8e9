// The metrics that are not counted, but computed from a hub's state whenever metrics are read (`atScrape` in the
// catalogue).

import type { ScrapedName } from "../../config/runtime/metrics/metric-catalogue.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { HubState, Receipt, ReceiptPage } from "../hub/commands.ts";

/** The metric of the slowest completion covers the purges of this period, so that several scrapes see each purge. */
const COMPLETION_MILLIS = 300_000;

export type ScrapedMetrics = Readonly<Partial<Record<ScrapedName, number>>>;

/** A region's metrics from its hub's state. `hub` is undefined if the hub did not respond. */
export const hubMetrics = (hub: HubState | undefined): ScrapedMetrics => ({
  meridian_region_up: hub?.joined === true ? 1 : 0,
  ...(hub !== undefined && {
    meridian_hub_log_events: hub.logLength,
    meridian_hub_forgotten_events: hub.forgotten?.events ?? 0,
    ...(hub.emptied !== undefined && { meridian_hub_emptied_timestamp_seconds: hub.emptied.at / 1000 }),
  }),
});

/**
 * How long a purge took to become complete; 0 if it is incomplete. A hub may set `completeAt` only when the receipt is
 * first read. So the time ends sooner if all regions had applied the purge, and any leases from before a region was
 * added or removed had expired.
 */
function timeToComplete({ acceptedAt, appliedAt, completeAt, earlierLeasesUntil = acceptedAt }: Receipt): number {
  if (completeAt === undefined) return 0;
  return Math.min(completeAt, Math.max(appliedAt ?? completeAt, earlierLeasesUntil)) - acceptedAt;
}

/** The metrics of the latest purges, according to one hub. */
export function purgeMetrics({ purges }: ReceiptPage, now: EpochMillis): ScrapedMetrics {
  const unapplied = purges.filter(({ state }) => state === "accepted" || state === "partial");
  const slowest = purges.filter(({ acceptedAt }) => now - acceptedAt < COMPLETION_MILLIS).map(timeToComplete);
  return {
    meridian_purges_unapplied: unapplied.length,
    meridian_purge_unapplied_oldest_seconds: Math.max(0, ...unapplied.map(({ acceptedAt }) => now - acceptedAt)) / 1000,
    meridian_purges_incomplete: purges.filter(({ state }) => state !== "complete").length,
    meridian_purge_completion_slowest_seconds: Math.max(0, ...slowest) / 1000,
  };
}
