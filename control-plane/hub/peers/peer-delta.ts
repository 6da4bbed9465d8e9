// Builds the content of a message to another hub: the events that it lacks, as many as fit, and a base if it lacks
// dropped events. Also detects from a message that this hub's log was restored from a backup. Such a log may lack
// complete purges, and reuse dots. This file only reads the log and derived state.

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
 * The events to send to other hubs. With few hubs, the accepting hub sends an event to all, so each hub pushes only its
 * own and sends those of others only once they have settled. With many hubs, each forwards everything new.
 */
export function vectorToSend(
  { hub, vector, settled }: Ledger,
  others: readonly RegionId[],
  scope: ExchangeScope,
): Vector {
  if (!areFew(others.length)) return vector;
  const own = { [hub]: vector[hub] ?? 0 };
  return scope === "recent" ? own : { ...settled, ...own };
}

/**
 * The events up to `upTo` that a hub with the vector `known` lacks, preceded by `base` if some were dropped from the
 * log.
 */
export function deltaFor(ledger: Ledger, log: EventLog, upTo: Vector, known: Vector): Batch & { readonly base?: Base } {
  const dropped = ledger.base?.vector ?? EMPTY_VECTOR;
  const read = (hub: string, after: number, limit: number) => log.read(hub, after, limit);
  const batch = lacking(read, upTo, join(known, dropped), BATCH);
  const base = coversAll(known, dropped) ? undefined : ledger.baseToSend();
  return base === undefined ? batch : { ...batch, base };
}

/**
 * Describes for a message which events the other hubs have. A small cluster sends each hub's vector; a large cluster
 * only lists the up-to-date hubs.
 */
export function holdingsFor(
  held: PeerVectors,
  others: readonly RegionId[],
  vector: Vector,
  regions: RegionSet,
  random: () => number,
): Pick<ExchangeRequest, "held" | "holders"> {
  if (areFew(others.length)) return { held: held.report(regions) };
  return { holders: held.reportHolders(vector, HUB_LIMITS.gossipHolders, random) };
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
  const had = reported?.hub === hub ? reported.vector : EMPTY_VECTOR;
  return !covers(vector, { hub, counter: theirs[hub] ?? 0 }) || !coversAll(vector, had);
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
