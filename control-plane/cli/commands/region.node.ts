// `meridian region` manages regions. `drain` and `undrain` move clients away from a region and back, through the
// control API. `shards` is in region-shards.node.ts. `replace` explains how to recreate misplaced shards, which the
// platform rarely moves. `list|stop|start|isolate|rejoin|cut|heal` show, break and restore the local run's regions and
// links, through its launcher (whose address is in `run.json`).

import type { Command } from "commander";
import { isRegionId, REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { ROUTES } from "../../api/routes.ts";
import type { RegionStatus } from "../../local/admin.node.ts";
import { findStateFolder, localRun } from "../../local/installation.node.ts";
import { CONFIG_NAME } from "../../package/locations.node.ts";
import { addCommonOptions, callApi, done } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { ownConfiguration } from "../own-configuration.node.ts";
import { giveUp, processTerminal, type Terminal } from "../terminal.node.ts";
import { drawTable } from "../text/table.node.ts";
import { verbatim } from "../text/wrap.node.ts";
import { addShards } from "./region-shards.node.ts";

interface RegionCommandOptions {
  readonly state?: string;
  readonly json?: boolean;
}

type LocalCommand = RegionCommandOptions & { readonly terminal: Terminal };

/**
 * The subcommands that change one local region, with their help. Each is sent to the launcher as `/regions/ID/NAME`.
 */
const LOCAL_CHANGES = {
  stop: "kill a region's process at once, like a power failure",
  start: "restart a region with its previous state",
  isolate: "cut all links between a region and the others, in both directions",
  rejoin: "restore all links between a region and the others",
};

export function register(program: Command, terminal: Terminal = processTerminal()): void {
  const region = program
    .command("region")
    .addHelpText(
      "after",
      "\nExamples:\n  npx meridian region drain apac\n      Its clients go to the next region; it still serves as a shield and receives purges.\n" +
        "  npx meridian region undrain apac\n" +
        "  npx meridian region shards apac 8\n      Reshard to eight shards, without downtime.\n" +
        "  npx meridian region replace apac\n      Show how to recreate misplaced shards.\n" +
        "  npx meridian region stop apac\n      Like a power failure; local run only.\n" +
        "  npx meridian region isolate apac\n      Cut off from all other regions; its clients still reach it; local run only.\n" +
        "  npx meridian region rejoin apac\n" +
        "  npx meridian region cut weur apac\n      Requests from weur to apac are lost, but not those from apac to weur.\n" +
        "  npx meridian region heal weur apac\n\n" +
        "Exit codes: 0 done, 1 failed, 2 bad usage, 3 the change is logged, but not in effect.",
    );
  for (const action of ["drain", "undrain"] as const) {
    const description =
      action === "drain" ? "send a region's clients to other regions" : "return a drained region to service";
    addCommonOptions(region.command(action).description(description).argument("<id>", REGION_IDS.join(" "))).action(
      (id: string, _options: unknown, command: Command) => drain(id, action, command, terminal),
    );
  }
  addShards(region, terminal);
  region
    .command("replace")
    .description("show how to recreate a deployed region's shards if they run in the wrong place")
    .argument("<id>", REGION_IDS.join(" "))
    .option("--json", "print one JSON object and nothing else on standard output")
    .addHelpText(
      "after",
      "\nCloudflare places a Durable Object when it is created, and rarely moves it. `npx meridian doctor` shows where\n" +
        "each region runs. This command changes nothing: it prints the setting to deploy, and its effects.\n\n" +
        "Example:\n  npx meridian region replace apac",
    )
    .action(async (id: string, options: { readonly json?: boolean }, replaced: Command) => {
      const replacement = replacementOf((await ownConfiguration(replaced)).input, id);
      if (replacement === undefined) {
        return replaced.error(`error: ${id} is not a region of ${CONFIG_NAME}`);
      }
      terminal.out(options.json ? JSON.stringify(replacement) : replacementText(replacement, terminal));
      terminal.exit(EXIT.done);
    });
  const command = (name: string, description: string): Command =>
    region
      .command(name)
      .description(description)
      .option("--state <folder>", "the run's state folder (default: the nearest .meridian)")
      .option("--json", "print the regions as JSON");
  command("list", "show the regions and their processes").action((options: RegionCommandOptions) =>
    callLocalRun("GET", "/regions", { ...options, terminal }),
  );
  for (const [action, description] of Object.entries(LOCAL_CHANGES)) {
    command(action, description)
      .argument("<id>", REGION_IDS.join(" "))
      .action((id: string, options: RegionCommandOptions) => change(id, action, { ...options, terminal }));
  }
  for (const action of ["cut", "heal"] as const) {
    command(action, action === "cut" ? "cut the link from one region to another" : "restore a link that was cut")
      .argument("<from>", REGION_IDS.join(" "))
      .argument("<to>", "a region, or origin:NAME")
      .action((from: string, to: string, options: RegionCommandOptions) =>
        separate(from, to, action, { ...options, terminal }),
      );
  }
}

/** The change of settings that recreates a region's shards. */
export interface Replacement {
  readonly region: string;
  readonly generation: number;
  /** The region's settings with `generation` increased by one, which makes a deployment create new shards. */
  readonly settings: ConfigInput["regions"];
  /** The origins that use this region as their shield. Recreating the shards empties their shield's cache. */
  readonly shieldOf: readonly string[];
}

/** How to recreate a region's shards; undefined if the region is not configured. */
export function replacementOf({ regions, origins }: ConfigInput, id: string): Replacement | undefined {
  if (!isRegionId(id) || !(id in regions)) return undefined;
  const before = regions[id] ?? {};
  const { generation = 1 } = before;
  const shieldOf = Object.keys(origins).filter((name) => [origins[name]?.shield].flat()[0] === id);
  return { region: id, generation, settings: { [id]: { ...before, generation: generation + 1 } }, shieldOf };
}

function replacementText({ region, generation, settings, shieldOf }: Replacement, terminal: Terminal): string {
  const written = JSON.stringify(settings)
    .replace(/"(\w+)":/g, " $1: ")
    .replaceAll("}", " }");
  const shield =
    shieldOf.length === 0 ? "" : ` As the shield of ${shieldOf.join(" and ")}, they fetch for all regions.`;
  return `The shards of ${region} have generation ${generation}. To recreate them, change this in ${CONFIG_NAME}, and deploy:

${verbatim(`  regions: ${written}`, terminal)}

- Do this while all regions are live (npx meridian status).
- The new shards start with empty caches, and fetch each object again once.${shield}
- The old ones serve the nodes that are not updated yet, for about half a minute. Then they are idle and cost nothing.
- Purges stay in effect, and receipts remain: both are in the region's log, which is not replaced. Until the old shards are idle, a purge may take two seconds longer to complete.`;
}

/** Cuts or restores a link of the local run. Requests over a cut link get no error, and wait until they time out. */
async function separate(from: string, to: string, action: "cut" | "heal", options: LocalCommand): Promise<void> {
  if (isRegionId(from) && (isRegionId(to) || to.startsWith("origin:"))) {
    return callLocalRun("POST", `/links/${from}/${encodeURIComponent(to)}/${action}`, options);
  }
  options.terminal.err(`a link goes from a region to a region or origin:NAME; regions are ${REGION_IDS.join(" ")}`);
  options.terminal.exit(EXIT.usage);
}

async function drain(id: string, action: "drain" | "undrain", command: Command, terminal: Terminal): Promise<void> {
  if (!isRegionId(id)) return command.error(`error: unknown region ${id}; the regions are ${REGION_IDS.join(" ")}`);
  return callApi(command, terminal, async (client) => {
    const result = await client.call(ROUTES[action], { parameters: { id } });
    if (result.kind === "failed") return result;
    if (result.value.drained !== (action === "drain")) {
      const state = result.value.drained ? "still drained" : "not drained";
      return done(
        result.value,
        `The ${action} is logged, but ${id} is ${state}: see npx meridian status`,
        EXIT.partial,
      );
    }
    const moved = `${id} is drained: its clients go to the next region within about two seconds, unless their route has no other region`;
    return done(result.value, result.value.drained ? moved : `${id} serves clients again`);
  });
}

async function change(id: string, action: string, options: LocalCommand): Promise<void> {
  if (isRegionId(id)) return callLocalRun("POST", `/regions/${id}/${action}`, options);
  giveUp(options.terminal, `unknown region ${id}; the regions are ${REGION_IDS.join(" ")}`, EXIT.usage);
}

async function callLocalRun(
  method: "GET" | "POST",
  path: string,
  { state, json, terminal }: LocalCommand,
): Promise<void> {
  try {
    const response = await localRun(state ?? findStateFolder(terminal.folder)).call(method, path);
    terminal.out(json === true ? JSON.stringify(response) : regionsText(response.regions, terminal));
    terminal.exit(EXIT.done);
  } catch (error) {
    giveUp(terminal, (error as Error).message);
  }
}

/** Formats the local regions: as a table in a terminal, otherwise as plain lines. */
function regionsText(regions: readonly RegionStatus[], terminal: Terminal): string {
  if (!terminal.columns) return regions.map(line).join("\n");
  const rows = regions.map(({ region, state, edge, pid, cut }) => [
    region,
    state,
    edge,
    `${pid ?? "-"}`,
    cut.join(", "),
  ]);
  return drawTable(["REGION", "STATE", "ADDRESS", "PID", "LINKS CUT TO"], rows, terminal);
}

const line = ({ region, state, edge, pid, cut }: RegionStatus): string =>
  `${region.padEnd(6)}${state.padEnd(12)}${edge}${pid === undefined ? "" : `  process ${pid}`}` +
  (cut.length === 0 ? "" : `  cut to ${cut.join(", ")}`);
