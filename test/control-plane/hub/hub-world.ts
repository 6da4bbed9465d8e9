// Shared by tests of hubs: three or nine hubs that have joined, their leases, and a purge's receipt,
// refusal, dot and holders.

import { expect } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Receipt, Refusal } from "../../../control-plane/hub/commands.ts";
import type { PurgeOutcome } from "../../../control-plane/hub/hub.ts";
import type { LogLimits } from "../../../control-plane/hub/log/compaction.ts";
import { type Dot, parseDot } from "../../../control-plane/purge/vector.ts";
import { type FakeShard, Network, SETTLING } from "./network.ts";

export const THREE: RegionId[] = ["enam", "weur", "apac"];
export const NINE: RegionId[] = ["wnam", "enam", "sam", "weur", "eeur", "apac", "oc", "afr", "me"];

/** A network whose hubs have exchanged messages. */
export async function met(regions: readonly RegionId[], seed = 1, logLimits?: LogLimits): Promise<Network> {
  const network = new Network(regions, seed, 2, logLimits);
  await network.run(SETTLING);
  for (const region of regions) expect(network.hub(region).state().joined).toBe(true);
  return network;
}
export function receiptOf(outcome: PurgeOutcome): Receipt {
  if (outcome.kind === "refused") throw new Error(`refused: ${outcome.refusal.code}`);
  return outcome.receipt;
}
export function refusalOf(outcome: PurgeOutcome): Refusal {
  if (outcome.kind !== "refused") throw new Error("was not refused");
  return outcome.refusal;
}
export const dotOf = (receipt: { readonly id?: string }): Dot => parseDot(receipt.id ?? "") as Dot;
export const shard = (network: Network, region: RegionId, index: number): FakeShard =>
  network.site(region).shards.get(index) as FakeShard;
export const holders = (network: Network, dot: Dot): RegionId[] =>
  [...network.sites].filter(([, site]) => site.log.find(dot) !== undefined).map(([region]) => region);

/** A purge's receipt, as a hub reports it without waiting for a later state. */
export const readReceipt = async (
  network: Network,
  dot: Dot,
  at: RegionId = "weur",
  timeoutSeconds = 0,
): Promise<Receipt> =>
  receiptOf(await network.finish(network.hub(at).receipt(dot, { wait: "accepted", timeoutSeconds })));

/** The lease that a region's hub now grants to its first shard. */
export const lease = async (network: Network, region: RegionId): Promise<number | undefined> =>
  (await network.finish(network.hub(region).sync({ v: 1, shard: 0, isolate: "a", vector: {} }))).leaseMillis;
