// Checks that a run makes progress: virtual time moves on, and no hub wakes without a pause. Either finding ends the
// run, which might otherwise never end. A loop within one event is beyond these checks; runner.node.ts ends it.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Check, Findings } from "../findings.ts";
import type { Scheduler } from "../scheduler.ts";

/** Ordinary runs have a few dozen events at one instant. */
export const MAX_EVENTS_AT_ONCE = 10_000;
/** A hub polls once a second at most. An alarm that starts an evicted hub counts even if its handler is cancelled. */
const MAX_ALARMS = 30;
const ALARMS_WITHIN_MILLIS = 10_000;

/** Ends a run after a finding of these checks. */
export class NoProgress extends Error {}

export class ProgressChecks {
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  /** When each hub's recent alarms fired. */
  readonly #alarms = new Map<RegionId, readonly number[]>();
  #instant = { at: 0, events: 0 };

  constructor(findings: Findings, scheduler: Scheduler) {
    this.#findings = findings;
    this.#scheduler = scheduler;
  }

  /** An event has been delivered. Throws `NoProgress`. */
  delivered(): void {
    const { now } = this.#scheduler;
    if (this.#instant.at !== now) this.#instant = { at: now, events: 0 };
    if (++this.#instant.events <= MAX_EVENTS_AT_ONCE) return;
    this.#end("time-stands-still", `over ${MAX_EVENTS_AT_ONCE} events at ${now}`);
  }

  /** The alarm of a region's hub fires. Throws `NoProgress`. */
  alarmFired(region: RegionId): void {
    const { now } = this.#scheduler;
    const recent = [...(this.#alarms.get(region) ?? []), now].filter((at) => now - at < ALARMS_WITHIN_MILLIS);
    this.#alarms.set(region, recent);
    if (recent.length <= MAX_ALARMS) return;
    this.#end("too-many-alarms", `hub:${region} has ${recent.length} alarms from ${recent[0]} to ${now}`);
  }

  #end(check: Check, detail: string): never {
    this.#findings.report(check, detail);
    throw new NoProgress(detail);
  }
}
