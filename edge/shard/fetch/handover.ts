// Ranks the fetches that compete for a shard's few connections (origin/admission/connections.ts). A fetch that gets
// none is *handed over*: its visitor's edge fetches from the origin, and nothing is stored. That costs a scout nothing,
// because its response is not stored anyway. But a fill with 100 waiting visitors would become 100 origin requests.
//
// | the fetch                                             | priority | waits                     |
// |-------------------------------------------------------|----------|---------------------------|
// | a scout, a private request, a fill without a visitor  | low      | no                        |
// | a fill for one visitor, a comparison, a refresh       | normal   | a moment                  |
// | a fill for several visitors, or of a large file       | high     | longer with each visitor  |
//
// A page has dozens of files, and the slowest decides its load time. So a file's wait depends on its handover's cost:
//
// | the file lacks a connection | its handover costs                       | so the file                                |
// |-----------------------------|------------------------------------------|--------------------------------------------|
// | to the shield               | little, as the edge contacts the shield  | leaves at once, and the region fills later |
// | to the origin               | the way back, and a new connection there | waits that long, while the queue moves     |
//
// A fetch that no edge can take over, as on a route with `residency`, waits for as long as its request lasts.

import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../../config/runtime/units.ts";
import type { LentSlot, Urgency } from "../../../origin/ports.ts";
import { NO_BODY } from "../../body/source.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import { NO_FREE_CONNECTION } from "../../tier/failures.ts";
import type { UpstreamRequest, UpstreamResult } from "../../tier/tier.ts";
import type { HandoverOffer, RequestContext, ResponseOutline } from "../../tier/wire.ts";
import { wantedBy } from "../../upstream/demand.ts";

/**
 * How long a fetch for one visitor waits for a connection: enough for a fast origin to free one, and little for a slow
 * origin.
 */
const LONE_QUEUE_TIMEOUT_MILLIS = 200;
/** How long a shared fill may wait for a connection, per waiting visitor. The next constant caps the total. */
const VISITOR_QUEUE_TIMEOUT_MILLIS = 400;
const CROWD_QUEUE_TIMEOUT_MILLIS = 8_000;
/**
 * For this long after a handover, the URL's next fill counts one extra visitor, and so waits longer for a connection.
 */
const RECENT_MILLIS = 10_000;
/** How many handed-over cache keys are remembered: enough for 200 handovers a second. */
const RECENT_KEYS = 2_048;
/** The least duration of a handover to the origin, in round trips between shard and edge. */
const HANDOVER_ROUND_TRIPS = 2;
/**
 * If the queue for connections stalls, a file's fetch is handed over after this fraction of a handover's expected
 * duration.
 */
const STALLED_SHARE = 1 / 6;
/**
 * After a handover, a shard fetches the file for its own cache only if it has fewer flights than this: about a second's
 * work with a distant shield.
 */
export const MAX_FLIGHTS_TO_CATCH_UP = 16;
/** The rate limit for the fills with which a shard later stores the files that it has handed over. */
const CATCH_UP_RATE: Rate = { burst: 16, intervalMillis: 30_000 };

interface Rate {
  readonly burst: number;
  readonly intervalMillis: number;
}

/**
 * Why a fetch is sent. `own`: for one visitor. `for-later`: it may also give later visitors hits, as a comparison does.
 * `spare`: see spare-fills.ts.
 */
export type FetchPurpose = "own" | "for-later" | "fill" | "spare";

/** The edge's offer to take over the request, if the offer applies to this tier. */
export const offerOf = ({ takesOver, tier }: RequestContext): HandoverOffer | undefined =>
  takesOver?.from === tier ? takesOver : undefined;

/** Content types that are assumed to be large when the length is unknown. */
const LARGE_TYPES = /^(?:video\/|audio\/|application\/(?:octet-stream|zip)$)/;

/**
 * How many visitors to add when ranking a fill for a connection. A large file counts as a crowd, because a handover
 * would make the origin send it twice.
 */
export function weightOf(expected: readonly ResponseOutline[]): number {
  const isLarge = ({ length, type = "" }: ResponseOutline): boolean =>
    length === undefined ? LARGE_TYPES.test(type) : Number(length) > EDGE_LIMITS.entryBytes;
  return expected.some(isLarge) ? CROWD_QUEUE_TIMEOUT_MILLIS / VISITOR_QUEUE_TIMEOUT_MILLIS : 0;
}

/**
 * A fetch's priority and timeout in the queue for connections. `offer`: present if an edge can send the request
 * instead.
 */
export function urgencyOf(
  purpose: FetchPurpose,
  visitors: number,
  offer: Pick<HandoverOffer, "takesSlot"> | undefined,
): Urgency {
  const isFill = purpose === "fill" || purpose === "spare";
  if (offer === undefined) return { priority: isFill ? "high" : "normal" };
  const common = { visitors, lendsSlot: offer.takesSlot };
  // mutant: crowds-handed-over
  const isForCrowd = isFill && visitors > 1;
  if (isForCrowd) {
    const queueTimeout = millis(Math.min(visitors * VISITOR_QUEUE_TIMEOUT_MILLIS, CROWD_QUEUE_TIMEOUT_MILLIS));
    return { ...common, priority: "high", queueTimeout };
  }
  return purpose === "own" || (purpose === "spare" && visitors === 0)
    ? { ...common, priority: "low", queueTimeout: millis(0) }
    : { ...common, priority: "normal", queueTimeout: millis(LONE_QUEUE_TIMEOUT_MILLIS) };
}

/** The urgency of a fill for which `followers` in other encodings wait. Their visitors count as the fill's own. */
export function urgencyWith(
  { urgency }: UpstreamRequest,
  followers: readonly UpstreamRequest[],
): UpstreamRequest["urgency"] {
  if (urgency === undefined) return undefined;
  return () => {
    const own = urgency();
    const more = followers.reduce((sum, follower) => sum + (follower.urgency?.().visitors ?? 0), 0);
    if (more === 0 || own.queueTimeout === undefined) return own;
    return urgencyOf("fill", (own.visitors ?? 0) + more, { takesSlot: own.lendsSlot === true });
  };
}

/** Whether a visitor requests a file, and the edge offers to fetch it if the shard lacks a connection. */
const isVisitorsFile = (request: UpstreamRequest): boolean =>
  request.urgency?.().lendsSlot === true && wantedBy(request) === "file";

/**
 * A request's priority and timeout in the queue for shield connections. A file for one visitor is handed over
 * immediately, if the shard can fetch it later.
 */
export function urgencyToShield(request: UpstreamRequest): UpstreamRequest["urgency"] {
  const { urgency, context, method, headers } = request;
  const isWholeSharedFill = context.fill !== undefined && method === "GET" && !headers.has("range");
  if (urgency === undefined || !isWholeSharedFill || !isVisitorsFile(request)) return urgency;
  return () => {
    const own = urgency();
    return own.visitors === 1 ? { ...own, queueTimeout: millis(0) } : own;
  };
}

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

/**
 * Resolves to the response head that the edge reports after a handover. If the edge reports none, waiting requests
 * repeat their lookup.
 */
export async function responseUnder(slot: LentSlot, region: RegionId, now: () => EpochMillis): Promise<UpstreamResult> {
  const requestAt = now();
  const header = await slot.header;
  if (header === undefined) return { ...NO_FREE_CONNECTION, handover: { region } };
  const responseAt = now();
  const times = { requestAt, responseAt, timings: { origin: millis(responseAt - requestAt) } };
  return {
    kind: "response",
    madeOf: "header",
    status: header.status,
    headers: HeadersList.from(header.fields),
    body: NO_BODY,
    ...times,
  };
}

/**
 * Remembers recently handed-over cache keys, so that their next fill waits longer for a connection. Otherwise a page
 * whose visitors never overlap could be handed over every time, and never be stored.
 */
export class RecentHandovers {
  readonly #times = new Map<number, EpochMillis>();

  add(key: string, now: EpochMillis): void {
    setLatest(this.#times, hash32(key), now, RECENT_KEYS);
  }

  has(key: string, now: EpochMillis): boolean {
    const at = this.#times.get(hash32(key));
    return at !== undefined && now - at < RECENT_MILLIS;
  }
}

/**
 * Limits the fills that a shard sends to cache files after their handover. Many are never requested again, and storing
 * all would raise the platform's bill by a fifth. Popular files get stored anyway, through `RecentHandovers`.
 */
export class CatchUpAllowance {
  readonly #rate: Rate;
  #fullAt = 0;

  constructor(rate: Rate = CATCH_UP_RATE) {
    this.#rate = rate;
  }

  /** Whether the rate limit allows another fill. If so, counts the fill. */
  take(now: EpochMillis): boolean {
    const { burst, intervalMillis } = this.#rate;
    const fullAt = Math.max(this.#fullAt, now) + intervalMillis;
    if (fullAt - now > burst * intervalMillis) return false;
    this.#fullAt = fullAt;
    return true;
  }
}
