// The counters of counted.worker.ts for a whole deployment at one moment.

export interface Counts {
  /** Requests that each object and the edge have had since the process began. */
  readonly requests: Readonly<Record<string, number>>;
  /** Alarms that have rung. */
  readonly rung: number;
  /** Storage operations of all objects. */
  readonly storage: number;
  /** Pending timers. */
  readonly timers: number;
  /** Objects that have an alarm set, apart from `expiring`. */
  readonly alarms: readonly string[];
  /** Meters whose alarm rings in about a day, when their history must be deleted. */
  readonly expiring: readonly string[];
  /** Requests without a response so far. */
  readonly underWay: number;
}
