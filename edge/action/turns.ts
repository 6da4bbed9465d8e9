// Assigns a waiting room's turns: the times from which new visitors may enter. One shard assigns them for all regions,
// so the room's rate is the total that the origin gets. The shard keeps one number for each room: the next free turn.

import { addMillis, type EpochMillis, epochMillis, millis } from "../../config/runtime/units.ts";

/**
 * How long an unused turn (an entry time) of a waiting room stays available. New visitors who get one enter at once.
 */
const UNUSED_TURNS_MILLIS = 10_000;
/**
 * How far into the future a waiting room assigns entry times. Each request without a cookie reserves a new time, so a
 * flood could otherwise close the room for days.
 */
export const LONGEST_TURN_MILLIS = 3_600_000;

/** An edge's request for a new visitor's entry time at a waiting room. */
export interface TurnRequest {
  readonly room: string;
  readonly perMinute: number;
}

/** A waiting room's reply: `turn` is the time from which the visitor may enter. */
export interface TurnGiven {
  readonly turn: EpochMillis;
  /** The queue is full: `turn` is not reserved for the visitor, who has to try again. */
  readonly isFull?: true;
}

/**
 * Assigns a visitor's entry time (`turn`) at a waiting room, and returns the following visitor's as `next`. After a
 * quiet period, times begin `UNUSED_TURNS_MILLIS` in the past, so several visitors enter at once.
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
