// The events of a hub's log, in the format that hubs exchange: purges, memberships, decisions about regions and the
// configuration, tokens, and requests that only the audit log needs. Every event has a dot, which identifies it, and
// its format's version. A hub keeps events of a later version and forwards them, without reading them.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis, Seconds } from "../../config/runtime/units.ts";
import type { VersionContent, VersionId } from "../../config/runtime/version.ts";

import type { Dot, HubId } from "./vector.ts";

/**
 * The responses that a purge matches. URLs and prefixes are normalized like cache keys; without a scheme
 * (`//host/path`), they match HTTP and HTTPS.
 */
export type Scope =
  | { readonly kind: "url"; readonly url: string }
  | { readonly kind: "prefix"; readonly prefix: string }
  | { readonly kind: "tag"; readonly tag: string }
  | { readonly kind: "host"; readonly host: string }
  | { readonly kind: "everything" };

/** `soft` marks matching entries stale, `hard` invalidates them. Hard beats soft in any order. */
export type Severity = "soft" | "hard";

interface Logged {
  readonly v: 1;
  readonly dot: Dot;
  /** When the accepting hub logged the event, by its own clock. Purges are never ordered by this time. */
  readonly at: EpochMillis;
}

/**
 * The requester of an event that came through the control API. The event doubles as its audit entry (`../hub/audit/`).
 */
export interface Requested {
  /** The name of the requester's token. */
  readonly by: string;
  /** The requester's IP address, if the platform reported it. */
  readonly client?: string;
}

export interface PurgeEvent extends Logged, Requested {
  readonly kind: "purge";
  readonly severity: Severity;
  readonly scopes: readonly Scope[];
  /** The purge spares immutable files. */
  readonly keepImmutable?: true;
  readonly reason?: string;
  readonly idempotencyKey?: string;
  /** SHA-256 of the request, which distinguishes a retry from another request with the same key. */
  readonly requestDigest: string;
  /**
   * Time for a lagging origin to catch up. For this long after learning of the purge, a node stores only responses that
   * meet `minVersion` (settle.ts).
   */
  readonly settleSeconds?: number;
  readonly minVersion?: MinVersion;
}

/** A hub has begun a new log, which replaces its region's earlier logs. */
export interface JoinEvent extends Logged {
  readonly kind: "join";
  readonly region: RegionId;
  readonly replaces: readonly HubId[];
  /**
   * Set if most hubs had lost their logs. Purges may be lost too, so everything fetched earlier is purged
   * (hub/peers/joining.ts).
   */
  readonly purges?: "everything";
}

/**
 * A region takes no clients (`drain`), or takes them again (`undrain`). The event with the latest `at` wins; dots break
 * ties.
 */
export interface DrainEvent extends Logged, Requested {
  readonly kind: "drain" | "undrain";
  readonly region: RegionId;
}

/** A change of a region's shards or their weights. The event with the latest `at` wins; dots break ties. */
export interface ShardsEvent extends Logged, Requested {
  readonly kind: "shards";
  readonly region: RegionId;
  /** Each shard's relative share of the keys. */
  readonly weights: readonly number[];
  /** The configured shard weights when this event was logged. Deploying different weights cancels the event. */
  readonly configured: readonly number[];
}

export interface TokenRights {
  readonly scopes: readonly string[];
  /** The hosts that the token may purge. A token with hosts, prefixes or tags may purge nothing else. */
  readonly hosts?: readonly string[];
  readonly prefixes?: readonly string[];
  readonly tags?: readonly string[];
}

/** What a token may do, and until when. Hubs store it; the control API interprets it (access/access.ts). */
export interface TokenGrant extends TokenRights {
  readonly name: string;
  /** The lower-case hex SHA-256 of the token's text, which is stored nowhere. */
  readonly sha256: string;
  /** After a rotation: when the token's first secret was created. Stored events of releases up to 0.20 lack it. */
  readonly firstCreatedAt?: EpochMillis;
  /** When the token becomes valid; at once if absent. */
  readonly validFrom?: EpochMillis;
  readonly expiresAt: EpochMillis;
}

/** The creation of a token. The event's dot is the token's id, because names can be reused. */
export interface TokenEvent extends Logged, Requested, TokenGrant {
  readonly kind: "token";
  /**
   * The names of the chain of tokens that created this one, ending with its direct creator. They show which tokens
   * descend from a stolen one, even if those in between have ended. Absent if the creator was not created at run time.
   */
  readonly creators?: readonly string[];
}

/** A token is no longer valid. Nothing revives it. */
export interface RevokeEvent extends Logged, Requested {
  readonly kind: "revoke";
  readonly token: Dot;
  /** The token's name, for the audit log. */
  readonly name: string;
  /**
   * When the token stops being valid, after a rotation's grace period. Absent: at once, whatever a hub's clock says.
   */
  readonly endsAt?: EpochMillis;
}

/**
 * A request to the control API that was refused, or that changes nothing in a hub's log. It exists only for the audit
 * log.
 */
export interface RequestEvent extends Logged, Requested {
  readonly kind: "request";
  /** `prefetch`, or the method and path of a refused request. */
  readonly action: string;
  /** `started` for a prefetch, or the error code of a refused request. */
  readonly outcome: string;
  /**
   * How many requests the event stands for. A requester's refusals are sampled, so this includes those that were not
   * logged.
   */
  readonly count: number;
  /** What a refused purge has named: its first scopes as the audit log shows them, and the number of all. */
  readonly tried?: { readonly about: readonly string[]; readonly of: number } | undefined;
}

/** A version of the configuration (config/version/). Its dot is its id. */
export interface VersionEvent extends Logged, Requested, VersionContent {
  readonly kind: "version";
  /** The version on which this one is based. */
  readonly replaces: VersionId;
  readonly comment?: string;
}

/** A region uses a version from now on. The event with the latest `at` wins; dots break ties. */
export interface ActivationEvent extends Logged, Requested {
  readonly kind: "activation";
  readonly region: RegionId;
  readonly version: VersionId;
  /**
   * Identifies the deployed configuration at the time of this activation. Deploying a different configuration cancels
   * the activation.
   */
  readonly compiled: string;
  readonly reason?: string;
  /** The region tries the version for this long before all others use it. */
  readonly trialSeconds?: Seconds;
  /** Ends the region's canary: it follows the other regions again. `version` is the one that they used at that time. */
  readonly endsTrial?: true;
}

/** Decisions about a region, of which the latest is in effect. */
export type RegionDecision = DrainEvent | ShardsEvent | ActivationEvent;
/** An event that remains in effect until a later one overrides it. */
export type MembershipEvent = JoinEvent | RegionDecision | VersionEvent | TokenEvent | RevokeEvent;
export type ControlEvent = PurgeEvent | RequestEvent | MembershipEvent;

/**
 * The conditions under which a response may be stored during a settle time. All must hold; a missing header fails its
 * condition.
 */
export interface MinVersion {
  /**
   * Outdated ETags, listed because ETags have no order. A response is stored only if its ETag is none of these (weak
   * comparison).
   */
  readonly notEtags?: readonly string[];
  /** The earliest acceptable `Last-Modified`. */
  readonly lastModified?: EpochMillis;
}
