// The ports to regions in workerd: sends requests to shards and decodes their responses. Whom to ask, in which order
// and with what is decided in ask-regions.ts. The memory of lost and drained regions is shared by the isolate.

import { askNode } from "../../config/runtime/node/ask-node.worker.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { nodesOf } from "../../config/runtime/node/nodes.worker.ts";
import { perEdge } from "../../config/runtime/node/per-edge.worker.ts";
import { after, now } from "../../config/runtime/node/timers.worker.ts";
import type { Millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { ChangeReply, ChangeReport } from "../changes/invalidation.ts";
import type { ChangeFailure, MadeChange, ReportOutcome } from "../changes/report-change.ts";
import { isSafe } from "../http/invalidate.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";
import { learnWatch } from "../observe/tail.worker.ts";
import { edgeTally } from "../observe/tally.worker.ts";
import type { Admitted, AdmittedRequest } from "../request/admit.ts";
import type { ShardPlace } from "../ring/known-rings.ts";
import { knownRings } from "../ring/known-rings.worker.ts";
import type { RegionChoice } from "../route/choose-region.ts";
import { isHeadAnswer } from "../segments/head.ts";
import { dataCentreStore, type StoreOutcome } from "../store/cache-api-store.worker.ts";
import type { DataCentreStore } from "../store/data-centre-store.ts";
import type { RegionReply, TierRequest, UpstreamAnswer } from "../tier/tier.ts";
import type { EdgeLeaseRequest, EdgeLeaseResponse } from "../tier/wire.ts";
import { askShard, type ShardCall } from "../upstream/ask-shard.worker.ts";
import { isAlive, reach } from "../upstream/reach.worker.ts";
import type { RegionsReply } from "../upstream/region-failures.ts";
import { heardOfVersion } from "../version/edge-version.worker.ts";
import { type DrainedRegions, type EdgePorts, RegionAsker, type RegionPorts, type ReportPorts } from "./ask-regions.ts";
import { joinSegments } from "./join-segments.ts";
import { lostRegions } from "./lost-regions.worker.ts";
import { segmentPorts } from "./segments.worker.ts";

const drained: DrainedRegions = { regions: new Set() };
const askerOf = perEdge(() => new RegionAsker(now, { health: lostRegions, rings: knownRings, drained }));

/** The memory that an edge's copies take. */
export const bytesOfCopies = (env: Environment): number => askerOf(env).bytesOfCopies;

/** Remembers which regions a shard reported as drained, as a hint for this isolate's next requests. */
export const learnDrained = (env: Environment, regions: readonly RegionId[] | undefined): void =>
  askerOf(env).learnDrained(regions);

/** The regions that may serve an admitted request, best first. */
export const regionsFor = (env: Environment, admitted: Pick<Admitted, "config" | "place" | "route">): RegionChoice[] =>
  askerOf(env).regionsFor(admitted);

/** Invalidates what a request has changed that went straight to the origin. See `RegionAsker.reportChange`. */
export const reportChange = (
  env: Environment,
  serving: AdmittedRequest,
  made: Pick<MadeChange, "change" | "extent">,
  waitUntil: ReportPorts["waitUntil"],
): Promise<ChangeFailure | undefined> => askerOf(env).reportChange(serving, made, reportPorts(env, waitUntil));

const reportPorts = (env: Environment, waitUntil: ReportPorts["waitUntil"]): ReportPorts => ({
  send: (...report) => sendReport(env, ...report),
  waitUntil,
});

/** Reports a change to one shard, which notifies the others of its region. */
async function sendReport(
  env: Environment,
  { region, shard }: ShardPlace,
  report: ChangeReport,
  patience: Millis,
): Promise<ReportOutcome> {
  const init = { method: "POST", body: JSON.stringify(report) };
  const call = { path: "/forget", init, budgetMillis: EDGE_LIMITS.changeReportMillis, patience, after };
  const reached = await reach(() => nodesOf(env).shard(region, shard), call);
  if (reached.kind === "unreachable") return "lost";
  if (reached.kind === "overloaded") edgeTally(region).count("meridian_overloads_total", { node: "shard" });
  if (reached.kind !== "response" || !reached.response.ok) return "failed";
  // The connection may be lost during the answer.
  return reached.response.json<ChangeReply>().catch(() => "failed" as const);
}

/** How to ask regions. */
export interface Asking {
  /** Selects a region. */
  readonly only?: RegionId | undefined;
  /** Returns a signal that fires when the client disconnects. A hit at the edge needs none. */
  readonly signal?: () => AbortSignal | undefined;
  /** Permits copies, whose work may last longer than the client's request. */
  readonly waitUntil?: EdgePorts["waitUntil"];
}

/** The first region's response, or why there is none. A large object is joined from that region's segments. */
export async function askRegions(
  env: Environment,
  serving: AdmittedRequest,
  asking: Asking = {},
): Promise<RegionsReply> {
  const { only, signal, waitUntil } = asking;
  const ports: RegionPorts = {
    request: (to, request, patience, leading) =>
      ask(env, to, request, {
        patience,
        signal: leading?.signal ?? signal?.(),
        isForAll: leading?.isForAll(),
        waitUntil,
      }),
    isAlive: ({ region, shard }, patience) => isAlive(nodesOf(env).shard(region, shard), after, patience),
    copies: waitUntil && {
      renew: (to, request) => leaseEdge(env, to, request, waitUntil),
      store: storeFor(env, serving.admitted),
      waitUntil,
    },
    crowds: waitUntil && { after, waitUntil, signal },
    changes: waitUntil && reportPorts(env, waitUntil),
  };
  const replying = askerOf(env).ask(serving, ports, only);
  // A change must not be lost with a client that disconnects.
  if (!isSafe(serving.method)) waitUntil?.(replying);
  const reply = await replying;
  if (reply.kind !== "answer" || !isHeadAnswer(reply.answer)) return reply;
  return joinSegments(serving, reply, {
    now,
    copies: ports.copies,
    ask: (again, copies) => askerOf(env).ask(again, { ...ports, copies }, only),
    ringOf: (region) => knownRings.of(serving.admitted.config, region).version,
    ownersIn: (region) => segmentPorts(env, serving, region, waitUntil),
  });
}

/** The data centre's store for one request. Its calls are counted for the client's best region. */
function storeFor(env: Environment, admitted: Admitted): DataCentreStore | undefined {
  const count = (result: StoreOutcome): void => {
    const [best] = askerOf(env).regionsFor(admitted);
    if (best !== undefined) edgeTally(best.region).count("meridian_edge_store_calls_total", { result });
  };
  return dataCentreStore(env, { host: admitted.alias ?? admitted.host, dataCentre: env.MERIDIAN_DATA_CENTRE, count });
}

/** Sends a request, and learns from the answer's facts. */
async function ask(
  env: Environment,
  to: ShardPlace,
  request: TierRequest,
  { waitUntil, ...call }: Pick<ShardCall, "patience" | "signal" | "isForAll"> & Pick<Asking, "waitUntil">,
): Promise<RegionReply<UpstreamAnswer>> {
  const reply = await askShard(env, to, request, { tally: edgeTally(to.region), after, ...call });
  // Only shields say so.
  if (reply.kind === "behind") return { kind: "refused" };
  if (reply.kind !== "answer") return reply;
  const { facts, requestAt } = reply.answer;
  learnWatch(to.region, facts?.watch);
  // A safe request waits for the other version and is served again, so it needs no renewal in the background.
  heardOfVersion(env, requestAt, facts?.version, isSafe(request.method) ? undefined : waitUntil);
  return reply;
}

/** A lease that is late is of no use, so there is no second attempt. */
async function leaseEdge(
  env: Environment,
  { region, shard }: ShardPlace,
  message: EdgeLeaseRequest,
  waitUntil: EdgePorts["waitUntil"],
): Promise<EdgeLeaseResponse | undefined> {
  const sentAt = now();
  try {
    const asked = { path: "/lease", message, timeoutMillis: SHARD_LIMITS.sentValidMillis, after };
    const lease = await askNode<EdgeLeaseResponse>(nodesOf(env).shard(region, shard), asked);
    learnWatch(region, lease.watch);
    heardOfVersion(env, sentAt, lease.version, waitUntil);
    return lease;
  } catch {
    // Expected if the shard cannot be reached: requests then go to shards.
    return undefined;
  }
}
