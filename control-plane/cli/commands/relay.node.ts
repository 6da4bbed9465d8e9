// `meridian relay`: runs the relay (control-plane/relay/), which turns a site's PURGE and BAN requests into Meridian's
// purges, until it is interrupted. The API, the token and the site's address default to the local run's.

import type { Command } from "commander";
import { proxyFor } from "../../client/proxy.node.ts";
import { localSite } from "../../local/installation.node.ts";
import { lineOf } from "../../relay/log.ts";
import { DEFAULT_LISTEN, defaultState, RELAY_HELP, readListen, readSite } from "../../relay/options.node.ts";
import { startRelay } from "../../relay/relay.node.ts";
import { addCommonOptions, type CommonOptions, connect } from "../common-options.node.ts";
import { EXIT } from "../exit-codes.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";

interface Options extends CommonOptions {
  readonly listen?: string;
  readonly site?: readonly string[];
  readonly state?: string;
}

export function register(program: Command, terminal: Terminal = processTerminal()): void {
  const command = program
    .command("relay")
    .option("--listen <address>", RELAY_HELP.listen)
    .option("--site <url...>", RELAY_HELP.site)
    .option("--state <folder>", RELAY_HELP.state);
  addCommonOptions(command, "one JSON object for each event")
    .addHelpText(
      "after",
      "\nExamples:\n  npx meridian relay\n  npx meridian relay --listen 127.0.0.1:6081 --site https://www.example.com",
    )
    .action((options: Options) => relay(options, command, terminal));
}

async function relay(options: Options, command: Command, terminal: Terminal): Promise<void> {
  const addresses = readAddresses(options, command);
  await using client = connect(command, options, terminal);
  const { endpoint } = client;
  if (endpoint.token === undefined && endpoint.access?.clientId === undefined) {
    command.error(
      "error: give a token with the scope purge in MERIDIAN_TOKEN or --token, or start the local run first",
    );
  }
  const frontDoor = localSite(client.api, terminal.folder);
  const running = await startRelay({
    ...addresses,
    endpoint: { ...endpoint, proxy: proxyFor(client.api)?.host },
    frontDoor: frontDoor && new URL(frontDoor).host,
    state: options.state ?? defaultState(terminal.environment),
    log: (event) => terminal.out(lineOf(event, new Date().toISOString(), options.json ? "json" : "text")),
  });
  await new Promise<void>((resolve) => terminal.onInterrupt(resolve));
  await running.stop();
  terminal.exit(EXIT.done);
}

function readAddresses({ listen = DEFAULT_LISTEN, site = [] }: Options, command: Command) {
  try {
    return { listen: readListen(listen), sites: site.map(readSite) };
  } catch (error) {
    return command.error(`error: ${(error as Error).message}`);
  }
}
