// What `status` and the dashboard say of where requests ended. Both show the same parts under the same names.

import { ENDINGS, type Ending, type Endings } from "../../../config/runtime/metrics/endings.ts";

/** What each ending means. */
export const ENDING_TEXTS: Readonly<Record<Ending, string>> = {
  edge: "cached in the visitor's data centre",
  region: "cached in the visitor's region",
  shield: "cached near the origin",
  coalesced: "shared another request's fetch",
  origin: "fetched while the visitor waited",
  blocked: "refused by a rule or a limit",
  redirected: "a rule's redirect or CORS preflight",
  failed: "got Meridian's own error",
  unknown: "not told apart by an earlier release",
};

/** The endings on the way to the origin. Screens show them even if no request has ended there. */
export const WAY_TO_ORIGIN: ReadonlySet<Ending> = new Set(["edge", "region", "shield", "coalesced", "origin"]);

/** How many requests were spared the origin, and yet are no hits. */
export const cachedMisses = ({ edge, region, shield, coalesced }: Endings, hits: number): number =>
  Math.max(0, edge + region + shield + coalesced - hits);

/** Why the parts before `origin` add up to more than the hit ratio. A count of 0 is left out. */
export function cachedMissesText(count: number, format: (count: number) => string): string {
  const source = "from the shield, another shard or a partly cached file";
  if (count === 1) return `The hit ratio counts 1 response ${source} as a miss.`;
  return `The hit ratio counts ${count > 0 ? `${format(count)} ` : ""}responses ${source} as misses.`;
}

/** The requests with one ending, and their share of all requests, from 0 to 1. */
export interface EndingPart {
  readonly ending: Ending;
  readonly requests: number;
  readonly share: number;
}

/** The parts to show. An ending that `endings` lacks is left out. */
export function partsOf(endings: Partial<Endings>): readonly EndingPart[] {
  const all = ENDINGS.reduce((sum, ending) => sum + (endings[ending] ?? 0), 0);
  return ENDINGS.flatMap((ending) => {
    const requests = endings[ending];
    if (requests === undefined || (requests === 0 && !WAY_TO_ORIGIN.has(ending))) return [];
    return { ending, requests, share: all > 0 ? requests / all : 0 };
  });
}
