// Tracks until when edges may hold long leases (`edgeLeaseSeconds`) from this region, and which purges those leases may
// lack. A shard may grant them during its own lease, if that came with the hub's permit. The hub logs each permit
// before sending it. Edges cannot be notified, so a purge must wait for their leases to expire, whatever becomes of the
// shard. If no route has long leases, nothing is written and nothing waits.
// An edge counts its lease from before its request, and uses the shorter of the permitted length and its route's. So a
// permit's leases have expired after `leaseMillis`, its margin, and the length plus 3 %, whatever the configuration is
// by then.
// **Decided: every purge waits**, not only those of routes with long leases. A tag may match any route, and purges
// match more spellings of a URL than routes do.

import { LIMITS } from "../../../config/limits.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { covers, coversAll, type Dot, EMPTY_VECTOR, type Vector } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPorts, LongLeasePermits } from "../ports.ts";
import { longExpireAfter } from "./lease-times.ts";

/**
 * The fraction of a long lease's length that is added to a logged permit, so that the next permits need no entry.
 * Purges may wait that much longer, but about 20 entries always suffice.
 */
export const LONG_LEASE_SHARE = 0.05;

export interface LongLeasesContext {
  readonly ports: Pick<HubPorts, "log" | "memory" | "now">;
  /** The longest lease of the routes that the region uses now; undefined if none has a long one. */
  wanted(): Millis | undefined;
}

/**
 * The permits as stored in the log. `serial` differs in each write, so that an isolate notices when its memory is
 * outdated.
 */
interface Noted {
  readonly serial: number;
  readonly permits: readonly LongLeasePermits[];
}

const LONGEST = millis(LIMITS.edgeLeaseSeconds.max * 1_000);

export class LongLeases {
  readonly #context: LongLeasesContext;
  /** The permits given for long leases, oldest first. */
  #permits: readonly LongLeasePermits[];
  /** The newest permit's expiry as written to the log; 0 if unknown. */
  #notedUntil = 0;

  constructor(context: LongLeasesContext) {
    this.#context = context;
    const { log, memory, now } = context.ports;
    const noted = log.remembered("longLeases");
    const known = memory.longLeases?.noted === noted ? memory.longLeases : undefined;
    this.#notedUntil = known?.notedUntil ?? 0;
    // mutant: long-leases-are-forgotten
    this.#permits = known?.permits ?? permitsIn(noted, now());
  }

  /** The longest lease that the region's routes need; undefined if none has a long one. */
  get wanted(): Millis | undefined {
    return this.#context.wanted();
  }

  /** Whether this hub permits long leases, or some may be valid. */
  get isInUse(): boolean {
    // mutant: removed-leases-are-over
    const areValid = this.until() !== undefined;
    return areValid || this.wanted !== undefined;
  }

  /**
   * When the last long lease expires; undefined if none is valid. With `dot`, only leases that may lack that event
   * count. Once the hub has the event, later permits do not change the result.
   */
  until(dot?: Dot): EpochMillis | undefined {
    const now = this.#context.ports.now();
    let last: EpochMillis | undefined;
    for (const { vector, until } of this.#permits) {
      if (until > (last ?? now) && (dot === undefined || !covers(vector, dot))) last = until;
    }
    return last;
  }

  /**
   * Records a permit for long leases of `length`, for a shard that gets the events of `vector`. Call this before
   * responding to the shard.
   */
  permit(vector: Vector, length: Millis): void {
    const now = this.#context.ports.now();
    const until = addMillis(now, longExpireAfter(length));
    const valid = this.#permits.filter((permits) => permits.until > now);
    const newest = valid.at(-1);
    // A permit whose expiry was padded for clock skew at a restart is not reused: new leases would use up the padding,
    // which the next restart needs too.
    const last = newest?.length === length && newest.hasSkew === undefined ? newest : undefined;
    if (last !== undefined && until <= last.until) return;
    if (last !== undefined && coversAll(last.vector, vector)) {
      const isNoted = last === this.#permits.at(-1) && until <= this.#notedUntil;
      this.#keep([...valid.slice(0, -1), { vector: last.vector, length, until }], isNoted ? "noted" : "new");
      return;
    }
    // A new permit is recorded with a slightly later expiry, so that it also covers the next permits and saves writes.
    const shared = millis(Math.ceil(length * LONG_LEASE_SHARE));
    this.#keep([...valid, { vector, length, until: addMillis(until, shared) }], "new");
  }

  /**
   * Makes purges wait as if a long lease of `length` had just been permitted. The region's previous hub may have
   * permitted one before losing its log.
   */
  inherit(length: Millis = LONGEST): void {
    const now = this.#context.ports.now();
    const inherited = { vector: EMPTY_VECTOR, length, until: addMillis(now, longExpireAfter(length)) };
    this.#keep([inherited, ...this.#permits.filter(({ until }) => until > inherited.until)], "new");
  }

  /**
   * Makes every purge wait for all existing long leases. Called when the hub abandons its log, since the record of
   * which purges those leases know is then unreliable.
   */
  restart(): void {
    const permits = this.#permits.map((earlier) => ({ ...earlier, vector: EMPTY_VECTOR }));
    if (permits.length > 0) this.#keep(permits, "new");
  }

  /**
   * Saves the permits in memory, and also in the log if `state` is `new`. The log gets the last expiry plus
   * `leasesNotedMillis`, so renewals within that time need no write.
   */
  #keep(permits: readonly LongLeasePermits[], state: "noted" | "new"): void {
    const { log, memory } = this.#context.ports;
    let noted = log.remembered("longLeases");
    const last = permits.at(-1) as LongLeasePermits;
    if (state === "new" || noted === undefined) {
      const until = addMillis(last.until, millis(HUB_LIMITS.leasesNotedMillis));
      const serial = noted === undefined ? 0 : (JSON.parse(noted) as Noted).serial + 1;
      noted = JSON.stringify({ serial, permits: [...permits.slice(0, -1), { ...last, until }] } satisfies Noted);
      log.remember("longLeases", noted);
      this.#notedUntil = until;
    }
    this.#permits = permits;
    memory.longLeases = { permits, noted, notedUntil: this.#notedUntil };
  }
}

/**
 * The logged permits, for a hub that starts at `startedAt`. Allows for the clock skew of the machine that wrote them.
 */
function permitsIn(noted: string | undefined, startedAt: EpochMillis): readonly LongLeasePermits[] {
  if (noted === undefined) return [];
  return (JSON.parse(noted) as Noted).permits.map((permits) => {
    const { vector, length } = permits;
    const latest = addMillis(startedAt, longExpireAfter(length));
    const skew = permits.hasSkew ? 0 : HUB_LIMITS.restartSkewMillis;
    const until = epochMillis(permits.until + skew);
    return until > latest ? { vector, length, until: latest } : { vector, length, until, hasSkew: true };
  });
}
