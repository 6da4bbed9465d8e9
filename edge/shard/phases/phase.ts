// The phases of a request on a cached route, and what each one hands to the next. ../cached-request.ts runs them.
// A *round* is one attempt: from the lookup to the fetch's result. These steps begin a new one, each with its limit:
//
//     wait ────> look    other visitors' comparisons, or the first fill, have ended            `MAX_WAITS` (decide.ts)
//     lease ───> look    a stored response had to wait for a pending lease                     once
//     result ──> look    a scout or a fill has shown more about the URL, or a fill was refused `MAX_WAITS`
//     result ──> look    a purge has overtaken the fetch, or it brought another variant        `fetchAttempts`
//     result ──> look    the request needs its own fetch, or a second fill after an error      the client's time
//     result ──> look    the flight was held back for its leader (upstream/only-once.ts)       the client's time
//     result ──> fetch   the response does not suit this visitor (or to `wait`)                `MAX_WAITS`

import type { EpochMillis, Millis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { FlightKind } from "../../sharing/after-fetch.ts";
import type { SharingDecision, Wait } from "../../sharing/decide.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { FetchResult } from "../fetch/flight.ts";
import type { JoinedFlight } from "../fetch/flights.ts";
import type { Ending } from "../fetch/observer.ts";
import type { Found } from "../request/lookup-result.ts";
import type { Hit } from "../store/shard-store.ts";

export type Phase =
  | ({ readonly at: "look" } & Looking)
  | { readonly at: "lease"; readonly rounds: Rounds }
  | ({ readonly at: "wait" } & Waiting)
  | ({ readonly at: "fetch" } & Fetching)
  /** `left`: how long the client will still wait. */
  | ({ readonly at: "headers"; readonly left: Millis } & Joined)
  | Done;

/** The state that a request carries over from its earlier rounds. */
export interface Rounds {
  /** The names of the `Vary` headers that the request has learned so far. The stored responses may name fewer. */
  readonly learned: readonly string[];
  /** How many more fetched responses may be unusable before the request fails. */
  readonly attemptsLeft: number;
  /** How many fetches the request has waited for in vain, because their responses were outdated (../repetition.ts). */
  readonly overtaken: number;
  /**
   * Where the entry was found before the request waited for a lease. A second lookup would report a disk hit as a
   * memory hit.
   */
  readonly foundIn?: Hit["from"];
  /** The client address of an earlier failed fill, if this request retried instead of taking that fill's error. */
  readonly failedFor?: string | undefined;
}

export const NO_ROUNDS: Rounds = { learned: [], attemptsLeft: SHARD_LIMITS.fetchAttempts, overtaken: 0 };

/** The state of the present round. */
export interface Round extends Rounds {
  /**
   * A stored response that this visitor may get only if the origin fails. It is no hit, because nobody knows yet
   * whether the visitor's cookies change the page.
   */
  readonly standby: Found | undefined;
  /** The request headers that selected the variant at the lookup. */
  readonly vary: readonly string[];
  /** The latest arrival time at which another request may share this request's response. */
  readonly joinableAt: EpochMillis;
}

export interface Looking {
  readonly rounds: Rounds;
  /** The kind of flight that an earlier fetch has shown to be necessary. It applies if the lookup finds no response. */
  readonly needs?: FlightKind | undefined;
}

export interface Waiting {
  readonly round: Round;
  readonly for: Wait;
  readonly ended: Promise<readonly Ending[]>;
}

export interface Fetching extends Pick<Looking, "needs"> {
  readonly round: Round;
  readonly found: Found;
  readonly flightKind: FlightKind;
  readonly sharing: SharingDecision;
}

export interface Joined extends Fetching {
  readonly joined: JoinedFlight;
  readonly isHeadAsGet: boolean;
}

export interface Arrived extends Joined {
  /** The result of the fetch; undefined if none arrived in time. */
  readonly result: FetchResult | undefined;
}

export interface Done {
  readonly at: "done";
  readonly response: TierResponse;
}

export const look = (rounds: Rounds, needs?: FlightKind): Phase => ({ at: "look", rounds, needs });
export const done = (response: TierResponse): Done => ({ at: "done", response });
