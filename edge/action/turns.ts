// The turns of a waiting room, given by one shard for all regions, so that the rate is the origin's. It keeps one
// number for each room: the moment of the next turn.

import { addMillis, type EpochMillis, epochMillis, millis } from "../../config/runtime/units.ts";

/** Turns of a waiting room that nobody used in this time are given to the next visitors at once. */
const UNUSED_TURNS_MILLIS = 10_000;
/**
 * How far ahead turns are given. A flood of requests without cookies takes them all, and must not close the room for
 * days.
 */
export const LONGEST_TURN_MILLIS = 3_600_000;

/** An edge's request for one visitor's turn. */
export interface TurnRequest {
  readonly room: string;
  readonly perMinute: number;
}

/** The moment from which the visitor may enter. */
export interface TurnGiven {
  readonly turn: EpochMillis;
  /** All turns until then are taken, and this one is reserved for nobody: the visitor has to try again. */
  readonly isFull?: true;
}

/**
 * Gives a turn, and returns the next one after it. After a quiet time, some visitors enter at once: those that could
 * have entered in the last seconds.
 */
export function giveTurn(
  next: EpochMillis | undefined,
  perMinute: number,
  now: EpochMillis,
): TurnGiven & { readonly next: EpochMillis } {
  const unused = epochMillis(now - UNUSED_TURNS_MILLIS);
  const turn = next === undefined || next < unused ? unused : next;
  if (next !== undefined && next > addMillis(now, millis(LONGEST_TURN_MILLIS))) return { turn, next, isFull: true };
  return { turn, next: addMillis(turn, millis(60_000 / perMinute)) };
}
