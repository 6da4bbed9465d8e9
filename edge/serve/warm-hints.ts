// Sends warm hints, which report a newly stored response to the route's other regions. Those regions then fetch the
// response from the shield (shard/warming.ts). The edge sends the hints because a shard needs its few connections for
// visitors. A lost hint is not resent.

import { LIMITS } from "../../config/limits.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { millis } from "../../config/runtime/units.ts";
import { shieldOf } from "../regions/known-regions.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { contextOf } from "../request/context.ts";
import { asWarming } from "../shard/warming.ts";
import type { CacheKey } from "../tier/tier.ts";
import type { Finding } from "../tier/wire.ts";
import type { EdgeIsolate } from "./edge-isolate.ts";
import type { EdgePorts } from "./edge-ports.ts";

/** The delay before warm hints are sent. The shield declines warming fetches until it has the complete body. */
const DELAY_MILLIS = 500;
/** The finding that every warm hint carries. The receiving shard learns everything else from the shield's response. */
const FINDING: Finding = { kind: "cacheable", outline: { status: 200, allowsOrigins: false, vary: [] } };

/**
 * Sends a warm hint to the other regions. `source` is the region that served the request. Regions that are lost,
 * drained or outside the residency get no hint.
 */
export async function sendWarmHints(
  { serving, keyed }: { readonly serving: AdmittedRequest; readonly keyed: CacheKey },
  source: RegionId,
  { regions, now }: EdgeIsolate,
  ports: EdgePorts,
): Promise<void> {
  const { admitted, headers } = serving;
  await new Promise<void>((resolve) => ports.after(millis(DELAY_MILLIS), resolve));
  const skipped = new Set([source, shieldOf(admitted), ...regions.health.unhealthy(now())]);
  const others = regions.choicesFor(admitted).filter(({ region }) => !skipped.has(region));
  await Promise.all(
    others.map(({ region }) => {
      const ring = regions.rings.of(admitted.config, region);
      const context = contextOf(serving, ring.version, millis(LIMITS.requestBudgetMillis));
      const request = asWarming({ headers, context });
      return ports.reportSharing({ region, shard: ring.owner(keyed.key) }, { ...FINDING, request });
    }),
  );
}
