// The order of logged events, which all hubs share: by the time at which the hub that accepted an event logged it, then
// by dot. Lists are read in this order, and of two decisions about the same question the later one is in effect.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Dot } from "./vector.ts";

/** The position of an event in this order. */
export interface LogPosition {
  readonly at: EpochMillis;
  readonly dot: Dot;
}

/** Compares two events for sorting. */
export function newestFirst(one: LogPosition, other: LogPosition): number {
  if (one.at !== other.at) return other.at - one.at;
  if (one.dot.hub !== other.dot.hub) return one.dot.hub < other.dot.hub ? 1 : -1;
  return other.dot.counter - one.dot.counter;
}

/** Whether `one` comes after `other`. */
export const isLater = (one: LogPosition, other: LogPosition): boolean => newestFirst(one, other) < 0;
