// Handles purges while a test has taken a region down. Their receipts stay `partial` for over a minute, because no
// other region knows whether the lost one still serves (control-plane/purge/README.md, rule 4). A test need not wait
// for that: it waits for the remaining regions, and at the outage's end for the one that returns. No receipt is
// changed.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { MeridianClient } from "../client/client.web.ts";
import { DIRECT, fetchLocal } from "../client/direct-connections.node.ts";
import type { PurgeRequest, Receipt } from "../client/messages.ts";
import type { Cluster } from "../local/cluster.node.ts";

const POLL_MILLIS = 100;
/** How long to wait for regions to apply a purge. It equals the API's longest wait. */
const WAIT_SECONDS = 60;

type RegionReceipt = Receipt["regions"][number];

const clientOf = ({ control, token }: Cluster): MeridianClient =>
  new MeridianClient({ api: control, token, ...DIRECT });

/**
 * Purges, and waits until all regions but the `lost` ones have applied it. Rejects if too few are left to accept it.
 * Returns undefined and purges nothing if no region is lost, or the request sets `wait`.
 */
export async function purgeWithout(
  cluster: Cluster,
  lost: readonly string[],
  { refill, ...purge }: Omit<PurgeRequest, "dryRun">,
): Promise<Receipt | undefined> {
  if (lost.length === 0) return undefined;
  const all = cluster.regions().length;
  if (all - lost.length < Math.min(all, 2)) {
    const rule = `Meridian accepts a purge once ${all === 1 ? "its region has" : "two regions have"} stored it`;
    const advice = `End the outage first, or start the CDN with ${lost.length + 2} regions.`;
    throw new Error(`cdn.purge: ${rule}, but ${lost.join(" and ")} cannot, and this CDN has ${all}. ${advice}`);
  }
  if (purge.wait !== undefined) return undefined;
  const request = { ...purge, idempotencyKey: purge.idempotencyKey ?? randomUUID() };
  const { id } = await clientOf(cluster).purge({ ...request, wait: "accepted" });
  const isDone = ({ region, state }: RegionReceipt): boolean =>
    lost.includes(region) || state === "applied" || state === "complete";
  await awaitRegions(cluster, id, isDone, purge.timeoutSeconds);
  // With the same idempotency key, this purges nothing again. It returns the current receipt, with its warnings and its
  // refill.
  return clientOf(cluster).purge({ ...request, ...(refill !== undefined && { refill }), wait: "accepted" });
}

/** Calls `mend` to bring back the region `returning`, and waits until it has the purges that it missed. */
export async function catchUp(
  cluster: Cluster,
  returning: string,
  lost: readonly string[],
  mend: () => Promise<void>,
): Promise<void> {
  const witness = cluster.regions().find(({ region, pid }) => pid !== undefined && !lost.includes(region));
  await mend();
  if (witness === undefined) return;
  // A region gets each hub's purges in order, so checking the newest 100 is enough.
  const url = `http://127.0.0.1:${cluster.region(witness.region).options.ports.control}/v1/purges?limit=100`;
  const response = await fetchLocal(url, { headers: { authorization: `Bearer ${cluster.token}` } });
  if (response.status >= 300)
    throw new Error(`Region ${witness.region} does not list its purges: ${await response.text()}`);
  const { purges } = JSON.parse(await response.text()) as { readonly purges: readonly Receipt[] };
  const isDone = ({ region, state, reason }: RegionReceipt): boolean =>
    region !== returning || (state !== "pending" && reason === undefined);
  for (const { id, regions } of purges) if (!regions.every(isDone)) await awaitRegions(cluster, id, isDone);
}

async function awaitRegions(
  cluster: Cluster,
  id: string,
  isDone: (region: RegionReceipt) => boolean,
  seconds = WAIT_SECONDS,
): Promise<void> {
  const deadline = performance.now() + 1_000 * seconds;
  for (; ; await sleep(POLL_MILLIS)) {
    const late = (await clientOf(cluster).receipt(id)).regions.find((region) => !isDone(region));
    if (late === undefined) return;
    if (performance.now() < deadline) continue;
    const why = late.reason === undefined ? "" : `: ${late.reason}`;
    throw new Error(`After ${seconds} s the purge ${id} is only ${late.state} in ${late.region}${why}.`);
  }
}
