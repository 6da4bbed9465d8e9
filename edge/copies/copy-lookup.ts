// One request's use of copies. It looks into memory, then into the data centre's store, which may also have a lease for
// the copy. A copy that may not be served unconfirmed is held, so that its shard can confirm it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Reservation } from "../body/memory-pool.ts";
import type { DataCentreStore } from "../store/data-centre-store.ts";
import { type Content, contentOf, type Referral, type Reply } from "../tier/reply.ts";
import type { RequestContext } from "../tier/wire.ts";
import { hasRoomFor, whileConfirming } from "./copied-body.ts";
import type { Copy, CopyPorts, CopyRequest } from "./copy.ts";
import type { EdgeCache, FoundCopy } from "./edge-cache.ts";

export interface LookupPorts extends CopyPorts {
  /** Whether this request may get a copy only after its shard has confirmed it. */
  readonly mustConfirm: boolean;
}

/** The edge cache's part in one call to a shard: what to send about its lease and copy, and how to handle the reply. */
export interface CopyExchange {
  readonly context: Pick<RequestContext, "lease" | "has">;
  /** Processes the shard's reply (`EdgeCache.take`). */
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

  /**
   * Serves the request from a copy in memory. Undefined if no copy is usable, or the lease must first be refreshed from
   * the data centre's store.
   */
  inMemory(): Content | undefined {
    const found = this.#keep(this.#cache.inMemory(this.#request, this.#ports));
    return found && this.#leaseStore() === undefined ? this.#serveFrom(found) : undefined;
  }

  /** Serves the request from a copy, using the data centre's store for what memory lacks: the copy or a long lease. */
  async inStore(): Promise<Content | undefined> {
    const [cache, request] = [this.#cache, this.#request];
    const stored = this.#held === undefined ? this.#keep(await cache.inStore(request, this.#ports)) : undefined;
    const store = this.#held && this.#leaseStore();
    if (store === undefined) return stored && this.#serveFrom(stored);
    await cache.leases.read({ admitted: request.serving.admitted, region: request.region }, store);
    // Look the copy up again: it may have expired or been dropped meanwhile.
    const found = this.#keep(cache.inMemory(request, this.#ports));
    return found && this.#serveFrom({ ...found, from: stored?.from ?? found.from });
  }

  /**
   * Reserves memory for the copy that was found, while a shard is called to confirm it. The caller ends the
   * reservation.
   */
  hold(): Reservation<unknown> | undefined {
    return this.#held && whileConfirming(this.#held.body, { now: this.#now, waitUntil: this.#ports.waitUntil });
  }

  /**
   * Prepares a request to `region`; call it right before sending. `isRepeated`: this is a retry after a response
   * arrived too late for its lease. If that response was copied, the shard need only confirm the copy.
   */
  exchangeWith(region: RegionId, isRepeated: boolean): CopyExchange {
    const request = { ...this.#request, region };
    const own = region === this.#request.region ? this.#held : undefined;
    const held = (isRepeated ? this.#cache.inMemory(request, this.#ports)?.copy : undefined) ?? own;
    return {
      context: { lease: this.#cache.leases.of(region).request(), has: held?.id },
      take: (reply) => this.#cache.take(reply, request, held, this.#ports),
    };
  }

  /**
   * Remembers `found` for revalidation with a shard, and returns it. Undefined if there is too little memory to send
   * the body.
   */
  #keep(found: FoundCopy | undefined): FoundCopy | undefined {
    const usable = found && hasRoomFor(found.copy.body, this.#now) ? found : undefined;
    this.#held = usable?.copy;
    return usable;
  }

  /** The data centre's store, if the edge should check it for a newer lease from another isolate. */
  #leaseStore(): DataCentreStore | undefined {
    const { serving, region } = this.#request;
    const isWanted = !this.#ports.mustConfirm && this.#cache.leases.of(region).wantsShared(serving.admitted.route);
    return isWanted ? this.#ports.store : undefined;
  }

  #serveFrom(found: FoundCopy): Content | undefined {
    const response = !this.#ports.mustConfirm && this.#cache.serve(found, this.#request, this.#ports);
    return response ? contentOf(response) : undefined;
  }
}
