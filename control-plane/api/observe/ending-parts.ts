// What `status` and the dashboard say of where requests ended. Both show the same parts under the same names.

import { ENDINGS, type Ending, type Endings } from "../../../config/runtime/metrics/endings.ts";

/** What each ending means. */
export const ENDING_TEXTS: Readonly<Record<Ending, string>> = {
  edge: "cached in the visitor's data centre",
  region: "cached in the visitor's region",
  shield: "cached near the origin",
  coalesced: "shared another request's fetch",
  origin: "answered by the origin",
  blocked: "refused by a rule or a limit",
  redirected: "a rule's redirect or CORS preflight",
  failed: "got Meridian's own error",
  unknown: "not told apart by an earlier release",
};

/** The endings on the way to the origin. Screens show them even if no request has ended there. */
export const WAY_TO_ORIGIN: ReadonlySet<Ending> = new Set(["edge", "region", "shield", "coalesced", "origin"]);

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
