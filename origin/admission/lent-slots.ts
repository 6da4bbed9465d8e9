// Slots of an origin's limiter that a shard has lent to edges. A shard without a free connection lets the visitor's
// edge send the request. That request keeps its slot, so `maxConcurrent` still limits what the origin gets. The
// platform may end an edge's request at any time, so a slot lapses unless the edge renews it. Invariant: each slot is
// returned once.

import { millis } from "../../config/runtime/units.ts";
import { ORIGIN_LIMITS } from "../limits.ts";
import type { LentSlot, OriginPorts, ReportedHead } from "../ports.ts";

/** A lent slot lapses after this time without a renewal. One renewal may be lost, and the next may be late. */
export const LENT_SLOT_LAPSES_MILLIS = 2.5 * ORIGIN_LIMITS.lentSlotRenewedMillis;

/** An edge's message that renews or returns a lent limiter slot (`POST /slot` at the lending shard). */
export interface SlotReport {
  readonly v: 1;
  readonly id: string;
  /** `waiting`: the edge still waits for the response headers, or for the rest of the body. */
  readonly state: "waiting" | "ended";
  /** The response's status and headers. Present once the origin has responded. */
  readonly header?: ReportedHead | undefined;
}

type Clock = Pick<OriginPorts<never, never>, "now" | "after">;

/**
 * Tracks the limiter slots that a shard has lent to edges for their own origin requests. The limiters bound their
 * number.
 */
export class LentSlots {
  readonly #clock: Clock;
  readonly #listeners = new Map<string, (report: Pick<SlotReport, "state" | "header">) => void>();
  #count = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Lends a limiter slot to an edge. The caller must free the slot when `returned` resolves. */
  lend(origin: string): LentSlot {
    const { now, after } = this.#clock;
    // The time keeps a restarted shard from accepting reports that are meant for its predecessor.
    const id = `${now()}.${++this.#count}`;
    const header = Promise.withResolvers<ReportedHead | undefined>();
    const returned = Promise.withResolvers<void>();
    const end = (): void => {
      stopTimer();
      this.#listeners.delete(id);
      header.resolve(undefined);
      returned.resolve();
    };
    const lapseLater = (): (() => void) => after(millis(LENT_SLOT_LAPSES_MILLIS), end);
    let stopTimer = lapseLater();
    this.#listeners.set(id, (report) => {
      stopTimer();
      if (report.header !== undefined) header.resolve(report.header);
      if (report.state === "ended") end();
      else stopTimer = lapseLater();
    });
    return { id, origin, cancel: end, head: header.promise, returned: returned.promise };
  }

  /** Renews or returns a slot. A report on a slot that has lapsed changes nothing. */
  take(report: SlotReport): void {
    this.#listeners.get(report.id)?.(report);
  }
}
