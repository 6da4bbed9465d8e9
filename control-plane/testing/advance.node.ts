// Lets time pass for a whole run for tests, without waiting: every region's clock jumps ahead, and runs on from there.
// - Everything in the CDN follows: lifetimes and `Age`, purges' waits and settle times, breakers, rate limits, and the
//   expiry of tokens, JWTs and signed URLs. A region that is down gets the time when it starts. A `clock:` fault adds
//   its own offset.
// - The clocks of the test and of its origins stay. A new response is fresh for its whole `max-age`, or from its `Date`
//   to its `Expires`. But a JWT or signed URL that the test makes afterwards needs an expiry beyond the advance.
// - An advance first waits for the fills under way, for ten seconds at most. A fill that lasts longer seems to have
//   taken the whole advance, and may time out. A frozen region is waited for until it continues.
// - From the first advance on, the regions accept each other's signatures at any age
//   (edge/local/advanced-clock.worker.ts).

import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { ADVANCE_PATH, ADVANCED_BINDING } from "../../config/runtime/testing/test-run.ts";
import type { Cluster } from "../local/cluster.node.ts";
import { sendCommand } from "../local/query-region.node.ts";

/** How long an advance of the clocks waits for fills in progress to end. */
const QUIET_MILLIS = 10_000;
const RETRY_MILLIS = 10;
/**
 * How far a test may move the CDN's clocks ahead in total: a hundred years. A test that passes milliseconds instead of
 * seconds soon exceeds it.
 */
const MAX_SECONDS = 100 * 365 * 86_400;

/**
 * Resolves once `seconds` have passed in every region, which must run edge/local/no-timeouts.worker.ts. Rejects, and changes
 * nothing, if `seconds` is not a number from 0 to a hundred years.
 */
export async function advance(cluster: Cluster, seconds: number): Promise<void> {
  const regions = cluster.regions().map(({ region }) => region);
  // The offset goes into the regions' bindings, so that a restarted process has it too.
  const bindings = regions.map((region): Record<string, string> => cluster.region(region).options.bindings);
  const advanced = (): number => Number(bindings[0]?.[ADVANCED_BINDING] ?? 0);
  if (typeof seconds !== "number" || !(seconds >= 0))
    throw new Error(`advance takes a number of seconds that is not negative, such as 3600, not ${inspect(seconds)}.`);
  if (advanced() / 1_000 + seconds > MAX_SECONDS)
    throw new Error(`advance(${seconds}) would put the CDN more than 100 years ahead. It takes seconds.`);
  const quietUntil = performance.now() + QUIET_MILLIS;
  // The first round changes no clock. It waits for fills, and prepares each region for others whose clocks are ahead.
  for (const step of [0, Math.round(seconds * 1_000)]) {
    const to = `${advanced() + step}`;
    for (const own of bindings) own[ADVANCED_BINDING] = to;
    await Promise.all(regions.map((region) => setClock(cluster, region, to, quietUntil)));
  }
}

/**
 * Sends a region its clock's new offset, and retries until the region has it or is down. A restarting region is waited
 * for, because it may have read the old offset.
 */
async function setClock(cluster: Cluster, region: RegionId, to: string, quietUntil: number): Promise<void> {
  for (; ; await sleep(RETRY_MILLIS)) {
    const { state } = cluster.regions().find((status) => status.region === region) ?? {};
    if (state === "down" || state === "failed") return;
    if (state === "restarting") continue;
    const values = { to, when: performance.now() < quietUntil ? "quiet" : "now" };
    const sent = sendCommand(cluster.region(region), ADVANCE_PATH, values, `${ADVANCE_PATH} ${to}`);
    // Without a response the process has just ended, and its state is about to show that.
    const response = await sent.catch(() => undefined);
    await response?.body?.cancel();
    if (response === undefined || response.status === 409) continue;
    if (response.status < 300) return;
    throw new Error(`region ${region} does not advance its clock (${response.status}): it needs the script for tests`);
  }
}
