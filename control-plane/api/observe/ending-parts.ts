// Breaks requests down by their "ending": the tier that served them, or the reason why none did. `meridian status` and
// the dashboard show the same breakdown.

import { ENDINGS, type Ending, type Endings } from "../../../config/runtime/metrics/endings.ts";

/** Describes each way in which a request can end, for users. */
export const ENDING_TEXTS: Readonly<Record<Ending, string>> = {
  edge: "cached in the visitor's data centre",
  region: "cached in the visitor's region",
  coalesced: "shared another request's fetch",
  shield: "a miss, but cached near the origin",
  origin: "fetched while the visitor waited",
  blocked: "refused by a rule or a limit",
  redirected: "a rule's redirect or CORS preflight",
  failed: "got Meridian's own error",
  unknown: "not told apart by an earlier release",
};

/** The places where a request can be served, from the edge to the origin. They are displayed even with a count of 0. */
export const WAY_TO_ORIGIN: ReadonlySet<Ending> = new Set(["edge", "region", "coalesced", "shield", "origin"]);

/**
 * Counts the misses that ended in `region` or `coalesced`, where all other requests are hits. Examples are a partly
 * cached file, and a request that joined a fetch at the shield.
 */
export const missesAmongHits = ({ edge, region, coalesced }: Endings, hits: number): number =>
  Math.max(0, edge + region + coalesced - hits);

/** Explains why the parts for hits add up to more than the hit ratio. Undefined if `count` is 0. */
export function missesAmongHitsText(count: number, format: (count: number) => string): string | undefined {
  if (count === 0) return undefined;
  const misses = count === 1 ? "1 miss" : `${format(count)} misses`;
  return `Region and coalesced include ${misses} that needed the shield, another shard or the rest of a file.`;
}

/** The requests that ended in one way, such as at the edge, and their share of all requests, from 0 to 1. */
export interface EndingPart {
  readonly ending: Ending;
  readonly requests: number;
  readonly share: number;
}

/**
 * Turns request counts by outcome (served at the edge, blocked and so on) into table rows. Absent counts get no row.
 */
export function partsOf(endings: Partial<Endings>): readonly EndingPart[] {
  const all = ENDINGS.reduce((sum, ending) => sum + (endings[ending] ?? 0), 0);
  return ENDINGS.flatMap((ending) => {
    const requests = endings[ending];
    if (requests === undefined || (requests === 0 && !WAY_TO_ORIGIN.has(ending))) return [];
    return { ending, requests, share: all > 0 ? requests / all : 0 };
  });
}
