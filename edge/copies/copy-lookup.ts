// One request's use of copies. It looks into memory, then into the data centre's store. A copy that may not answer by
// itself is held, so that its shard can confirm it.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Loan } from "../body/body-loans.ts";
import { type Content, contentOf, type Referral, type Reply } from "../tier/reply.ts";
import type { RequestContext } from "../tier/wire.ts";
import { hasRoomFor, whileConfirming } from "./copied-body.ts";
import type { Copy, CopyRequest } from "./copy.ts";
import type { CopyPorts, EdgeCache, FoundCopy } from "./edge-cache.ts";

export interface LookupPorts extends CopyPorts {
  /** A copy must not answer unless its shard confirms it. */
  readonly mustConfirm: boolean;
}

/** The part of copies in one request to a shard. */
interface CopyExchange {
  readonly context: Pick<RequestContext, "lease" | "has">;
  /** See `EdgeCache.take`. */
  readonly take: (reply: Reply) => Promise<Content | Referral | undefined>;
}

export class CopyLookup {
  readonly #cache: EdgeCache;
  readonly #request: CopyRequest;
  readonly #ports: LookupPorts;
  readonly #now: () => EpochMillis;
  #held: Copy | undefined;

  constructor(cache: EdgeCache, request: CopyRequest, ports: LookupPorts, now: () => EpochMillis) {
    this.#cache = cache;
    this.#request = request;
    this.#ports = ports;
    this.#now = now;
  }

  /** The response from a copy in memory. */
  inMemory(): Content | undefined {
    return this.#answerFrom(this.#cache.inMemory(this.#request, this.#ports));
  }

  /** The response from a copy in the store, which is not asked if memory had one. */
  async inStore(): Promise<Content | undefined> {
    if (this.#held !== undefined) return undefined;
    return this.#answerFrom(await this.#cache.inStore(this.#request, this.#ports));
  }

  /** Counts the held copy's memory while shards are asked, until the loan is ended. */
  hold(): Loan<unknown> | undefined {
    return this.#held && whileConfirming(this.#held.body, { now: this.#now, waitUntil: this.#ports.waitUntil });
  }

  /**
   * Call it right before a request is sent to `region`. `isRepeated`: its last response came too late. If the body took
   * that time, it is a copy by now, and must not be sent again.
   */
  exchangeWith(region: RegionId, isRepeated: boolean): CopyExchange {
    const request = { ...this.#request, region };
    const own = region === this.#request.region ? this.#held : undefined;
    const held = (isRepeated ? this.#cache.inMemory(request, this.#ports)?.copy : undefined) ?? own;
    return {
      context: { lease: this.#cache.leaseOf(region).request(), has: held?.id },
      take: (reply) => this.#cache.take(reply, request, held, this.#ports),
    };
  }

  #answerFrom(found: FoundCopy | undefined): Content | undefined {
    const usable = found && hasRoomFor(found.copy.body, this.#now) ? found : undefined;
    this.#held = usable?.copy;
    const answer = usable && !this.#ports.mustConfirm && this.#cache.answer(usable, this.#request, this.#ports);
    return answer ? contentOf(answer) : undefined;
  }
}
