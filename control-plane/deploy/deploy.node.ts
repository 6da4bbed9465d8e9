// `meridian deploy`: runs the checks that need no account and prints how to resolve what they find. Then `--dry-run`
// builds, and otherwise publish.node.ts deploys.
// **Decided: a dry run fails where a deployment would be refused**, except for the example origin: with it the dry run
// prints what is left to do, and checks that the Worker builds.

import { join } from "node:path";
import { printable } from "../../config/runtime/printable.ts";
import type { Config } from "../../config/schema/schema.ts";
import { checkOrigins, type OriginFacts } from "../doctor/origin-checks.ts";
import { originFacts } from "../doctor/origin-facts.node.ts";
import { hookDigest, withVariables } from "../local/own-code/hook-digest.node.ts";
import { ownWorkerOf } from "../local/prepare/bundle.node.ts";
import { CONFIG_NAME, PROJECT, shown } from "../package/locations.node.ts";
import { wranglerFile } from "../package/wrangler-file.node.ts";
import { otherApi } from "./account.node.ts";
import { isHere } from "./arrival.node.ts";
import { purgeCommand } from "./changed-hook.node.ts";
import { checkDeployment, remedyText } from "./deploy-checks.ts";
import { checkPlatform } from "./platform-checks.ts";
import { allRoutes, openOrigins, type PlatformSettings } from "./platform-settings.ts";
import { type DeployOutcome, publish, wranglerOptions } from "./publish.node.ts";
import { readSettings } from "./read-settings.node.ts";
import { runWrangler } from "./wrangler.node.ts";

/** The options of `meridian deploy`. */
export interface DeployOptions {
  /** An environment of wrangler.toml; the main one by default. */
  readonly env?: string;
  readonly dryRun?: boolean;
  readonly newSecrets?: boolean;
}

/** The machine's functions that a deployment uses. */
export interface Machine {
  /** Builds with wrangler and these options of it, and returns its exit code. */
  build(words: readonly string[]): Promise<number>;
  readonly publish: typeof publish;
  /** wrangler.toml as wrangler reads it for an environment. Throws if it cannot be read. */
  settings(environment: string | undefined): PlatformSettings;
  /** Asks the origins from here. */
  askOrigins(origins: Config["origins"]): Promise<readonly OriginFacts[]>;
  out(line: string): void;
  err(line: string): void;
}

/** Deploys the configuration, or reports why not. */
export async function deploy(options: DeployOptions, config: Config, machine: Machine): Promise<DeployOutcome> {
  const settings = machine.settings(options.env || undefined);
  const findings = [...checkDeployment(config, settings), ...checkPlatform(settings, config)];
  const isExample = findings.some(({ severity }) => severity === "example");
  const errors = findings.filter(({ severity }) => severity === "error");
  // Warnings about the example would only hide what to do.
  for (const finding of isExample ? errors : findings) {
    machine.err(`${finding.severity}: ${finding.path} ${finding.detail}`);
    for (const line of remedyText(finding)) machine.err(`  ${line}`);
  }
  if (errors.length > 0) {
    machine.err(`Nothing was deployed. Correct the errors above in ${CONFIG_NAME} or ${shown(wranglerFile())}.`);
    return "usage";
  }
  if (isExample) {
    const isOver = options.dryRun ? "" : "Nothing was deployed. ";
    machine.err(
      `${isOver}The configuration is still the example's. Describe your site:  npx meridian init https://my.site`,
    );
    if (!options.dryRun) return "usage";
  }

  const origins = await machine.askOrigins(openOrigins(config, settings));
  for (const { severity, check, detail, advice } of checkOrigins(origins, allRoutes(settings))) {
    // Some origins accept only requests from Meridian, so one that does not answer here proves nothing.
    if (severity === "warning") machine.err(`warning: ${check}: ${detail}. ${advice}.`);
  }

  const hook = withVariables(await hookDigest(ownWorkerOf(PROJECT.configuration)), settings.vars ?? {});
  const wanted = { config, settings, hook };
  if (!options.dryRun) return machine.publish({ ...wanted, newSecrets: options.newSecrets === true }, machine);
  const words = [...wranglerOptions(settings), "--dry-run", "--outdir", join(PROJECT.output, "deploy")];
  if ((await machine.build(words)) !== 0) {
    machine.err("wrangler failed: see above. Nothing was deployed.");
    return "failed";
  }
  if (hook !== undefined) machine.out(`A deployment that changes fetchOrigin needs a purge:  ${purgeCommand(wanted)}`);
  machine.out(`${isExample ? "The Worker builds." : "The dry run passed."} Nothing was deployed.`);
  return "done";
}

/** wrangler as this process's child, run by the same Node. */
export const processMachine: Machine = {
  build: async (words) => (await runWrangler(["deploy", ...words], "show")).code,
  publish,
  settings: readSettings,
  askOrigins(origins) {
    // With a stand-in for Cloudflare's API, no request leaves this machine.
    const near = Object.entries(origins).filter(([, { url }]) => isHere(url) || !isHere(otherApi()));
    return originFacts(Object.fromEntries(near));
  },
  out: (line) => process.stdout.write(`${printable(line)}\n`),
  err: (line) => process.stderr.write(`${printable(line)}\n`),
};
