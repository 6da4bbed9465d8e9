// `meridian deploy`, run by `npm run deploy`: reads the options and the configuration, and leaves the rest to
// control-plane/deploy/.

import type { Command } from "commander";
import type { DeployOptions } from "../../deploy/deploy.node.ts";
import { CONFIG_NAME, installedFile, shown } from "../../package/locations.node.ts";
import { addWranglerFile, whyWranglerMisreads, wranglerFile } from "../../package/wrangler-file.node.ts";
import { EXIT } from "../exit-codes.ts";
import { ownConfiguration } from "../own-configuration.node.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";

/** Adds `deploy`. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  program
    .command("deploy")
    .description("check the configuration and the secrets, deploy to Cloudflare Workers, and check each host")
    .option("--dry-run", "check and build only; needs no account")
    .option("--new-secrets", "create the deployment's own secrets unless they are set; prints the admin token once")
    .option("--env <name>", "deploy to this environment of wrangler.toml, such as staging")
    .addHelpText(
      "after",
      `
Examples:
  npx meridian deploy --dry-run
  npx meridian deploy --env staging --new-secrets
  npx meridian deploy

It deploys ${CONFIG_NAME}. ${shown(installedFile("docs/deploying.md"))} leads to the first deployment.`,
    )
    .action(async (options: DeployOptions, command: Command) => {
      if (options.dryRun && options.newSecrets)
        command.error("error: a dry run sets no secrets", { exitCode: EXIT.usage });
      // Imported here, so that the other commands do not load wrangler.
      const { deploy, processMachine } = await import("../../deploy/deploy.node.ts");
      const { config } = await ownConfiguration(command);
      const misread = whyWranglerMisreads(wranglerFile());
      if (misread !== undefined) command.showHelpAfterError(false).error(`error: ${misread}`, { exitCode: EXIT.usage });
      const written = addWranglerFile();
      if (written !== undefined) terminal.err(`Wrote ${shown(written)}.`);
      terminal.exit(EXIT[await deploy(options, config, processMachine)]);
    });
}
