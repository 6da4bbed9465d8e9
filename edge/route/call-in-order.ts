// Tries regions one after the other until one responds. The edge uses it for the regions that may serve a request, and
// a shard for its shield regions. There are four rules:
// 1. If a region does not respond to a probe, the next one is tried, and the region is avoided for a while
//    (region-health.ts).
// 2. A request that must not arrive twice goes only to a region that has just responded to a probe, and is never sent
//    again.
// 3. **Decided**: if living regions abort a request `MAX_ABORTS` times, it is not sent again. The request
//    itself may be the cause, and each region contacts the origin again.
// 4. **Decided**: an overloaded region ends the request, and no other region is tried. The others have other keys
//    stored, so they would pass the load on to the shield and to the origin, and one overloaded region could overload
//    all. Handing over only a few requests is no better: the platform refuses requests before a Durable Object sees
//    them, so the next region can neither report its load nor prefer its own clients.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { isIdempotent } from "../http/invalidate.ts";
import type { CallResult } from "../tier/tier.ts";
import type { RegionHealth } from "./region-health.ts";

/**
 * After this many aborts by live regions or shields, a request fails. One abort may be a restart, but two suggest that
 * the request is the cause. Every retry would load the origin.
 */
const MAX_ABORTS = 2;

/** The response of one of the regions, or why there is none. */
export type InOrder<RegionResponse> =
  | (Extract<CallResult<RegionResponse>, { kind: "response" }> & { readonly region: RegionId })
  | { readonly kind: "late" }
  | { readonly kind: "overloaded"; readonly region: RegionId }
  /**
   * A region runs another release, which cannot handle the request. No further region is tried, because it may run that
   * release too.
   */
  | { readonly kind: "other-release" }
  /** The request may have been carried out, and must not be sent again. */
  | { readonly kind: "lost-on-the-way" }
  | { readonly kind: "broke-off" }
  /** No region could be reached. `storage`: one of them runs, but cannot use its storage. */
  | { readonly kind: "lost"; readonly storage: boolean };

/** One request, and how to send it. Neither function rejects. */
export interface RegionQuestion<RegionResponse> {
  /** The regions to try, best first. */
  readonly regions: readonly RegionId[];
  /** Whether the request must not arrive twice. */
  readonly once: boolean;
  readonly isAlive: (region: RegionId) => Promise<boolean>;
  readonly call: (region: RegionId) => Promise<CallResult<RegionResponse>>;
}

/**
 * Whether a request must not be sent twice: repeating it may repeat its effect, or it has an upload, which can be read
 * only once.
 */
export const mustArriveOnce = ({ method, upload }: { readonly method: string; readonly upload?: unknown }): boolean =>
  upload !== undefined || !isIdempotent(method);

export interface Attempt {
  readonly region: RegionId;
  readonly sentAt: EpochMillis;
}

/**
 * The result when a region fails the probe that precedes a request which must not arrive twice. The request was not
 * sent.
 */
export const UNSENT = { kind: "lost", unsent: true } as const;

interface Observer {
  readonly health: RegionHealth;
  readonly now: () => EpochMillis;
}

/** Tracks one request's attempts at the regions, and decides whether to try the next. The caller does the sending. */
export class RegionOrder {
  /** Whether the request must not arrive twice, so that each region is probed first. */
  readonly once: boolean;
  readonly #left: RegionId[];
  readonly #observer: Observer;
  #brokenOff = 0;
  #storage = false;

  constructor({ regions, once }: Pick<RegionQuestion<unknown>, "regions" | "once">, observer: Observer) {
    this.once = once;
    this.#left = [...regions];
    this.#observer = observer;
  }

  /** Why there is no response, once no region is left. */
  get failure(): InOrder<never> & { readonly kind: "broke-off" | "lost" } {
    return this.#brokenOff > 0 ? { kind: "broke-off" } : { kind: "lost", storage: this.#storage };
  }

  /** Begins the next region's turn; undefined if none is left. */
  next(): Attempt | undefined {
    const region = this.#left.shift();
    if (region === undefined) return undefined;
    const sentAt = this.#observer.now();
    this.#observer.health.requested(region, sentAt);
    return { region, sentAt };
  }

  /** Ends a region's turn. Undefined if the next region should be tried. */
  end<RegionResponse>(
    { region, sentAt }: Attempt,
    reply: CallResult<RegionResponse>,
  ): InOrder<RegionResponse> | undefined {
    const { health, now } = this.#observer;
    if (reply.kind === "lost") health.failed(region, now());
    else if (reply.kind !== "late" && !("unsent" in reply)) {
      const onTheWay = reply.kind === "response" ? reply.onTheWay : undefined;
      health.responded(region, { sentAt, at: now(), onTheWay });
    }
    switch (reply.kind) {
      case "response":
      case "overloaded":
        return { ...reply, region };
      case "late":
      case "other-release":
        return reply;
      case "lost":
        this.#storage ||= reply.storage === true;
        return this.once && !reply.unsent ? { kind: "lost-on-the-way" } : undefined;
      case "refused":
        if (this.once) return { kind: "lost-on-the-way" };
        this.#brokenOff += reply.sent ?? 1;
        return this.#brokenOff >= MAX_ABORTS ? { kind: "broke-off" } : undefined;
    }
  }
}

export async function callInOrder<RegionResponse>(
  question: RegionQuestion<RegionResponse>,
  observer: Observer,
): Promise<InOrder<RegionResponse>> {
  const { once, isAlive, call } = question;
  const order = new RegionOrder(question, observer);
  for (let attempt = order.next(); attempt !== undefined; attempt = order.next()) {
    const { region } = attempt;
    const ended = order.end(attempt, once && !(await isAlive(region)) ? UNSENT : await call(region));
    if (ended !== undefined) return ended;
  }
  return order.failure;
}
