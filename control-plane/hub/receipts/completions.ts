// Remembers which purges are complete in every region, so that the state which a user is shown never goes back. Every
// region's hub stores this in its log of purges. Otherwise a complete purge would be `partial` again as soon as a
// region that had confirmed it is lost. A purge's id is its dot: a hub's name and a counter, like `weur.7`.
// The first hub tells the others while it responds to its client. That saves a round trip, but leaves two exceptions
// (docs/reference/consistency.md#why-it-stays-complete). If that hub is lost first, the others report `complete` once
// its region's leases have expired. A hub that has not learned of the completion, or has lost its log, reports
// `partial` if it reaches neither a hub that knows nor a majority.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { EventLog } from "../log/log.ts";
import type { Completion } from "../messages.ts";

export class Completions {
  readonly #log: EventLog;
  /** Caches when recently queried purges became complete; undefined for those that have not. */
  readonly #known = new Map<string, EpochMillis | undefined>();

  constructor(log: EventLog) {
    this.#log = log;
  }

  /** When a purge became complete, by the clock of the hub that noticed it first; undefined if that is not known. */
  at(dot: Dot): EpochMillis | undefined {
    const key = formatDot(dot);
    if (!this.#known.has(key)) this.#remember(key, this.#log.completeAt(dot));
    return this.#known.get(key);
  }

  /** The purges among `dots` that are known to be complete, each with its time. */
  among(dots: readonly Dot[]): readonly Completion[] {
    return dots.flatMap((dot) => {
      const since = this.at(dot);
      return since === undefined ? [] : [{ dot, since }];
    });
  }

  /** Records that a purge is complete since `at`, and returns whether that is new. The first record stays. */
  note(dot: Dot, at: EpochMillis): boolean {
    if (this.at(dot) !== undefined) return false;
    this.#log.markComplete(dot, at);
    // The log records nothing for a purge that it has already dropped, but waiting requests still need the result.
    this.#remember(formatDot(dot), this.#log.completeAt(dot) ?? at);
    return true;
  }

  /** Empties the cache. Called when the hub has abandoned its log for a new one. */
  clear(): void {
    this.#known.clear();
  }

  #remember(key: string, at: EpochMillis | undefined): void {
    setLatest(this.#known, key, at, HUB_LIMITS.receiptsRemembered);
  }
}
