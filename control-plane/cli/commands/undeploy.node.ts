// `meridian undeploy`: reads the options and wrangler's file, and leaves the rest to control-plane/deploy/. It never loads
// the configuration, which may be the reason for the command.

import { existsSync } from "node:fs";
import type { Command } from "commander";
import type { PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { hostPattern } from "../../../config/deployment/public-routes.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { PROJECT, shown } from "../../package/locations.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import { EXIT } from "../exit-codes.ts";
import { giveUp, processTerminal, type Terminal } from "../terminal.node.ts";

interface UndeployOptions {
  readonly env?: string;
  readonly yes?: boolean;
  readonly json?: boolean;
}

/** Adds `undeploy`. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  program
    .command("undeploy")
    .description("take Meridian off the site at once; the Worker and its control host stay")
    .argument("[hosts...]", "only these hosts (default: all of the site, except custom domains)")
    .option("--yes", "skip the confirmation; required without a terminal")
    .option("--env <name>", "this environment of wrangler.toml (default: CLOUDFLARE_ENV, else the main one)")
    .option("--json", "print one JSON object and nothing else on standard output")
    .addHelpText(
      "after",
      `
Examples:
  npx meridian undeploy
  npx meridian undeploy shop.example.com --yes

It removes the site's routes, so visitors reach your server without Meridian's cache and rules. It builds nothing, and
works while Meridian is down. npx meridian deploy purges the old pages and restores the routes.`,
    )
    .action((hosts: readonly string[], options: UndeployOptions, command: Command) =>
      run(hosts, options, command, terminal),
    );
}

async function run(
  hosts: readonly string[],
  options: UndeployOptions,
  command: Command,
  terminal: Terminal,
): Promise<void> {
  const settings = await settingsFor(options.env, command);
  const { openAccount } = await import("../../deploy/account/account.node.ts");
  const { undeploy } = await import("../../deploy/undeploy.node.ts");
  const { ask, err } = terminal;
  if (ask === undefined && !options.yes)
    command.error("error: without a terminal, confirm with --yes that the site loses Meridian's cache and rules");
  const account = await openAccount(settings);
  if (!("call" in account))
    return giveUp(
      terminal,
      [...account.filter((line) => !line.includes("--dry-run")), "Nothing was changed."].join("\n"),
    );
  const result = await undeploy(account, {
    settings,
    configuration: existsSync(PROJECT.configuration) ? readTextLeniently(PROJECT.configuration) : "",
    hosts: hosts.map((pattern) => hostPattern({ pattern })),
    async confirm(lines) {
      for (const line of lines) err(line);
      return (
        options.yes ||
        /^y(?:es)?$/i.test((await ask?.(`Take ${settings.name} off? Answer yes or no [no]: `))?.trim() ?? "")
      );
    },
  });
  if (result.kind === "refused") return giveUp(terminal, result.lines.join("\n"));
  const { removed, remaining, controlHost = null, lines } = result;
  for (const line of lines) (options.json || remaining.length > 0 ? err : terminal.out)(line);
  if (options.json) terminal.out(JSON.stringify({ worker: settings.name, removed, remaining, controlHost }));
  terminal.exit(remaining.length === 0 ? EXIT.done : removed.length === 0 ? EXIT.failed : EXIT.partial);
}

/** The selected environment's settings. Anything that leaves the Worker in doubt is a usage error. */
async function settingsFor(option: string | undefined, command: Command): Promise<PlatformSettings> {
  // Imported here, so that the other commands do not load wrangler.
  const { selectedSettings, whyNotSelected } = await import("../../deploy/wrangler/read-settings.node.ts");
  const { adoptSelection } = await import("../../deploy/wrangler/wrangler-variables.node.ts");
  const refuse = (message: string): never => command.showHelpAfterError(false).error(`error: ${message}`);
  if (!existsSync(wranglerFile()))
    refuse(`there is no ${shown(wranglerFile())}: run this in the project that you deploy`);
  const fault = adoptSelection(option, PROJECT.folder, "undeploy");
  if (fault !== undefined) refuse(fault);
  let settings: PlatformSettings;
  try {
    settings = selectedSettings(option);
  } catch (error) {
    return refuse((error as Error).message.trimEnd());
  }
  const doubt = whyNotSelected(settings, option, "undeploy");
  return doubt === undefined ? settings : refuse(doubt);
}
