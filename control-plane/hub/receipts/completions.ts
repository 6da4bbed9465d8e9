// Records purges that are complete in every region. Completion is permanent, regardless of later losses, so every hub
// stores it. Otherwise a purge would be `partial` again once a region is lost that had reported its part.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import type { Completion } from "../../purge/wire.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { EventLog } from "../log/log.ts";

export class Completions {
  readonly #log: EventLog;
  /** The log's entries for recently queried purges, the latest query last. */
  readonly #known = new Map<string, EpochMillis | undefined>();

  constructor(log: EventLog) {
    this.#log = log;
  }

  /**
   * When the purge at `dot` was complete, by the clock of the hub that noticed it first; undefined if it is not known
   * to be.
   */
  at(dot: Dot): EpochMillis | undefined {
    const key = formatDot(dot);
    if (!this.#known.has(key)) this.#remember(key, this.#log.completeAt(dot));
    return this.#known.get(key);
  }

  /** Those of these purges that are known to be complete. */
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
    // The log ignores it if it has dropped the purge; waiting requests still need the answer.
    this.#remember(formatDot(dot), this.#log.completeAt(dot) ?? at);
    return true;
  }

  /** The log was abandoned. */
  clear(): void {
    this.#known.clear();
  }

  #remember(key: string, at: EpochMillis | undefined): void {
    setLatest(this.#known, key, at, HUB_LIMITS.receiptsRemembered);
  }
}
