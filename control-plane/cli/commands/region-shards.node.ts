// `meridian region shards` shows or changes a region's number of shards, deployed or local, without downtime. After a
// change it waits until the region's hub has put the new ring in force.

import { setTimeout } from "node:timers/promises";
import type { Command } from "commander";
import { isRegionId, REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { millis } from "../../../config/runtime/units.ts";
import { weightsOf } from "../../../config/schema/places.ts";
import { shardsSchema } from "../../../config/schema/shard-weights.ts";
import { ROUTES } from "../../api/routes.ts";
import type { ApiClient, FailedCall } from "../../operations/client.node.ts";
import { CONFIG_NAME } from "../../package/locations.node.ts";
import { addCommonOptions, type CommandResult, callApi, done } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import type { Terminal } from "../terminal.node.ts";
import { formatDuration } from "../text/measures.ts";
import { namedShards, type ReportedRegion, ringText, weightsIn } from "../text/ring-text.ts";
import { sharesOf, sharesText } from "../text/shares-text.node.ts";

/** How long the command waits for a change of shards to take effect. That usually takes about three seconds. */
export const RING_MILLIS = 30_000;
const RING_PAUSE_MILLIS = 300;

const SHARDS_RANGE = "a region has 1 to 256 shards, whose weights are from 0 to 100 and not all 0";

/** A number of shards, or a weight for each shard. */
type Shards = number | readonly number[];

export function addShards(region: Command, terminal: Terminal): void {
  addCommonOptions(
    region
      .command("shards")
      .description("show a region's shards, or reshard it without downtime")
      .argument("<id>", REGION_IDS.join(" "))
      .argument(
        "[shards]",
        "a number of shards (8), or their weights (1,1,2); each holds keys in proportion to its weight",
      ),
  )
    .addHelpText(
      "after",
      "\nResharding moves as few keys as possible. On a miss, the new owner of a key fetches from its previous owner,\n" +
        "for an hour after the change. Purges stay in effect. The shard count holds until the next change, or until a deploy changes\n" +
        `\`shards\` of this region in ${CONFIG_NAME}.\n\n` +
        "Examples:\n  npx meridian region shards weur\n      Show each shard's share of the keys, and any pending change.\n" +
        "  npx meridian region shards weur 8\n" +
        "  npx meridian region shards weur 1,1,0,1\n      Take the third shard out.\n\n" +
        "Exit codes: 0 done, 1 failed, 2 bad usage, 3 the change is logged, but not in effect yet.",
    )
    .action(async (id: string, written: string | undefined, _options: unknown, command: Command) => {
      const usage = (message: string): never => command.error(`error: ${message}`);
      if (!isRegionId(id)) return usage(`unknown region ${id}; the regions are ${REGION_IDS.join(" ")}`);
      const shards = written === undefined ? undefined : shardsIn(written);
      if (shards === "invalid")
        return usage(`shards are a number, such as 8, or weights, such as 1,1,2: not ${written}`);
      if (shards !== undefined && !shardsSchema.safeParse(shards).success)
        command.error(`error: ${SHARDS_RANGE}: not ${written}`, { code: "invalid-body" });
      return callApi(command, terminal, async (client) => {
        const read = await client.call(ROUTES.region, { parameters: { id } });
        if (read.kind === "failed") return read;
        if (shards === undefined)
          return withShares(read.value, ringText(read.value), read.value.ring?.before, terminal);
        return change(client, { before: read.value, id, shards }, terminal);
      });
    });
}

function shardsIn(written: string): Shards | "invalid" {
  if (/^\d+$/.test(written)) return Number(written);
  const weights = written
    .split(",")
    .map((weight) => (/^\s*\d+(\.\d+)?\s*$/.test(weight) ? Number(weight) : Number.NaN));
  // A single fraction such as "1.5" is invalid.
  return weights.length > 1 && weights.every(Number.isFinite) ? weights : "invalid";
}

async function change(
  client: ApiClient,
  { before, id, shards }: { readonly before: ReportedRegion; readonly id: RegionId; readonly shards: Shards },
  terminal: Terminal,
): Promise<CommandResult | FailedCall> {
  const begunAt = performance.now();
  const wanted = weightsOf(shards).join();
  const isDone = ({ ring }: ReportedRegion): boolean => ring?.weights.join() === wanted && ring.next === undefined;
  let result = await client.call(ROUTES.shards, { parameters: { id }, body: { shards } });
  if (result.kind === "failed") return result;
  if (!isDone(result.value))
    terminal.err(`${id} changes from ${namedShards(weightsIn(before))} to ${namedShards(weightsOf(shards))} ...`);
  while (!isDone(result.value) && performance.now() - begunAt < RING_MILLIS) {
    await setTimeout(RING_PAUSE_MILLIS);
    result = await client.call(ROUTES.region, { parameters: { id } });
    if (result.kind === "failed") return result;
  }
  const region = result.value;
  const took = formatDuration(millis(performance.now() - begunAt));
  if (!isDone(region)) {
    const why = region.reason ?? "another one is under way";
    return done(region, `The change is logged, but ${why}: see npx meridian region shards ${id}`, EXIT.partial);
  }
  // The weights before this command. If it changed nothing, `ring.before` is from an older change and is not used.
  const earlier = isDone(before) ? before.ring?.weights : (region.ring?.before ?? before.ring?.weights);
  return withShares(region, `${id} has ${namedShards(weightsOf(shards))}, in effect after ${took}`, earlier, terminal);
}

/**
 * The command's result: each shard's share of the keys, compared with the `earlier` weights. The shares are unknown
 * unless the region's hub has reported its weights.
 */
function withShares(
  region: ReportedRegion,
  headline: string,
  earlier: readonly number[] | undefined,
  terminal: Terminal,
): CommandResult {
  const { id, ring, reason = "its hub did not report them" } = region;
  if (ring === undefined) return done(region, `${headline}\nTheir shares of the keys are unknown: ${reason}`);
  const shares = sharesOf(id, { weights: ring.weights, next: ring.next, before: earlier });
  return done({ ...region, ...shares }, `${headline}\n\n${sharesText(shares, terminal)}`);
}
