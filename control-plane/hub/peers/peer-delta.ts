// Builds one message of anti-entropy between hubs, as in Scuttlebutt reconciliation. A *hub* keeps one region's log of
// purges and other events, and a version vector says how many events of each hub a log has. peers.ts sends the message.
// This file only reads the log and the state derived from it. A message has two parts:
//
// - The *delta*: the events in this hub's vector that the receiver's vector lacks, as many as fit. If compaction has
//   already dropped some of them from the log, the delta begins with the *base*, the snapshot that replaced them.
// - What this hub knows of the other hubs' vectors, so that the receiver need not ask each hub itself.
//
// Two functions have a branch for "many" hubs, meaning 18 or more. No deployment has so many (../gossip/fan-out.ts).
// `isOldCopy` detects from a received message that this hub's log was restored from a backup. Such a log may lack
// completed purges, and would give new events the ids of earlier ones.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { covers, coversAll, EMPTY_VECTOR, join, type Vector } from "../../purge/vector.ts";
import type { Base, ExchangeRequest, RegionSet } from "../../purge/wire.ts";
import { type Batch, lacking } from "../gossip/exchange.ts";
import { areFew } from "../gossip/fan-out.ts";
import type { HeldBy, PeerVectors } from "../gossip/peer-vectors.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { Ledger } from "../log/ledger.ts";
import type { EventLog } from "../log/log.ts";

const BATCH = { events: HUB_LIMITS.gossipBatchEvents, bytes: HUB_LIMITS.gossipBatchBytes };

/** Whether an exchange covers only new events, or all that either side has. */
export type ExchangeScope = "recent" | "all";

/**
 * The vector up to which this hub sends events. With few hubs, the hub that accepts an event broadcasts it. So a hub
 * pushes only its own events. It forwards another hub's event only in a full exchange, and only if the event is
 * `spread`: old enough that the broadcast should have arrived. With many hubs, each forwards everything new.
 */
export function vectorToSend(
  { hub, vector, spread }: Ledger,
  others: readonly RegionId[],
  scope: ExchangeScope,
): Vector {
  if (!areFew(others.length)) return vector;
  const own = { [hub]: vector[hub] ?? 0 };
  return scope === "recent" ? own : { ...spread, ...own };
}

/**
 * The events up to `upTo` that a hub with the vector `known` lacks. If compaction has dropped some of them from the
 * log, the result includes `base`, the snapshot that replaced them.
 */
export function deltaFor(ledger: Ledger, log: EventLog, upTo: Vector, known: Vector): Batch & { readonly base?: Base } {
  const dropped = ledger.base?.vector ?? EMPTY_VECTOR;
  const read = (hub: string, after: number, limit: number) => log.read(hub, after, limit);
  const batch = lacking(read, upTo, join(known, dropped), BATCH);
  const base = coversAll(known, dropped) ? undefined : ledger.baseToSend();
  return base === undefined ? batch : { ...batch, base };
}

/**
 * The part of a message that reports which events the other hubs have. With few hubs it is `held`, which has each hub's
 * vector. With many it is the shorter `holders`, which only lists hubs that have all of `vector`.
 */
export function holdingsFor(
  peers: PeerVectors,
  others: readonly RegionId[],
  vector: Vector,
  regions: RegionSet,
  random: () => number,
): Pick<ExchangeRequest, "held" | "holders"> {
  if (areFew(others.length)) return { held: peers.report(regions) };
  return { holders: peers.reportHolders(vector, HUB_LIMITS.gossipHolders, random) };
}

/**
 * Whether this hub's log was restored from a backup. That is so if another hub's message shows events that this log
 * once had and now lacks.
 */
export function isOldCopy(
  { hub, vector }: Ledger,
  region: RegionId,
  { vector: theirs, held }: Pick<ExchangeRequest, "vector" | "held">,
): boolean {
  const reported = held?.[region];
  const earlierVector = reported?.hub === hub ? reported.vector : EMPTY_VECTOR;
  const lacksOwnEvents = !covers(vector, { hub, counter: theirs[hub] ?? 0 });
  return lacksOwnEvents || !coversAll(vector, earlierVector);
}

/**
 * Loads the stored records of which events other hubs have. Each record's `since` is moved later to allow for clock
 * skew, but never past the hub's start, `startedAt`.
 */
export const rememberedPeers = (log: EventLog, startedAt: EpochMillis): readonly HeldBy[] =>
  log.peers().map((peer) => {
    const since = peer.since + HUB_LIMITS.restartSkewMillis;
    return { ...peer, since: epochMillis(Math.min(startedAt, since)) };
  });
