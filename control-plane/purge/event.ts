// The events of a hub's log, in the format that hubs exchange: purges, memberships, decisions about regions and the
// configuration, tokens, and requests that only the audit log needs. Every event has a dot, which identifies it, and
// its format's version. A hub keeps events of a later version and forwards them, without reading them.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { EpochMillis, Seconds } from "../../config/runtime/units.ts";
import type { VersionContent, VersionId } from "../../config/runtime/version.ts";

import type { Dot, HubId } from "./vector.ts";

/**
 * The responses that a purge matches. URLs and prefixes are normalized like cache keys; without a scheme
 * (`//host/path`), they match both.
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
  /** Version of this format. */
  readonly v: 1;
  readonly dot: Dot;
  /** When the accepting hub logged it, by its own clock. It never orders purges. */
  readonly at: EpochMillis;
}

/** Requested through the control API. Such an event is also its own entry in the audit log (`../hub/audit/`). */
export interface Requested {
  /** The name of the token that requested it. */
  readonly by: string;
  /** The requester's IP address, if the platform reported it. */
  readonly client?: string;
}

export interface PurgeEvent extends Logged, Requested {
  readonly kind: "purge";
  readonly severity: Severity;
  readonly scopes: readonly Scope[];
  /** It spares immutable files. Nodes of earlier releases forward this member without reading it, and purge them too. */
  readonly keepImmutable?: true;
  readonly reason?: string;
  readonly idempotencyKey?: string;
  /** SHA-256 of the request, which distinguishes a retry from another request with the same key. */
  readonly requestDigest: string;
  /**
   * The origin may lag: for this long after a node learns of the purge, it stores only refills that are new enough
   * (settle.ts).
   */
  readonly settleSeconds?: number;
  readonly minVersion?: MinVersion;
}

/** A hub has begun its log and replaces earlier incarnations of its region. */
export interface JoinEvent extends Logged {
  readonly kind: "join";
  readonly region: RegionId;
  readonly replaces: readonly HubId[];
  /**
   * Most hubs had lost their logs, so purges may be lost: everything fetched before is purged (hub/peers/joining.ts).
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

/** A region's keys are divided among other shards. The event with the latest `at` wins; dots break ties. */
export interface ShardsEvent extends Logged, Requested {
  readonly kind: "shards";
  readonly region: RegionId;
  /** One for each shard. */
  readonly weights: readonly number[];
  /** The weights in the configuration at that time. A deploy that changes them is a later decision, and wins. */
  readonly configured: readonly number[];
}

/** What a token may do. */
export interface TokenRights {
  readonly scopes: readonly string[];
  /** If there are hosts, prefixes or tags, it may purge nothing else. */
  readonly hosts?: readonly string[];
  readonly prefixes?: readonly string[];
  readonly tags?: readonly string[];
}

/** What a token may do, and until when. Hubs store it; the control API interprets it (access/access.ts). */
export interface TokenGrant extends TokenRights {
  readonly name: string;
  /** The lower-case hex SHA-256 of the token's text, which is stored nowhere. */
  readonly sha256: string;
  /** After a rotation: when the token's first secret was created. Releases up to 0.20 do not record it. */
  readonly firstCreatedAt?: EpochMillis;
  /** Absent: at once. */
  readonly validFrom?: EpochMillis;
  readonly expiresAt: EpochMillis;
}

/** A token is valid from now on. Its dot identifies it: names may be used again. */
export interface TokenEvent extends Logged, Requested, TokenGrant {
  readonly kind: "token";
  /**
   * The names of the tokens through which it was created: its creator, that one's creator and so on. They say what a
   * stolen token has led to, even if those in between are over. Absent: no token that was created at run time.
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
   * It remains valid until then, because another secret replaces it. Absent: it ends at once, whatever a hub's clock
   * says.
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
  /** `started`, or the code of the problem. */
  readonly outcome: string;
  /** How many such requests it stands for. */
  readonly count: number;
}

/** A version of the configuration (config/version/). Its dot is its id. */
export interface VersionEvent extends Logged, Requested, VersionContent {
  readonly kind: "version";
  /** The version that it was made from. */
  readonly replaces: VersionId;
  readonly comment?: string;
}

/** A region uses a version from now on. The event with the latest `at` wins; dots break ties. */
export interface ActivationEvent extends Logged, Requested {
  readonly kind: "activation";
  readonly region: RegionId;
  readonly version: VersionId;
  /** The name of the compiled settings at that time. A deploy that changes them is a later decision, and wins. */
  readonly compiled: string;
  readonly reason?: string;
  /** The region tries the version for this long before all others use it. */
  readonly trialSeconds?: Seconds;
  /** The region's canary is over, and it uses what is decided for all regions; `version` is what that was by then. */
  readonly endsTrial?: true;
}

/** Decisions about a region, of which the latest is in effect. */
export type RegionDecision = DrainEvent | ShardsEvent | ActivationEvent;
/** An event that remains in effect until a later one overrides it. */
export type MembershipEvent = JoinEvent | RegionDecision | VersionEvent | TokenEvent | RevokeEvent;
export type ControlEvent = PurgeEvent | RequestEvent | MembershipEvent;

/**
 * When a response is new enough to be stored at once. All given conditions must hold; a missing header fails its
 * condition.
 */
export interface MinVersion {
  /** Its entity tag is none of these, by weak comparison. Tags have no order, so the old versions are listed. */
  readonly notEtags?: readonly string[];
  /** Its `Last-Modified` is this or later. */
  readonly lastModified?: EpochMillis;
}
