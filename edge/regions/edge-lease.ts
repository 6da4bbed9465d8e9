// This isolate's permission to answer from its own copies of a region's responses. A busy isolate renews it in the
// background, with one small request a half second, whatever the number of copies. The lease counts from before the
// request. The response brings the purges and changes that this isolate lacks, and a copy is checked against them at
// every use. A quiet isolate has no lease and sends every request to a shard, as that costs less than renewing.

import { addMillis, type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { PurgeSet } from "../../control-plane/purge/purge-set.ts";
import { coversAll, type Vector } from "../../control-plane/purge/vector.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";
import type { Change, ChangesSeen, EdgeLeaseRequest, EdgeLeaseResponse } from "../tier/wire.ts";

export class EdgeLease {
  readonly #now: () => EpochMillis;
  readonly #canonicalUrls: (url: string) => readonly string[];
  readonly #busyRequests: number;
  /** Purges since this isolate first had a lease; undefined before. */
  #purges: PurgeSet | undefined;
  /** What the region's shard knew at the first lease: older copies must not be stored. */
  #since: Vector = {};
  #changes: ChangesSeen | undefined;
  #until = epochMillis(0);
  #requestedAt = epochMillis(0);
  /** When the lease in use was requested. */
  #leasedAt = epochMillis(0);
  /** Until then, responses may arrive that were sent before changes of which this isolate knows. */
  #copiesNothingUntil = epochMillis(0);
  /** Requests in the current second, and in the one before. */
  #second = 0;
  #requests = 0;
  #requestsBefore = 0;

  constructor(
    now: () => EpochMillis,
    canonicalUrls: (url: string) => readonly string[],
    busyRequests: number = EDGE_LIMITS.busyRequests,
  ) {
    this.#now = now;
    this.#canonicalUrls = canonicalUrls;
    this.#busyRequests = busyRequests;
  }

  /** The purges by which copies are checked, while the lease is valid; void by a clock that was set back. */
  get purges(): PurgeSet | undefined {
    const now = this.#now();
    // mutant: edge-lease-for-ever
    return now < this.#until && now >= this.#leasedAt ? this.#purges : undefined;
  }

  /** Whether a response may be copied that was judged with the purges of `seen`. */
  mayCopy(seen: Vector): boolean {
    return this.purges !== undefined && this.#now() >= this.#copiesNothingUntil && coversAll(seen, this.#since);
  }

  /** Counts a request to the region. Returns whether the lease should be renewed now. */
  isDue(): boolean {
    const now = this.#now();
    const second = Math.floor(now / 1_000);
    if (second !== this.#second) {
      this.#requestsBefore = second === this.#second + 1 ? this.#requests : 0;
      this.#requests = 0;
      this.#second = second;
    }
    this.#requests += 1;
    if (Math.max(this.#requests, this.#requestsBefore) < this.#busyRequests) return false;
    const wasRequested = now >= this.#requestedAt && now - this.#requestedAt < SHARD_LIMITS.sentValidMillis / 2;
    return !wasRequested;
  }

  /** Responses that arrive within this time may be from before a change that is already known here. */
  copyNothingFor(duration: number): void {
    this.#copiesNothingUntil = epochMillis(Math.max(this.#copiesNothingUntil, this.#now() + duration));
  }

  /** What to send to a shard of the region. Call `take` with its response. */
  request(): { readonly message: EdgeLeaseRequest; readonly requestedAt: EpochMillis } {
    this.#requestedAt = this.#now();
    const message = { v: 1, vector: this.#purges?.vector, changes: this.#changes } as const;
    return { message, requestedAt: this.#requestedAt };
  }

  /** Takes over a shard's response. Returns the changes that invalidate copies, or "all" if they are not known. */
  take(response: EdgeLeaseResponse, requestedAt: EpochMillis): readonly Change[] | "all" {
    // A later response has arrived before, and had all of this.
    if (requestedAt < this.#leasedAt) return [];
    const { news, vector, validFor, changes, changed } = response;
    const isFirst = this.#purges === undefined || changed === undefined;
    if (this.#purges === undefined) {
      if (vector === undefined) return "all";
      this.#purges = new PurgeSet(this.#canonicalUrls, EDGE_LIMITS.edgePurges);
      this.#purges.advance(vector);
      this.#since = vector;
    } else if (news !== undefined && this.#purges.merge(news).gap) return changed ?? "all";
    this.#changes = changes;
    if (isFirst) this.copyNothingFor(EDGE_LIMITS.changeSettlesMillis);
    if (validFor !== undefined) {
      // mutant: edge-lease-from-the-answer, with addMillis(this.#now(), validFor)
      this.#until = addMillis(requestedAt, validFor);
      this.#leasedAt = requestedAt;
    }
    return changed ?? "all";
  }
}
