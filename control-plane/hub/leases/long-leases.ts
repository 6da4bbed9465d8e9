// Until when edges may hold long leases (`edgeLeaseSeconds`) from this hub's region, and which events these leases may
// lack. A shard may grant them while its own lease lasts, if the hub permitted that with it. Edges cannot be notified,
// so no acknowledgement ends this wait, and it does not matter what becomes of the shard. The log has each permit
// before the shard does. Without such a route nothing is written, and nothing waits.
// An edge counts from before its request, and uses the shorter of the permitted length and its route's. So long leases under a
// permit have expired after `leaseMillis`, its margin, the length and 3 % of it, whatever the configuration is by then.
// **Decided: every purge waits**, not only those of routes with long leases. A tag may match any route, and purges
// match more spellings of a URL than routes do.

import { LIMITS } from "../../../config/limits.ts";
import { addMillis, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { covers, coversAll, type Dot, EMPTY_VECTOR, type Vector } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPorts, LongLeasePermits } from "../ports.ts";
import { longExpireAfter } from "./lease-times.ts";

/**
 * For this share of a long lease, further permits count as lacking the same purges. A purge waits that much longer,
 * and the log has about 20 entries for them, however many purges arrive.
 */
export const LONG_LEASE_SHARE = 0.05;

/** The parts of the hub that `LongLeases` uses. */
export interface LongLeasesContext {
  readonly ports: Pick<HubPorts, "log" | "memory" | "now">;
  /** The longest lease of the routes that the region uses now; undefined if none has a long one. */
  wanted(): Millis | undefined;
}

/** What the log keeps. `serial` differs in each write, so that an isolate notices when its memory is outdated. */
interface Noted {
  readonly serial: number;
  readonly permits: readonly LongLeasePermits[];
}

const LONGEST = millis(LIMITS.edgeLeaseSeconds.max * 1_000);

export class LongLeases {
  readonly #context: LongLeasesContext;
  /** Oldest first. */
  #permits: readonly LongLeasePermits[];
  /** Until when the log covers the last of them; 0 until this instance has written. */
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
   * When the last long lease expires that may lack the event at `dot`, or the last of all; undefined if none is valid.
   * For an event that the hub has, later permits do not change it.
   */
  until(dot?: Dot): EpochMillis | undefined {
    const now = this.#context.ports.now();
    let last: EpochMillis | undefined;
    for (const { vector, until } of this.#permits) {
      if (until > (last ?? now) && (dot === undefined || !covers(vector, dot))) last = until;
    }
    return last;
  }

  /** A shard gets a lease with the events of `vector`, and may grant leases of `length`. Must precede the response. */
  permit(vector: Vector, length: Millis): void {
    const now = this.#context.ports.now();
    const until = addMillis(now, longExpireAfter(length));
    const valid = this.#permits.filter((permits) => permits.until > now);
    const newest = valid.at(-1);
    // A margin for the last restart must not be used up: the next restart needs one, too.
    const last = newest?.length === length && newest.hasSkew === undefined ? newest : undefined;
    if (last !== undefined && until <= last.until) return;
    if (last !== undefined && coversAll(last.vector, vector)) {
      const isNoted = last === this.#permits.at(-1) && until <= this.#notedUntil;
      this.#keep([...valid.slice(0, -1), { vector: last.vector, length, until }], isNoted ? "noted" : "new");
      return;
    }
    // The next permits count as lacking the same events, so that many purges do not cause as many writes.
    const shared = millis(Math.ceil(length * LONG_LEASE_SHARE));
    this.#keep([...valid, { vector, length, until: addMillis(until, shared) }], "new");
  }

  /** An earlier log of this region is lost. Its hub may have permitted leases of `length`, which lack any event. */
  inherit(length: Millis = LONGEST): void {
    const now = this.#context.ports.now();
    const inherited = { vector: EMPTY_VECTOR, length, until: addMillis(now, longExpireAfter(length)) };
    this.#keep([inherited, ...this.#permits.filter(({ until }) => until > inherited.until)], "new");
  }

  /** The log was abandoned, so the next permits may lack events that earlier ones had. */
  restart(): void {
    const permits = this.#permits.map((earlier) => ({ ...earlier, vector: EMPTY_VECTOR }));
    if (permits.length > 0) this.#keep(permits, "new");
  }

  /** Writes ahead of time, so that a busy hub without purges writes one row in `leasesNotedMillis`. */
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

/** The logged permits, for a hub that starts at `startedAt`. The one that wrote them may have had another clock. */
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
