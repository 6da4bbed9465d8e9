// A hub's dependencies: clock, randomness, timers, its log, other hubs, its shards. The Durable Object provides those
// of the platform; tests and the simulator provide their own. Calls to nodes reject if a node is unreachable or late;
// that is expected, and each caller handles it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis, Millis } from "../../config/runtime/units.ts";
import type { PurgeSet } from "../purge/purge-set.ts";
import type { Vector } from "../purge/vector.ts";
import type {
  ApplyRequest,
  ApplyResponse,
  AwaitResponse,
  DryRunRequest,
  DryRunResponse,
  ExchangeRequest,
  ExchangeResponse,
} from "../purge/wire.ts";
import type { LogLimits } from "./log/compaction.ts";
import type { EventLog } from "./log/log.ts";
import type { AwaitRequest } from "./messages.ts";
import type { CountsByRegion } from "./rollout/canary.ts";
import type { Usable } from "./rollout/messages.ts";

/** A timer that can be cancelled, so that it does not keep an idle object awake. */
export interface Timer {
  readonly done: Promise<void>;
  cancel(): void;
}

export interface PeerPort {
  exchange(region: RegionId, request: ExchangeRequest): Promise<ExchangeResponse>;
  await(region: RegionId, request: AwaitRequest): Promise<AwaitResponse>;
}

/** The shards of the hub's own region, by index. */
export interface ShardPort {
  apply(index: number, request: ApplyRequest): Promise<ApplyResponse>;
  dryRun(index: number, request: DryRunRequest): Promise<DryRunResponse>;
  /** Calls a shard so that the platform does not evict it as idle. Absent in the local run, which evicts none. */
  readonly touch?: ((index: number) => Promise<unknown>) | undefined;
}

/** A message for the hub's operator. */
export type HubNote =
  /**
   * This hub lacks events up to `lacked`, which the other hubs no longer have, so everything stored in its region was
   * purged.
   */
  | {
      readonly kind: "emptied";
      readonly region: RegionId;
      /** The region whose hub revealed that this hub had missed events. */
      readonly by: RegionId;
      readonly lacked: Vector;
    }
  /**
   * These purges overflowed the purge set, so older scopes were folded into wider ones, such as hosts. `folds` counts
   * the folds by the kind of the wider scope.
   */
  | {
      readonly kind: "folded";
      readonly region: RegionId;
      readonly purges: readonly string[];
      readonly by: readonly string[];
      readonly folds: PurgeSet["folds"];
    };

/**
 * One record for consecutive permits of long leases (leases/long-leases.ts). The leased responses already honour all
 * purges in `vector`.
 */
export interface LongLeasePermits {
  readonly vector: Vector;
  readonly length: Millis;
  /** The time by which all permitted leases will have expired. */
  readonly until: EpochMillis;
  /**
   * Set once a restart has extended the expiry to allow for clock skew, so that later restarts do not extend it again.
   */
  readonly hasSkew?: true;
}

/** What an isolate still knows when the platform has evicted its hub, and starts it again in the same isolate. */
export interface HubMemory {
  /**
   * `until` is when the last lease expires. `noted` copies the log's `leasesUntil`; if the two differ, another instance
   * has granted leases since.
   */
  leases?: { readonly until: EpochMillis; readonly noted: string };
  /** The permits for long leases. They are outdated if `noted` differs from the log's `longLeases` entry. */
  longLeases?: { readonly permits: readonly LongLeasePermits[]; readonly noted: string; readonly notedUntil: number };
  /** When the heartbeat last touched the shards; before that, when the first visitor came. */
  touchedAt?: EpochMillis;
}

export interface HubPorts {
  readonly log: EventLog;
  readonly memory: HubMemory;
  readonly peers: PeerPort;
  readonly shards: ShardPort;
  now(): EpochMillis;
  /** A number from 0 up to 1. It must be unpredictable, because the ids of logs are made from it. */
  random(): number;
  timer(duration: Millis): Timer;
  /**
   * Schedules `HubCore.alarm` for `at` or soon after, even if this instance is gone by then. Replaces any alarm that
   * was set before.
   */
  setAlarm(at: EpochMillis): void;
  /** The time of the stored alarm, if one is set. Absent where a hub is never evicted. */
  getAlarm?(): Promise<EpochMillis | undefined>;
  note(note: HubNote): void;
  /** Reads the regions' counts of requests and errors; without it, canaries are not evaluated. Never rejects. */
  counts?(): Promise<CountsByRegion>;
  /** How far the regions' request counts (`counts`) may lag; zero if absent. */
  readonly countsLate?: Millis;
  /** SHA-256 of UTF-8 text, in hexadecimal. */
  sha256(text: string): Promise<string>;
}

export interface HubSetup {
  readonly region: RegionId;
  /** All configured regions, including the hub's own. */
  readonly regions: readonly RegionId[];
  /** The shards that the configuration gives its region: their number, or a weight for each. */
  readonly shards: number | readonly number[];
  /** How long a shard may use a stored response; seven days if absent. */
  readonly maxRetentionSeconds?: number;
  /** How long a moved key's new shard consults its previous shard. Tests shorten it. */
  readonly ringOverlap?: Millis;
  /** Whether some route serves stored responses while its region is cut off; true if absent. */
  readonly servesWhenCutOff?: boolean;
  /**
   * Whether a route has `whenCutOff: "serve"`, so that all hubs make purges wait longer; true if absent. Only then may
   * this hub grant provisional leases. The route must be in the compiled configuration, since another hub may lack a
   * version applied at run time.
   */
  readonly allWaitForServing?: boolean;
  /** How long the heartbeat outlasts the last visitor; shorter than usual in tests. */
  readonly heartbeatFor?: Millis | undefined;
  /**
   * The length of the long leases that the deployed configuration's routes need (`permittedLeaseOf`); absent if none
   * has one.
   */
  readonly longLease?: Millis | undefined;
  /** Checks which configuration versions this release can use; absent if versions are not used. */
  readonly usable?: Usable;
  /** How long the hub's log may grow; smaller than usual in tests. */
  readonly logLimits?: LogLimits;
  /** How many recent changes by unsafe methods the hub sends with a lease. Tests lower it. */
  readonly listedChanges?: number | undefined;
}
