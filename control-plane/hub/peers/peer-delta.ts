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

/** The events that other hubs are known to have: as vectors with few hubs, as a list of up-to-date hubs with many. */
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
 * Whether this hub's log was restored from a backup: another hub has more of its events, or knows that it once had more
 * events.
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
 * The logged vectors of other hubs, for a hub that started at `startedAt`. Their times allow for the clock skew of the
 * machine that wrote them.
 */
export const rememberedPeers = (log: EventLog, startedAt: EpochMillis): readonly HeldBy[] =>
  log.peers().map((peer) => {
    const since = peer.since + HUB_LIMITS.restartSkewMillis;
    return { ...peer, since: epochMillis(Math.min(startedAt, since)) };
  });
