// Infers cut links and lost regions from the hubs' reports about each other. A link is directed: over `weur -> apac`
// weur sends requests and apac responds. It is cut while weur's requests get no response although apac is alive: it
// responded to the control API, or another hub heard from it since. Decided: a region is lost only if hubs of a
// majority of the regions respond and none of them can reach it. A minority cannot distinguish lost regions from being
// cut off itself; those regions are `unreachable` and nothing more is claimed. The same applies for the seconds until
// every hub has noticed a loss.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { RegionView } from "./observe/region-view.ts";

export interface Links {
  readonly lostRegions: { readonly region: RegionId; readonly heardAt?: string; readonly heardBy?: RegionId }[];
  readonly cutLinks: { readonly from: RegionId; readonly to: RegionId; readonly since: string }[];
}

/** One hub's report about another hub. Times are by the reporting hub's clock, in ISO 8601, and compared as text. */
interface PeerReport {
  readonly from: RegionId;
  readonly heardAt?: string | undefined;
  readonly unansweredSince?: string | undefined;
}

/** The lost regions and the cut links among all configured `regions`, each in the order of `regions`. */
export function linksOf(regions: readonly RegionView[]): Links {
  const isMajority = regions.filter(({ hub }) => hub !== undefined).length > regions.length / 2;
  const lostRegions: Links["lostRegions"] = [];
  const cutLinks: Links["cutLinks"] = [];
  for (const { id, hub } of regions) {
    const reports = reportsOn(regions, id);
    const failing = reports.filter(({ unansweredSince: silentSince }) => silentSince !== undefined);
    if (hub === undefined && failing.length === reports.length) {
      const last = lastHeard(reports);
      if (isMajority) lostRegions.push({ region: id, heardAt: last?.heardAt, heardBy: last?.from });
      continue;
    }
    for (const { from, unansweredSince: since } of failing) {
      const isAlive =
        hub !== undefined || reports.some((report) => report.from !== from && isHeardSince(report, since));
      if (since !== undefined && isAlive) cutLinks.push({ from, to: id, since });
    }
  }
  return { lostRegions, cutLinks };
}

const reportsOn = (regions: readonly RegionView[], id: RegionId): readonly PeerReport[] =>
  regions.flatMap(({ id: from, hub }) =>
    hub && from !== id ? [{ ...hub.members.find((m) => m.region === id), from }] : [],
  );

const isHeardSince = ({ heardAt }: PeerReport, since = ""): boolean => heardAt !== undefined && heardAt >= since;

const lastHeard = (reports: readonly PeerReport[]): PeerReport | undefined =>
  reports.filter(({ heardAt }) => heardAt !== undefined).sort((a, b) => (isHeardSince(a, b.heardAt) ? -1 : 1))[0];
