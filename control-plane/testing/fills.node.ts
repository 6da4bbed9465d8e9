// Waits until a run for tests has no fill under way. It requests no page, so counts of origin requests stay exact.

import { setTimeout as sleep } from "node:timers/promises";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { FILLS_PATH } from "../../config/runtime/testing/test-run.ts";
import { fetchLocal } from "../client/direct-connections.node.ts";
import type { Cluster } from "../local/cluster.node.ts";
import type { Results } from "./messages.ts";

const POLL_MILLIS = 10;

/**
 * Waits until no running region has a fill in progress, or returns "busy" after the timeout. The regions must run
 * edge/local/no-timeouts.worker.ts.
 */
export async function waitForFills(
  cluster: Cluster,
  timeoutMillis = Number.POSITIVE_INFINITY,
): Promise<Results["waitForFills"]> {
  const deadline = performance.now() + timeoutMillis;
  const isFilling = async ({ region }: { readonly region: RegionId }): Promise<boolean> => {
    const { pid, options } = cluster.region(region);
    if (pid === undefined) return false;
    const response = await fetchLocal(`http://127.0.0.1:${options.ports.control}${FILLS_PATH}`).catch(() => undefined);
    // The region's process has just ended. Count it as busy until the next round sees that it is down.
    if (response === undefined) return true;
    const count = await response.text();
    if (response.status >= 300)
      throw new Error(`region ${region} does not count its fills: it needs the script for tests`);
    return count !== "0";
  };
  while ((await Promise.all(cluster.regions().map(isFilling))).includes(true)) {
    if (performance.now() >= deadline) return "busy";
    await sleep(POLL_MILLIS);
  }
  return "idle";
}
