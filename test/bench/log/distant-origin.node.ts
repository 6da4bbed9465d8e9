// How long an origin takes, as the places of a CDN reach it: the distance, a handshake unless the place has used the
// origin recently, and the origin's own time. The origin never queues requests.

import { waited } from "../../cost/platform.node.ts";
import type { Scheduler } from "../../sim/scheduler.ts";
import { isPage, isRead, type RequestLine } from "./logged-site.ts";
import { tripBetween } from "./places.ts";

/** An origin's time for a file, unless its pages take less. */
const FILE_MILLIS = 5;
/** A connection to the origin closes after such a pause. */
const KEEP_ALIVE_MILLIS = 60_000;

/** An origin's place and speed. */
export interface Origin {
  /** A data centre or a region. */
  readonly at: string;
  /** The time for a page or a POST. */
  readonly pageMillis: number;
}

/** The origin's own time for a request. */
export const millisFor = ({ pageMillis }: Origin, request: RequestLine): number =>
  isPage(request) || !isRead(request) ? pageMillis : Math.min(pageMillis, FILE_MILLIS);

/** Returns a function that resolves when the origin's response arrives at `from`. */
export function reaching(origin: Origin, time: Scheduler): (from: string, request: RequestLine) => Promise<void> {
  const closesAt = new Map<string, number>();
  return async (from, request) => {
    const trips = time.now < (closesAt.get(from) ?? 0) ? 1 : 3;
    await waited(time, trips * tripBetween(from, origin.at) + millisFor(origin, request));
    closesAt.set(from, time.now + KEEP_ALIVE_MILLIS);
  };
}
