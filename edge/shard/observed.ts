// What people can see of the requests to a region's shards in this isolate: whether somebody listens, and the last
// responses, which can be looked up by their request ids. Hits are far more frequent than other responses and say less,
// so they have a place of their own and do not displace the others. No bodies and nothing about clients is kept.

import { LIMITS } from "../../config/limits.ts";
import { ownCopy } from "../../config/own-copy.ts";
import type { TailWatch } from "../../config/tail/line.ts";
import type { TracedResponse } from "../../config/traced-response.ts";
import { addMillis, type EpochMillis, millis, toSeconds } from "../../config/units.ts";
import { ageAt } from "../http/terms.ts";
import { causeOf } from "../observe/cause.ts";
import type { TierRequest, TierResponse } from "../tier/tier.ts";
import { SHARD_LIMITS } from "./limits.ts";

interface Released {
  readonly at: EpochMillis;
  readonly method: string;
  readonly url: string;
  readonly context: Pick<TierRequest["context"], "requestId" | "tier" | "route">;
  readonly status: number;
  readonly facts: Pick<TierResponse["facts"], "answered" | "cacheStatus" | "timings" | "bornAt">;
}

export class Observed {
  #watch: { readonly filters: TailWatch["filters"]; readonly until: EpochMillis } | undefined;
  readonly #hits = new LastOf<Released>(SHARD_LIMITS.tracedHits);
  readonly #others = new LastOf<Released>(SHARD_LIMITS.tracedOthers);

  listen({ filters, lasts }: TailWatch, now: EpochMillis): void {
    this.#watch = { filters, until: addMillis(now, lasts) };
  }

  /** What edges need to know about listeners. Undefined without any. */
  watch(now: EpochMillis): TailWatch | undefined {
    if (this.#watch === undefined || this.#watch.until <= now) return undefined;
    return { filters: this.#watch.filters, lasts: millis(this.#watch.until - now) };
  }

  /** Remembers a response, and adds what edges need to know about listeners. */
  released({ context, method }: TierRequest, response: TierResponse, now: EpochMillis): TierResponse {
    const { status, facts } = response;
    const { requestId, tier, route, url, content } = context;
    const { answered, cacheStatus, timings, bornAt } = facts;
    const list = answered.outcome === "hit" ? this.#hits : this.#others;
    // After a referral, the edge records the response that its client gets.
    if (facts.referred === undefined)
      list.add({
        at: now,
        method: content?.method ?? method,
        url: short(url),
        context: { requestId, tier, route },
        status,
        facts: { answered, cacheStatus, timings, bornAt },
      });
    const watch = this.watch(now);
    return watch === undefined ? response : { ...response, facts: { ...facts, watch } };
  }

  /** The responses to the request of this id: several, if a shard of this isolate was also its shield. */
  find(requestId: string): TracedResponse[] {
    return [...this.#hits.items, ...this.#others.items]
      .filter(({ context }) => context.requestId === requestId)
      .map(({ at, method, url, context, status, facts }) => {
        const { answered, cacheStatus, timings, bornAt } = facts;
        return {
          ...context,
          ...{ at, method, url, status, ...answered, cacheStatus: cacheStatus.map(short), timings },
          cause: causeOf(answered, cacheStatus, { hasQuery: url.includes("?"), isTooLarge: false }),
          ageSeconds: bornAt === undefined ? undefined : Math.floor(toSeconds(ageAt(at, bornAt))),
        };
      });
  }
}

/** The last items of a sequence, in bounded memory. */
class LastOf<Item> {
  readonly items: Item[] = [];
  readonly #most: number;
  #next = 0;

  constructor(most: number) {
    this.#most = most;
  }

  add(item: Item): void {
    this.items[this.#next] = item;
    this.#next = (this.#next + 1) % this.#most;
  }
}

const short = (text: string): string =>
  text.length <= LIMITS.tracedCharacters ? text : ownCopy(text.slice(0, LIMITS.tracedCharacters));
