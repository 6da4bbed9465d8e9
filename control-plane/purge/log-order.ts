// The order of events, on which all hubs agree: by the accepting hub's timestamp, then by dot. Events are listed in
// this order, and of two conflicting decisions the later one wins.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Dot } from "./vector.ts";

/** The members by which events are sorted. */
export interface LogPosition {
  readonly at: EpochMillis;
  readonly dot: Dot;
}

export function newestFirst(one: LogPosition, other: LogPosition): number {
  if (one.at !== other.at) return other.at - one.at;
  if (one.dot.hub !== other.dot.hub) return one.dot.hub < other.dot.hub ? 1 : -1;
  return other.dot.counter - one.dot.counter;
}

export const isLater = (one: LogPosition, other: LogPosition): boolean => newestFirst(one, other) < 0;
