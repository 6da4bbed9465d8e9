// `meridian deploy`: runs the checks that need no deployment, prints how to resolve what is missing, then runs
// wrangler. `--dry-run` builds and checks without an account. It never prints a secret that is set, and creates new
// ones only with `--new-secrets` and only where none are set. Exit codes as for every command: 0 done, 1 failed, 2 bad
// usage. **Decided: a dry run fails where a deployment would be refused**, except for the example origin: with it the
// dry run prints what is left to do, and checks that the Worker builds.

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { unstable_readConfig } from "wrangler";
import { parseJson } from "../../config/parse-json.ts";
import type { Config } from "../../config/schema/schema.ts";
import { REQUIRED_SECRETS, secretsNeeded } from "../../config/schema/secrets.ts";
import { CONFIG_NAME, PROJECT, shown } from "../package/locations.node.ts";
import { wranglerFile } from "../package/wrangler-file.node.ts";
import { checkDeployment, describeMissingSecrets } from "./deploy-checks.ts";
import { checkOrigins, type OriginFacts } from "./doctor/origin-checks.ts";
import { originFacts } from "./doctor/origin-facts.node.ts";
import { EXIT, type ExitCode } from "./exit-codes.ts";
import { makeToken } from "./new-token.node.ts";
import { checkPlatform } from "./platform-checks.ts";
import { openOrigins, type PlatformSettings } from "./platform-settings.ts";
import { type Ran, runWrangler } from "./wrangler.node.ts";

/** The options of `meridian deploy`. */
export interface DeployOptions {
  /** An environment of wrangler.toml; the main one by default. */
  readonly env?: string;
  readonly dryRun?: boolean;
  readonly newSecrets?: boolean;
}

/** The machine's functions that a deployment uses. */
export interface Machine {
  /** Runs wrangler; `show` lets it use the terminal, `keep` collects its output. */
  wrangler(words: readonly string[], output: "show" | "keep", input?: string): Promise<Ran>;
  /** wrangler.toml as wrangler reads it for an environment. Throws if it cannot be read. */
  settings(environment: string | undefined): PlatformSettings;
  /** Asks the origins from here. */
  askOrigins(origins: Config["origins"]): Promise<readonly OriginFacts[]>;
  out(line: string): void;
  err(line: string): void;
}

/** Deploys the configuration, or reports why not. */
export async function deploy(options: DeployOptions, config: Config, machine: Machine): Promise<ExitCode> {
  const settings = machine.settings(options.env);
  const findings = [...checkDeployment(config, settings), ...checkPlatform(settings, config)];
  const isExample = findings.some(({ severity }) => severity === "example");
  const errors = findings.filter(({ severity }) => severity === "error");
  // Warnings about the example would only hide what to do.
  for (const { severity, path, detail } of isExample ? errors : findings) machine.err(`${severity}: ${path} ${detail}`);
  if (errors.length > 0) {
    machine.err(`Nothing was deployed. Correct the errors above in ${CONFIG_NAME} or ${shown(wranglerFile())}.`);
    return EXIT.usage;
  }
  if (isExample) {
    const isOver = options.dryRun ? "" : "Nothing was deployed. ";
    machine.err(
      `${isOver}The configuration is still the example's. Describe your site:  npx meridian init https://my.site`,
    );
    if (!options.dryRun) return EXIT.usage;
  }

  const origins = await machine.askOrigins(openOrigins(config, settings));
  for (const { severity, check, detail, advice } of checkOrigins(origins)) {
    // Some origins accept only requests from Meridian, so one that does not answer here proves nothing.
    if (severity === "warning") machine.err(`warning: ${check}: ${detail}. ${advice}.`);
  }

  const environment = ["--env", options.env ?? ""];
  if (!options.dryRun) {
    const secrets = await checkSecrets(secretsNeeded(config), options, environment, machine);
    if (secrets !== EXIT.done) return secrets;
  }
  const extra = options.dryRun ? ["--dry-run", "--outdir", join(PROJECT.output, "deploy")] : [];
  const { code } = await machine.wrangler(["deploy", ...environment, ...extra], "show");
  if (code !== 0) {
    machine.err("wrangler failed: see above. The previous deployment is unchanged.");
    return EXIT.failed;
  }
  const passed = isExample ? "The Worker builds." : "The dry run passed.";
  machine.out(
    options.dryRun ? `${passed} Nothing was deployed.` : "Deployed. Roll back with: npx meridian wrangler rollback",
  );
  return EXIT.done;
}

async function checkSecrets(
  needed: readonly string[],
  options: DeployOptions,
  environment: readonly string[],
  machine: Machine,
): Promise<ExitCode> {
  const listed = await machine.wrangler(["secret", "list", ...environment, "--format", "json"], "keep");
  const present = secretNames(listed);
  if (present === undefined) {
    const said = (listed.err || listed.out).trim();
    // wrangler's own advice for this case names options that this command does not have.
    const isLoggedOut = /not logged in|necessary to set a CLOUDFLARE_API_TOKEN/i.test(said);
    machine.err(isLoggedOut ? "You are not logged in to Cloudflare." : `wrangler could not list the secrets:\n${said}`);
    machine.err("Log in:  npx meridian wrangler login   (or set CLOUDFLARE_API_TOKEN)");
    machine.err("To check and build without an account:  npx meridian deploy --dry-run");
    return EXIT.failed;
  }
  let missing = needed.filter((name) => !present.includes(name));
  if (options.newSecrets) {
    const kept = REQUIRED_SECRETS.filter((name) => present.includes(name));
    if (kept.length > 0) {
      machine.err(
        `${kept.join(" and ")} already set: --new-secrets would lock out every client. Omit it, or delete the existing secrets first.`,
      );
      return EXIT.failed;
    }
    if ((await setNewSecrets(environment, machine)) !== EXIT.done) return EXIT.failed;
    missing = missing.filter((name) => !REQUIRED_SECRETS.some((other) => other === name));
  }
  if (missing.length === 0) return EXIT.done;
  for (const line of describeMissingSecrets(missing, options.env)) machine.err(line);
  return EXIT.failed;
}

/** The names that wrangler listed: none for a Worker that does not exist yet; undefined if listing failed. */
function secretNames({ code, out, err }: Ran): string[] | undefined {
  // Cloudflare's code for a script that does not exist: the first deployment.
  if (code !== 0) return /\b10007\b|does not exist/i.test(`${out} ${err}`) ? [] : undefined;
  const list = parseJson(out.slice(out.indexOf("["))) as { readonly name: string }[] | undefined;
  return list?.map(({ name }) => name);
}

async function setNewSecrets(environment: readonly string[], machine: Machine): Promise<ExitCode> {
  const { token, record } = makeToken({ name: "admin", scopes: ["admin"] });
  const secrets = { CLUSTER_KEY: randomBytes(32).toString("base64url"), API_TOKENS: JSON.stringify([record]) };
  const { code } = await machine.wrangler(["secret", "bulk", ...environment], "show", JSON.stringify(secrets));
  if (code !== 0) {
    machine.err("wrangler could not set the secrets: see above.");
    return EXIT.failed;
  }
  machine.out(`The admin token of this deployment, shown only once: ${token}`);
  return EXIT.done;
}

/** wrangler as this process's child, run by the same Node. */
export const processMachine: Machine = {
  wrangler: runWrangler,
  settings(environment) {
    const config = wranglerFile();
    return existsSync(config) ? unstable_readConfig({ config, env: environment }) : {};
  },
  askOrigins: originFacts,
  out: (line) => process.stdout.write(`${line}\n`),
  err: (line) => process.stderr.write(`${line}\n`),
};
