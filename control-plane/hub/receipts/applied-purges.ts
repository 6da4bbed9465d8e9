// Records in the log when each purge was applied, and so complete, in this hub's region. That is once no isolate can
// release a response that ignores the purge (lease-holders.ts), and no edge can under a long lease (long-leases.ts).
// The end of long leases is logged in advance, because the hub may be evicted by then. For short leases a timer is set.
// Otherwise the purge would be dated by whichever request next reads its state.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import { between, type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import { LEASES_EXPIRE_AFTER } from "../leases/lease-times.ts";
import type { LongLeases } from "../leases/long-leases.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubPorts, Timer } from "../ports.ts";
import type { LeaseHolders } from "./lease-holders.ts";

export interface AppliedPurgesContext extends Pick<HubPorts, "log" | "now" | "timer"> {
  readonly holders: LeaseHolders;
  readonly longLeases: Pick<LongLeases, "until">;
  /** When events were last dropped from the log. */
  droppedAt(): EpochMillis | undefined;
  /** Called when a purge has become applied. */
  changed(): void;
}

export class AppliedPurges {
  readonly #context: AppliedPurgesContext;
  /** Purges logged since the hub started that are not applied yet. */
  readonly #pending = new Map<string, Dot>();
  /** The time at which each recent purge was applied, cached from the log. */
  readonly #appliedAt = new Map<string, EpochMillis>();
  /** When the passing of time may next make a purge applied, for example as a lease expires. Computed by `mark`. */
  #nextChangeAt = epochMillis(0);
  /** The timer for the next `mark`, while purges are pending. */
  #nextMark: { readonly at: EpochMillis; readonly timer: Timer } | undefined;
  /** When a purge was last applied after the log had dropped it. */
  #appliedLateAt: EpochMillis | undefined;

  constructor(context: AppliedPurgesContext) {
    this.#context = context;
  }

  /** Starts tracking newly logged purges. */
  add(dots: readonly Dot[]): void {
    for (const dot of dots) this.#pending.set(formatDot(dot), dot);
    this.mark();
  }

  /** Checks which pending purges have taken effect in the region, and logs them as applied. */
  mark(): void {
    this.#markApplied();
    this.#planMark();
  }

  #planMark(): void {
    const at = this.#nextChangeAt;
    const delay = between(this.#context.now(), at);
    // No timer is set for longer than a lease lasts. That delay means that the clock was set back, and would keep the
    // hub running and billed.
    const isNeeded = this.#pending.size > 0 && delay <= LEASES_EXPIRE_AFTER;
    if (isNeeded && this.#nextMark !== undefined && this.#nextMark.at <= at) return;
    this.#nextMark?.timer.cancel();
    this.#nextMark = isNeeded ? { at, timer: this.#context.timer(delay) } : undefined;
    void this.#nextMark?.timer.done.then(() => {
      this.#nextMark = undefined;
      this.mark();
    });
  }

  #markApplied(): void {
    const { holders, log, longLeases } = this.#context;
    const now = this.#context.now();
    // mutant: new-purges-by-a-restart
    const isRestarted = now < holders.earlierLeasesUntil;
    this.#nextChangeAt = isRestarted ? holders.earlierLeasesUntil : holders.nextChangeAt;
    if (isRestarted) return;
    const applied = holders.applied(this.#pending.values());
    if (applied.length === 0) return;
    for (const [at, dots] of Map.groupBy(applied, (dot) => longLeases.until(dot) ?? now)) {
      log.markApplied(dots, at);
      this.#remember(dots, at);
    }
    for (const dot of applied) {
      this.#pending.delete(formatDot(dot));
      if (!log.has(dot)) this.#appliedLateAt = now;
    }
    this.#context.changed();
  }

  /**
   * When the purge at `dot` was applied in this region; the hub must have the purge. After a restart, that waits until
   * the previous instance's leases have expired. For a purge that the log has dropped, the result is an upper bound.
   */
  at(dot: Dot): EpochMillis | undefined {
    const at = this.#loggedAt(dot);
    // mutant: applied-under-long-leases
    if (this.#context.longLeases.until(dot) !== undefined) return undefined;
    return at;
  }

  clear(): void {
    this.#pending.clear();
    this.#appliedAt.clear();
  }

  /** When the purge was applied, or will be once long leases have expired; undefined while it waits for shards. */
  #loggedAt(dot: Dot): EpochMillis | undefined {
    const name = formatDot(dot);
    // Checks the pending purges again if a lease may have expired, since no message announces that.
    if (this.#pending.size > 0 && this.#context.now() >= this.#nextChangeAt) this.mark();
    if (this.#pending.has(name)) return undefined;
    const known = this.#appliedAt.get(name) ?? this.#context.log.appliedAt(dot);
    if (known !== undefined) {
      // Cached, because reading the time from the log means reading past all the purge's scopes.
      this.#remember([dot], known);
      return known;
    }
    if (!this.#context.log.has(dot)) {
      const isPending = [...this.#pending.values()].some(
        ({ hub, counter }) => hub === dot.hub && counter >= dot.counter,
      );
      return isPending ? undefined : (this.#appliedLateAt ?? this.#context.droppedAt());
    }
    const now = this.#context.now();
    // mutant: applied-by-a-restart
    if (now < this.#context.holders.earlierLeasesUntil) return undefined;
    const at = this.#context.longLeases.until(dot) ?? now;
    this.#context.log.markApplied([dot], at);
    this.#remember([dot], at);
    return at;
  }

  #remember(dots: readonly Dot[], at: EpochMillis): void {
    for (const dot of dots) setLatest(this.#appliedAt, formatDot(dot), at, HUB_LIMITS.receiptsRemembered);
  }
}
