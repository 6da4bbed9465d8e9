// A shard has few connections. A fetch that gets none in time (urgency.ts) is *handed over*: its visitor's edge fetches
// instead, and nothing is stored. The edge must have offered that with its request.
//
// The edge's fetch still counts towards the origin's limit, because the shard *lends* it a slot at its limiter. The
// edge reports the response's status and headers under that slot. So the shard learns what a scout has found.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { LentSlot } from "../../../origin/ports.ts";
import { NO_BODY } from "../../body/source.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { NO_FREE_CONNECTION } from "../../tier/failures.ts";
import type { UpstreamResult } from "../../tier/tier.ts";
import type { HandoverOffer, RequestContext } from "../../tier/wire.ts";

/** The edge's offer to take over the request, if the offer applies to this tier. */
export const offerOf = ({ takesOver, tier }: RequestContext): HandoverOffer | undefined =>
  takesOver?.from === tier ? takesOver : undefined;

/**
 * Resolves to the response head that the edge reports after a handover. If the edge reports none, waiting requests
 * repeat their lookup.
 */
export async function reportedResponse(
  slot: LentSlot,
  region: RegionId,
  now: () => EpochMillis,
): Promise<UpstreamResult> {
  const requestAt = now();
  const header = await slot.head;
  if (header === undefined) return { ...NO_FREE_CONNECTION, handover: { region } };
  const responseAt = now();
  const times = { requestAt, responseAt, timings: { origin: millis(responseAt - requestAt) } };
  return {
    kind: "response",
    madeOf: "header",
    status: header.status,
    headers: HeadersList.from(header.fields),
    body: NO_BODY,
    ...times,
  };
}
