// The events of a hub's log, in the format that hubs exchange: purges, memberships, decisions about regions and the
// configuration, tokens, and requests that only the audit log needs. Every event has a dot, which identifies it, and
// its format's version. A hub keeps events of a later version and forwards them, without reading them.
// The schemas validate what a hub receives. Shards and edges import only the types.

import * as z from "zod";
import { LIMITS } from "../../config/limits.ts";
import type { Frozen, ObjectOf } from "../../config/runtime/frozen.ts";
import { type EpochMillis, seconds } from "../../config/runtime/units.ts";
import type { VersionContent } from "../../config/runtime/version.ts";
import { counter, dot, hubId, instant, region, texts, v1 } from "./wire-values.ts";

/**
 * The responses that a purge matches. URLs and prefixes are normalized like cache keys; without a scheme
 * (`//host/path`), they match HTTP and HTTPS.
 */
export type Scope = Frozen<z.output<typeof scope>>;
const scope = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("url"), url: z.string() }),
  z.object({ kind: z.literal("prefix"), prefix: z.string() }),
  z.object({ kind: z.literal("tag"), tag: z.string() }),
  z.object({ kind: z.literal("host"), host: z.string() }),
  z.object({ kind: z.literal("everything") }),
]);
export const scopes = z.array(scope).max(LIMITS.purgeScopes);

/** `soft` marks matching entries stale, `hard` invalidates them. Hard beats soft in any order. */
export type Severity = z.output<typeof severity>;
export const severity = z.enum(["soft", "hard"]);

const logged = {
  v: v1,
  dot,
  /** When the accepting hub logged the event, by its own clock. Purges are never ordered by this time. */
  at: instant,
};

/**
 * The requester of an event that came through the control API. The event doubles as its audit entry (`../hub/audit/`).
 */
export type Requested = ObjectOf<typeof requested>;
export const requested = {
  /** The name of the requester's token. */
  by: z.string(),
  /** The requester's IP address, if the platform reported it. */
  client: z.string().optional(),
};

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
export const minVersion = z.object({
  notEtags: z.array(z.string()).max(LIMITS.notEtags).optional(),
  lastModified: instant.optional(),
});

export const keepImmutable = z.literal(true).optional();
export const weights = z.array(z.number().min(0)).min(1).max(256);

export type PurgeEvent = ObjectOf<typeof purgeEvent>;
const purgeEvent = {
  ...logged,
  kind: z.literal("purge"),
  severity,
  /** The purge spares immutable files. */
  keepImmutable,
  scopes,
  ...requested,
  reason: z.string().optional(),
  idempotencyKey: z.string().optional(),
  /** SHA-256 of the request, which distinguishes a retry from another request with the same key. */
  requestDigest: z.string(),
  /**
   * Time for a lagging origin to catch up. For this long after learning of the purge, a node stores only responses that
   * meet `minVersion` (settle.ts).
   */
  settleSeconds: z.number().optional(),
  minVersion: minVersion.optional(),
};

/** A hub has begun a new log, which replaces its region's earlier logs. */
export type JoinEvent = ObjectOf<typeof joinEvent>;
const joinEvent = {
  ...logged,
  kind: z.literal("join"),
  region,
  replaces: z.array(hubId),
  /**
   * Set if most hubs had lost their logs. Purges may be lost too, so everything fetched earlier is purged
   * (hub/peers/joining.ts).
   */
  purges: z.literal("everything").optional(),
};

/**
 * A region takes no clients (`drain`), or takes them again (`undrain`). The event with the latest `at` wins; dots break
 * ties.
 */
export type DrainEvent = ObjectOf<typeof drainEvent>;
const drainEvent = { ...logged, kind: z.enum(["drain", "undrain"]), region, ...requested };

/** A change of a region's shards or their weights. The event with the latest `at` wins; dots break ties. */
export type ShardsEvent = ObjectOf<typeof shardsEvent>;
const shardsEvent = {
  ...logged,
  kind: z.literal("shards"),
  region,
  /** Each shard's relative share of the keys. */
  weights,
  /** The configured shard weights when this event was logged. Deploying different weights cancels the event. */
  configured: weights,
  ...requested,
};

export type TokenRights = ObjectOf<typeof rights>;
export const rights = {
  scopes: z.array(z.string()),
  /** The hosts that the token may purge. A token with hosts, prefixes or tags may purge nothing else. */
  hosts: texts,
  prefixes: texts,
  tags: texts,
};

/** What a token may do, and until when. Hubs store it; the control API interprets it (access/access.ts). */
export type TokenGrant = ObjectOf<typeof grant>;
export const grant = {
  name: z.string(),
  /** The lower-case hex SHA-256 of the token's text, which is stored nowhere. */
  sha256: z.string(),
  ...rights,
  /** After a rotation: when the token's first secret was created. Stored events of releases up to 0.20 lack it. */
  firstCreatedAt: instant.optional(),
  /** When the token becomes valid; at once if absent. */
  validFrom: instant.optional(),
  expiresAt: instant,
};

/** The creation of a token. The event's dot is the token's id, because names can be reused. */
export type TokenEvent = ObjectOf<typeof tokenEvent>;
const tokenEvent = {
  ...logged,
  kind: z.literal("token"),
  ...requested,
  ...grant,
  /**
   * The names of the chain of tokens that created this one, ending with its direct creator. They show which tokens
   * descend from a stolen one, even if those in between have ended. Absent if the creator was not created at run time.
   */
  creators: texts,
};

/** A token is no longer valid. Nothing revives it. */
export type RevokeEvent = ObjectOf<typeof revokeEvent>;
const revokeEvent = {
  ...logged,
  kind: z.literal("revoke"),
  ...requested,
  token: dot,
  /** The token's name, for the audit log. */
  name: z.string(),
  /**
   * When the token stops being valid, after a rotation's grace period. Absent: at once, whatever a hub's clock says.
   */
  endsAt: instant.optional(),
  /** Set if a rotation has replaced the token. Stored events of releases up to 0.28 lack it. */
  isRotation: z.literal(true).optional(),
};

/**
 * A request to the control API that was refused, or that changes nothing in a hub's log. It exists only for the audit
 * log.
 */
export type RequestEvent = ObjectOf<typeof requestEvent>;
export const request = {
  ...requested,
  /** `prefetch`, or the method and path of a refused request. */
  action: z.string(),
  /** `started` for a prefetch, or the error code of a refused request. */
  outcome: z.string(),
  /**
   * How many requests the event stands for. A requester's refusals are sampled, so this includes those that were not
   * logged.
   */
  count: counter.min(1),
  /** What a refused purge has named: its first scopes as the audit log shows them, and the number of all. */
  tried: z.object({ about: z.array(z.string()).readonly(), of: counter }).optional(),
};
const requestEvent = { ...logged, kind: z.literal("request"), ...request };

/** A version of the configuration (config/version/). Its dot is its id. */
export type VersionEvent = ObjectOf<typeof versionEvent> & VersionContent;
export const version = {
  settings: z.string().max(LIMITS.versionBytes),
  kept: z.record(z.string(), z.string()),
  neverCached: z.array(z.string()).optional(),
  /** The version on which the new one is based. A hub refuses the new one if this is no longer in use. */
  replaces: z.string(),
  ...requested,
  comment: z.string().optional(),
};
const versionEvent = { ...logged, kind: z.literal("version"), ...version };

/** A region uses a version from now on. The event with the latest `at` wins; dots break ties. */
export type ActivationEvent = ObjectOf<typeof activationEvent>;
const activationEvent = {
  ...logged,
  kind: z.literal("activation"),
  region,
  version: z.string(),
  /**
   * Identifies the deployed configuration at the time of this activation. Deploying a different configuration cancels
   * the activation.
   */
  compiled: z.string(),
  ...requested,
  reason: z.string().optional(),
  /** The region tries the version for this long before all others use it. */
  trialSeconds: z.number().transform(seconds).optional(),
  /** Ends the region's canary: it follows the other regions again. `version` is the one that they used at that time. */
  endsTrial: z.literal(true).optional(),
};

/** Decisions about a region, of which the latest is in effect. */
export type RegionDecision = DrainEvent | ShardsEvent | ActivationEvent;
/** An event that remains in effect until a later one overrides it. */
export type MembershipEvent = JoinEvent | RegionDecision | VersionEvent | TokenEvent | RevokeEvent;
export type ControlEvent = PurgeEvent | RequestEvent | MembershipEvent;

const membershipEvents = [
  z.looseObject(joinEvent),
  z.looseObject(drainEvent),
  z.looseObject(shardsEvent),
  z.looseObject(versionEvent),
  z.looseObject(activationEvent),
  z.looseObject(tokenEvent),
  z.looseObject(revokeEvent),
] as const;
export const membershipEvent: z.ZodType<MembershipEvent> = z.discriminatedUnion("kind", membershipEvents);
const knownEvent = z.discriminatedUnion("kind", [
  z.looseObject(purgeEvent),
  z.looseObject(requestEvent),
  ...membershipEvents,
]);
/** An event of a later format: only the members that every event has are checked, and all others are preserved. */
const laterEvent = z.looseObject({ v: z.int().min(2), kind: z.string(), dot, at: instant });
// The cast is safe: `ControlEvent` lacks later formats, but the ledger checks `v` before it reads anything else.
export const event = z.union([knownEvent, laterEvent]).transform((checked) => checked as ControlEvent);
