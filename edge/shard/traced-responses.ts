// Remembers the latest responses of a region's shards in this isolate, so that a user can look one up by its request
// id. The record has the status, the cache's outcome and the timings. Bodies and information about clients are never
// stored.

import type { TracedResponse } from "../../config/runtime/metrics/traced-response.ts";
import { ownCopy } from "../../config/runtime/own-copy.ts";
import { type EpochMillis, toSeconds } from "../../config/runtime/units.ts";
import type { Outcome } from "../http/cache-status.ts";
import { ageAt } from "../http/stored-response.ts";
import { causeOf, staleCauseOf } from "../observe/cause.ts";
import type { TierRequest, TierResponse } from "../tier/tier.ts";

/** The length to which a response's URL, and each member of its Cache-Status, is cut when recorded for look-ups. */
export const TRACED_CHARACTERS = 512;
/**
 * How many hits, and how many other responses, an isolate remembers, at about 700 bytes each. They are few, because
 * stored responses need the memory.
 */
export const TRACED_HITS = 128;
const TRACED_OTHERS = 256;

type Remembered = TracedResponse & { readonly outcomes: readonly Outcome[] };

export class TracedResponses {
  /** Hits have a list of their own, because they would displace the others, which say more. */
  readonly #hits: Remembered[] = [];
  readonly #others: Remembered[] = [];

  record({ context, method }: TierRequest, { status, meta }: TierResponse, now: EpochMillis): void {
    // After a referral, the edge records the response that its client gets.
    if (meta.referred !== undefined) return;
    const { requestId, tier, route, url, content } = context;
    const { answered, cacheStatus, outcomes = [], timings, bornAt } = meta;
    // A client that has left gets no response. The edge records its request as 499.
    if (outcomes.at(-1)?.detail === "client-gone") return;
    const [list, max] = answered.outcome === "hit" ? [this.#hits, TRACED_HITS] : [this.#others, TRACED_OTHERS];
    list.push({
      requestId,
      at: now,
      tier,
      method: content?.method ?? method,
      url: short(url),
      route,
      status,
      outcome: answered.outcome,
      by: answered.by,
      cacheStatus,
      outcomes,
      timings,
      ageSeconds: bornAt === undefined ? undefined : Math.floor(toSeconds(ageAt(now, bornAt))),
    });
    if (list.length > max) list.shift();
  }

  /** The responses to the request with this id. There are several if the request's shield was in this isolate too. */
  find(requestId: string): TracedResponse[] {
    const found = [...this.#hits, ...this.#others].filter((response) => response.requestId === requestId);
    // Few responses are ever looked up, so their causes are computed only here.
    return found.map(({ outcomes, ...response }) => {
      const { url, cacheStatus } = response;
      const cause = causeOf(response, outcomes, { hasQuery: () => url.includes("?"), isTooLarge: false });
      return {
        ...response,
        cause: cause ?? staleCauseOf(response.outcome, outcomes),
        cacheStatus: cacheStatus.map(short),
      };
    });
  }
}

const short = (text: string): string =>
  text.length <= TRACED_CHARACTERS ? text : ownCopy(text.slice(0, TRACED_CHARACTERS));
