// Starts a local run for a team's tests: on free ports, without distances, and with endless patience
// (config/runtime/test-run.ts). Options that cannot be used are refused before anything starts.

import { randomInt } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { printable } from "../../../config/runtime/printable.ts";
import { isRegionId, REGION_IDS } from "../../../config/runtime/world/regions.ts";
import type { ConfigInput, Route } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import type { Cluster } from "../local/cluster.node.ts";
import type { LaunchEvent } from "../local/events.ts";
import { type LaunchOptions, launch } from "../local/launcher.node.ts";
import { bundleAndStop } from "../local/prepare/bundle.node.ts";
import { DEFAULT_CONFIG, invalidFile, loadConfiguration, ownOrExample } from "../local/prepare/configuration.node.ts";
import { PortInUse } from "../local/prepare/free-ports.node.ts";
import { TEST_BLOCKS } from "../local/prepare/ports.ts";
import { moduleFile } from "../package/locations.node.ts";
import type { CdnOptions } from "./messages.ts";

const OPTIONS = ["config", "origin", "regions"] as const satisfies readonly (keyof CdnOptions)[];

export interface TestRun {
  readonly cluster: Cluster;
  readonly routes: readonly Route[];
}

/** Rejects with a message for the test's author. */
export async function startForTests(options: CdnOptions, stateFolder: string): Promise<TestRun> {
  const fault = faultOf(options);
  if (fault !== undefined) throw new Error(fault);
  const { origin, regions } = options;
  const run: LaunchOptions = {
    ...(await configurationFor(options)),
    ...(origin !== undefined && { originUrls: [new URL(origin).origin] }),
    ...(regions !== undefined && { regions: [...new Set(regions)] }),
    stateFolder,
    distances: "none",
    workerEntry: moduleFile("edge/local/patient.worker.ts"),
    bundle: bundleAndStop,
    onEvent: report,
  };
  const first = randomInt(TEST_BLOCKS.count);
  for (let tried = 1; ; tried += 1) {
    try {
      const block = (first + tried) % TEST_BLOCKS.count;
      const cluster = await launch({ ...run, frontDoor: TEST_BLOCKS.first + block * TEST_BLOCKS.ports });
      return { cluster, routes: run.config.routes };
    } catch (error) {
      if (!((error as Error).cause instanceof PortInUse)) throw error;
      if (tried === TEST_BLOCKS.count)
        throw new Error(`No ports are free: are ${TEST_BLOCKS.count} CDNs running? Stop each.`);
    }
  }
}

function faultOf(options: CdnOptions): string | undefined {
  const { origin, regions } = options;
  const unknown = Object.keys(options).find((name) => !OPTIONS.some((known) => known === name));
  if (unknown !== undefined) return `startCdn has no option ${unknown}. It takes ${OPTIONS.join(", ")}.`;
  if (regions !== undefined && !(Array.isArray(regions) && regions.length > 0 && regions.every(isRegionId)))
    return `regions is ${JSON.stringify(regions)}, but must list some of ${REGION_IDS.join(", ")}.`;
  const url = origin === undefined ? undefined : URL.parse(origin);
  if (url === undefined || (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`))
    return undefined;
  return `origin is ${JSON.stringify(origin)}, but must be scheme, host and port, such as http://127.0.0.1:3000.`;
}

/** A project without a configuration gets the default settings for its `origin`, or else the example shop. */
async function configurationFor({
  config,
  origin,
}: CdnOptions): Promise<Pick<LaunchOptions, "config" | "written" | "configFile">> {
  const isBare = config === undefined && origin !== undefined && !existsSync(DEFAULT_CONFIG);
  const given = isBare ? defaultsFor(origin) : (config ?? ownOrExample());
  if (typeof given === "string") {
    const loaded = await loadConfiguration(given);
    if (loaded.kind === "unusable") throw new Error(loaded.lines.join("\n"));
    return { config: loaded.config, written: loaded.input, configFile: resolve(given) };
  }
  const checked = validate(given);
  if (checked.kind === "invalid") throw new Error(invalidFile("config", checked.errors).lines.join("\n"));
  return { config: checked.config, written: given };
}

const defaultsFor = (origin: string): ConfigInput => ({
  origins: { site: { url: new URL(origin).origin } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
});

/** What `meridian up` would say besides its steps, such as that the origin does not answer. */
function report(event: LaunchEvent): void {
  if (event.kind !== "step") process.stderr.write(`meridian: ${printable(event.text)}\n`);
}
