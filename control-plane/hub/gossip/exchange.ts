// Anti-entropy with version vectors, as in Scuttlebutt reconciliation: two hubs compare what they have, and each sends
// what the other lacks. A *hub* keeps one region's log of purges and other events. fan-out.ts says when hubs exchange.
//
// An event's id is a *dot*: the hub that accepted it, and its counter, such as `weur.7`. A version vector has the
// highest counter of each hub. If this hub has {weur: 7} and the other {weur: 5}, the other lacks weur.6 and weur.7.
//
// The sender selects those events with `lacking`, as a bounded batch (../peers/peer-delta.ts). The receiver accepts an
// event only right after its predecessor (`sortEvents`, in ../log/ledger.ts). So a vector never hides a gap, and
// messages may be lost, repeated or reordered: a missing event is sent again in the next exchange.

import type { ControlEvent } from "../../purge/event.ts";
import { formatDot, type HubId, type Vector } from "../../purge/vector.ts";

/** Reads a log: at most `limit` events of one hub, in order, after counter `after`. */
export type ReadEvents = (hub: HubId, after: number, limit: number) => readonly ControlEvent[];

/** The size limits of one message. The first event is sent whatever its size. */
export interface BatchLimits {
  readonly events: number;
  readonly bytes: number;
}

export interface Batch {
  readonly events: readonly ControlEvent[];
  /** Whether the receiver lacks further events that did not fit into this batch. */
  readonly more: boolean;
}

/** The events that the vector `mine` covers and `theirs` lacks, in log order per hub, as many as fit. */
export function lacking(read: ReadEvents, mine: Vector, theirs: Vector, limits: BatchLimits): Batch {
  const events: ControlEvent[] = [];
  let bytes = 0;
  for (const hub of Object.keys(mine).sort()) {
    const after = theirs[hub] ?? 0;
    if (after >= (mine[hub] as number)) continue;
    for (const event of read(hub, after, limits.events - events.length + 1)) {
      bytes += JSON.stringify(event).length;
      if (events.length > 0 && (events.length >= limits.events || bytes > limits.bytes)) return { events, more: true };
      events.push(event);
    }
  }
  return { events, more: false };
}

/** The vector after adding those of `events` that follow `vector` without gaps. */
export function withEvents(vector: Vector, events: readonly ControlEvent[]): Vector {
  const next: Record<HubId, number> = { ...vector };
  for (const { dot } of events) if (dot.counter === (next[dot.hub] ?? 0) + 1) next[dot.hub] = dot.counter;
  return next;
}

export interface Sorted {
  /** The new events, in the order in which to log them. */
  readonly fresh: readonly ControlEvent[];
  /** Events whose dots are already logged. The caller compares them with the log, to detect a reused dot. */
  readonly repeated: readonly ControlEvent[];
}

/**
 * Divides received events into new and already logged ones. An event whose predecessor is missing is ignored, and will
 * be sent again.
 */
export function sortEvents(events: readonly ControlEvent[], vector: Vector): Sorted {
  const known: Record<HubId, number> = { ...vector };
  const fresh: ControlEvent[] = [];
  const repeated: ControlEvent[] = [];
  const inOrder = [...events].sort((one, other) => one.dot.counter - other.dot.counter);
  for (const event of inOrder) {
    const counter = known[event.dot.hub] ?? 0;
    if (event.dot.counter === counter + 1) {
      fresh.push(event);
      known[event.dot.hub] = event.dot.counter;
    } else if (event.dot.counter <= (vector[event.dot.hub] ?? 0)) repeated.push(event);
  }
  return { fresh, repeated };
}

/**
 * Whether two events at one dot are the same. They differ only where a log went back to an old copy and reused the dot.
 */
export function isSameEvent(one: ControlEvent, other: ControlEvent): boolean {
  if (formatDot(one.dot) !== formatDot(other.dot) || one.kind !== other.kind || one.at !== other.at) return false;
  return one.kind !== "purge" || other.kind !== "purge" || one.requestDigest === other.requestDigest;
}
