// The membership state: what a log's events establish besides purges, and what must survive when they are dropped. That
// is the hubs, decisions about regions, versions of the configuration, and tokens. A hub derives it from all events
// that its vector covers. So when two states are merged, an event that one covers but no longer contains is obsolete,
// even if the other still has it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis, MiB } from "../../config/runtime/units.ts";
import type { VersionId } from "../../config/runtime/version.ts";
import type {
  ActivationEvent,
  ControlEvent,
  DrainEvent,
  JoinEvent,
  MembershipEvent,
  RegionDecision,
  ShardsEvent,
  VersionEvent,
} from "../purge/event.ts";
import { isLater, newestFirst } from "../purge/log-order.ts";
import { covers, formatDot, type HubId, type Vector } from "../purge/vector.ts";
import { replacedHubs } from "./membership.ts";
import { tokenEventsInEffect } from "./tokens.ts";

/**
 * How many recent configuration versions a hub keeps besides those in use. Their total size is limited too, because all
 * are in memory.
 */
export const RETAINED_VERSIONS = 6;
export const RETAINED_VERSION_CHARACTERS = 6 * MiB;

export interface MembershipState {
  readonly events: readonly MembershipEvent[];
  /**
   * The ids of hubs' logs that were lost and replaced, one for each lost disk. Join events in `events` may name further
   * ones.
   */
  readonly replaced: readonly HubId[];
}

export const NO_MEMBERSHIP_STATE: MembershipState = { events: [], replaced: [] };

/** The state after `event`. Purges and logged requests change nothing, and events in a later format are not read. */
export function withEvent(state: MembershipState, event: ControlEvent): MembershipState {
  if (event.v !== 1 || event.kind === "purge" || event.kind === "request") return state;
  const events = [...state.events, event];
  return { ...state, events: event.kind === "version" ? withoutOldVersions(events) : events };
}

export const joinsOf = ({ events }: MembershipState): readonly JoinEvent[] =>
  events.filter((event) => event.kind === "join");

type Events = Pick<MembershipState, "events">;

/** Each region's latest `drain` or `undrain` event, if it has one. */
export const drainsOf = (state: Events): Decisions<DrainEvent> => decisionsIn(state, "drain", "undrain");
/** How many shards each region should have, where that was changed at run time. */
export const shardsOf = (state: Events): Decisions<ShardsEvent> => decisionsIn(state, "shards");
/** Which version of the configuration each region uses, where that was decided at run time. */
export const activationsOf = (state: Events): Decisions<ActivationEvent> => decisionsIn(state, "activation");

/**
 * The latest activation of a version for all regions, not for a canary. Such a decision logs one equivalent event per
 * region, and this returns one of them.
 */
export const activationForAll = ({ events }: Events): ActivationEvent | undefined =>
  events
    .filter((event): event is ActivationEvent => event.kind === "activation")
    .filter(
      ({ trialSeconds: canarySeconds, endsTrial: endsCanary }) =>
        canarySeconds === undefined && endsCanary === undefined,
    )
    .sort(newestFirst)[0];

const decisionsIn = <Of extends RegionDecision>({ events }: Events, ...kinds: readonly Of["kind"][]): Decisions<Of> =>
  events
    .filter((event): event is MembershipEvent & Of => (kinds as readonly string[]).includes(event.kind))
    .reduce<Decisions<Of>>(withDecision, new Map());

/** Each region's latest event of the given kind, such as `shards`. `drain` and `undrain` count as one kind. */
export const decisionsLike = (state: Events, { kind }: Pick<RegionDecision, "kind">): Decisions<RegionDecision> =>
  kind === "drain" || kind === "undrain" ? drainsOf(state) : decisionsIn(state, kind);

/** The known versions by id, oldest first. */
export const versionsOf = ({ events }: Events): ReadonlyMap<VersionId, VersionEvent> =>
  new Map(
    events
      .filter((event): event is VersionEvent => event.kind === "version")
      .sort((one, other) => newestFirst(other, one))
      .map((event) => [formatDot(event.dot), event]),
  );

/** Drops old configuration versions, which are large. Keeps the latest ones, those in use, and their predecessors. */
function withoutOldVersions(events: readonly MembershipEvent[]): readonly MembershipEvent[] {
  const versions = versionsOf({ events });
  const decisions = [...activationsOf({ events }).values(), activationForAll({ events })];
  const used = decisions.flatMap((decision) => decision?.version ?? []);
  const retained = new Set([...used, ...used.map((id) => versions.get(id)?.replaces)]);
  let characters = 0;
  for (const [id, { settings }] of [...versions].slice(-RETAINED_VERSIONS).reverse()) {
    characters += settings.length;
    if (characters <= RETAINED_VERSION_CHARACTERS) retained.add(id);
  }
  return events.filter((event) => event.kind !== "version" || retained.has(formatDot(event.dot)));
}

/**
 * The part of `state` that remains in effect once the events that `dropped` covers are dropped; later events stay. The
 * hub `own` always stays a member. Tokens that have expired by `now` are dropped.
 */
export function stateAfterDropping(
  state: MembershipState,
  dropped: Vector,
  own: HubId,
  now: EpochMillis,
): MembershipState {
  const within: MembershipState = { ...state, events: state.events.filter(({ dot }) => covers(dropped, dot)) };
  const joins = joinsOf(within);
  const drains = drainsOf(within);
  const shards = shardsOf(within);
  const tokens = tokenEventsInEffect(within.events, dropped, now);
  const activations = activationsOf(within);
  const forAll = activationForAll(within);
  const replaced = replacedHubs(joins, state.replaced);
  const isSuperseded = (event: JoinEvent): boolean =>
    joins.some((join) => join.dot.hub === event.dot.hub && join.dot.counter > event.dot.counter) &&
    joins.some((join) => join.dot.hub === event.dot.hub && join !== event && isLater(join, event));
  const isInEffect = (event: MembershipEvent): boolean => {
    switch (event.kind) {
      case "join":
        return !isSuperseded(event) && (event.dot.hub === own || !replaced.has(event.dot.hub));
      case "drain":
      case "undrain":
        return drains.get(event.region) === event;
      case "shards":
        return shards.get(event.region) === event;
      case "token":
      case "revoke":
        return tokens.has(event);
      case "activation":
        return activations.get(event.region) === event || forAll === event;
      case "version":
        return true;
    }
  };
  const events = state.events.filter((event) => !covers(dropped, event.dot) || isInEffect(event));
  return { events, replaced: [...replaced].sort() };
}

/** A hub's membership state, with the vector of the events from which it was derived. */
export type CoveredState = MembershipState & { readonly vector: Vector };

/**
 * Merges two hubs' membership states. An event is dropped as obsolete if one state's `vector` covers it, but that
 * state's `events` omit it.
 */
export function mergedState(mine: CoveredState, theirs: CoveredState, own: HubId): MembershipState {
  const named = new Set(theirs.events.map(({ dot }) => formatDot(dot)));
  const isOwnJoin = (event: MembershipEvent): boolean => event.kind === "join" && event.dot.hub === own;
  const retained = mine.events.filter(
    (event) => !covers(theirs.vector, event.dot) || named.has(formatDot(event.dot)) || isOwnJoin(event),
  );
  const added = theirs.events.filter(({ dot }) => !covers(mine.vector, dot));
  return { events: [...retained, ...added], replaced: [...new Set([...mine.replaced, ...theirs.replaced])].sort() };
}

// Decisions about a region that replace each other: whether it is drained, among how many shards its keys are divided,
// and which version of the configuration it uses. The latest event wins (log-order.ts), so hubs with the same events
// agree. A new event is dated after the one that it overrides, so that a slow clock cannot make it lose.

/** The event in effect for each region. */
export type Decisions<Of extends RegionDecision> = ReadonlyMap<RegionId, Of>;

/**
 * Puts `event` in effect for its region, unless a later decision is. The order and repetition of events do not matter.
 */
export function withDecision<Of extends RegionDecision>(decisions: Decisions<Of>, event: Of): Decisions<Of> {
  const current = decisions.get(event.region);
  return current !== undefined && !isLater(event, current) ? decisions : new Map(decisions).set(event.region, event);
}

/**
 * The timestamp for a new event about `region`, such as a drain. It is `now`, but always later than the region's event
 * in `decisions`.
 */
export function decidedAt<Of extends RegionDecision>(
  decisions: Decisions<Of>,
  region: RegionId,
  now: EpochMillis,
): EpochMillis {
  const current = decisions.get(region);
  return current === undefined ? now : epochMillis(Math.max(now, current.at + 1));
}

/** Regions that take no clients, in alphabetical order. */
export const drainedRegions = (drains: Decisions<DrainEvent>): readonly RegionId[] =>
  [...drains.values()]
    .filter((event) => event.kind === "drain")
    .map((event) => event.region)
    .sort();
