// Queries a key's owner in every region for what it has stored, concurrently and with a timeout. Only descriptions of
// responses leave a region, never content. A region that a route's residency excludes is not queried, because it cannot
// have stored anything.

import { LIMITS } from "../../../config/limits.ts";
import { NODE_URL } from "../../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { nodesOf } from "../../../config/rpc/nodes.worker.ts";
import type { LiveRegion } from "../../../config/runtime/explain/explanation-schema.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { after, within } from "../../../config/runtime/time/timers.worker.ts";
import { millis } from "../../../config/runtime/units.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { ShardId } from "../../hashing/known-rings.ts";
import type { AdmittedRequest } from "../../request/admit.ts";
import { contextOf } from "../../request/context.ts";
import type { Inspection } from "../../shard/inspect.ts";
import { toNodeInit } from "../../tier/message.worker.ts";
import { knownNodes } from "../../upstream/known-nodes.worker.ts";
import { type Beyond, type InspectedRegion, nextResponse } from "./next-response.ts";

/**
 * The client address for `meridian explain`'s sample request (RFC 5737). A shard would mistake a request without
 * address and headers for a fill.
 */
const SOME_ADDRESS = "192.0.2.1";

/**
 * What every region has stored, in the order of `regionsOf`, and the shards' own reports. `shieldOf` returns the region
 * through which a region's fills reach the origin.
 */
export async function storedInRegions(
  env: Environment,
  serving: AdmittedRequest,
  key: string,
  { shieldOf, edgeAnswer }: Pick<Beyond, "edgeAnswer"> & { readonly shieldOf: (region: RegionId) => RegionId },
): Promise<{ readonly live: LiveRegion[]; readonly reports: ReadonlyMap<RegionId, InspectedRegion> }> {
  const { config, route } = serving.admitted;
  const { residency } = route;
  const reports = await Promise.all(
    regionsOf(config).map(async (region) => {
      const shardId = knownNodes.rings.ownerOf(config, region, key);
      const isExcluded = residency?.includes(region) === false;
      return { ...shardId, report: isExcluded ? ("excluded" as const) : await inspect(env, serving, shardId) };
    }),
  );
  const beyond = (shield: RegionId): Beyond => {
    const atShield = reports.find(({ region }) => region === shield)?.report;
    const isCached = serving.admitted.handling === "lookup";
    const isAtShield = typeof atShield === "object" && (atShield.lookup === "fresh" || atShield.isInAnyCoding);
    const wholeAtShield = typeof atShield === "object" ? atShield.wholeBy : undefined;
    return { edgeAnswer, isCached, shield, isAtShield, wholeAtShield };
  };
  const drained = reports.flatMap(({ report }) => (typeof report === "object" ? report.drained : []));
  const live = reports.map(
    ({ region, shard, report }): LiveRegion => ({
      region,
      state: typeof report === "string" ? report : report.trust === "full" ? "alive" : "cut-off",
      drained: drained.includes(region),
      shard,
      stored: typeof report === "string" ? [] : report.stored,
      learned: typeof report === "string" ? undefined : report.learned,
      next: nextResponse(region, report, beyond(shieldOf(region))),
    }),
  );
  return { live, reports: new Map(reports.map(({ region, report }) => [region, report])) };
}

async function inspect(
  env: Environment,
  serving: AdmittedRequest,
  { region, shard }: ShardId,
): Promise<InspectedRegion> {
  const timeout = millis(LIMITS.gatherTimeoutMillis);
  const baseContext = contextOf(serving, knownNodes.rings.of(serving.admitted.config, region).version, timeout);
  const context = {
    ...baseContext,
    client: { ...baseContext.client, address: baseContext.client.address ?? SOME_ADDRESS },
  };
  const { method, headers, content } = serving;
  const init = toNodeInit({ method, headers, context, content });
  try {
    return await within(after, timeout, async (signal) => {
      const response = await nodesOf(env)
        .shard(region, shard)
        .fetch(`${NODE_URL}/inspect`, { ...init, signal });
      if (response.ok) return await response.json<Inspection>();
      await response.body?.cancel();
      return "silent";
    });
  } catch {
    // A region that cannot be reached is an expected state, and the result says so.
    return "silent";
  }
}
