// Decides how long a visitor's file waits for a connection to the origin. A page has dozens of files, and the slowest
// decides its load time. A handover (handover.ts) costs the way back to the edge, and a new connection from there. So
// the file waits up to that long, but only while the queue moves.

import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { UpstreamRequest } from "../../tier/tier.ts";
import { isVisitorsFile } from "./urgency.ts";

/** The least duration of a handover to the origin, in round trips between shard and edge. */
const HANDOVER_ROUND_TRIPS = 2;
/**
 * If the queue for connections stalls, a file's fetch is handed over after this fraction of a handover's expected
 * duration.
 */
const STALLED_SHARE = 1 / 6;

/** Estimates how a shard's queue for origin connections moves, from the times at which responses arrive. */
export class OriginQueue {
  readonly #region: RegionId;
  readonly #now: () => EpochMillis;
  #movedAt = 0;

  constructor(region: RegionId, now: () => EpochMillis) {
    this.#region = region;
    this.#now = now;
  }

  /** Records that an origin has responded, which frees a connection. */
  moved(): void {
    this.#movedAt = this.#now();
  }

  /**
   * A request's priority and timeout in the queue for origin connections. A file's timeout is extended while waiting is
   * likely to beat a handover.
   */
  urgencyOf(request: UpstreamRequest): UpstreamRequest["urgency"] {
    const { urgency, context } = request;
    const edge = dataCentre(context.colo ?? "");
    if (urgency === undefined || edge === undefined || !isVisitorsFile(request)) return urgency;
    const cost = HANDOVER_ROUND_TRIPS * roundTrip(edge.place, REGIONS[this.#region].place);
    const joinedAt = this.#now();
    return () => {
      const own = urgency();
      const movingFor = Math.max(0, this.#movedAt - joinedAt);
      const worthwhile = Math.ceil(Math.min(cost, movingFor + STALLED_SHARE * cost));
      return { ...own, queueTimeout: millis(Math.max(own.queueTimeout ?? 0, worthwhile)) };
    };
  }
}
