// `meridian-relay`: the relay as the client package's command, for a server without the full package. It has the options
// of `meridian relay`, but knows no local run. The client's build bundles it into one file without dependencies.

import { parseArgs } from "node:util";
import { printable } from "../../config/runtime/text/printable.ts";
import { isTokenText, serviceTokenError } from "../client/cloudflare-access.ts";
import { proxyGlobalFetch } from "../client/proxy.node.ts";
import { lineOf } from "./log.ts";
import { DEFAULT_LISTEN, defaultState, RELAY_HELP, readListen, readSite } from "./options.node.ts";
import { type RelayOptions, startRelay } from "./relay.node.ts";
import type { RelayEndpoint } from "./sender.node.ts";

const USAGE = `Usage: meridian-relay [options]

${RELAY_HELP.summary}

Options:
  --listen <address>  ${RELAY_HELP.listen}
  --site <url>        ${RELAY_HELP.site}
  --state <folder>    ${RELAY_HELP.state}
  --api <url>         the control API (default: MERIDIAN_API)
  --token <token>     API token (default: MERIDIAN_TOKEN)
  --json              log one JSON object for each event`;

const OPTIONS = {
  listen: { type: "string" },
  site: { type: "string", multiple: true },
  state: { type: "string" },
  api: { type: "string" },
  token: { type: "string" },
  json: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

function endpointOf(api = process.env.MERIDIAN_API ?? "", token = process.env.MERIDIAN_TOKEN ?? ""): RelayEndpoint {
  if (!/^https?:\/\//i.test(api) || !URL.canParse(api)) {
    throw new Error("give the control API's URL in MERIDIAN_API or --api");
  }
  const names = { clientId: "MERIDIAN_ACCESS_CLIENT_ID", clientSecret: "MERIDIAN_ACCESS_CLIENT_SECRET" };
  const access = { clientId: process.env[names.clientId], clientSecret: process.env[names.clientSecret], names };
  const error = serviceTokenError(access, names);
  if (error !== undefined) throw new Error(error);
  if (token.trim() === "" ? !access.clientId : !isTokenText(token.trim())) {
    throw new Error("give a token with the scope purge in MERIDIAN_TOKEN or --token");
  }
  return { api: new URL(api).origin, token, access, proxy: proxyGlobalFetch(api) };
}

/** Parses the command line; undefined for `--help`. Throws for a usage error. */
function readOptions(): RelayOptions | undefined {
  // A leading `relay` is skipped, so that the arguments of `meridian relay` work unchanged.
  const { values } = parseArgs({ args: process.argv.slice(process.argv[2] === "relay" ? 3 : 2), options: OPTIONS });
  if (values.help) return undefined;
  return {
    listen: readListen(values.listen ?? DEFAULT_LISTEN),
    sites: (values.site ?? []).map(readSite),
    state: values.state ?? defaultState(process.env),
    endpoint: endpointOf(values.api, values.token),
    log: (event) => console.log(lineOf(event, new Date().toISOString(), values.json ? "json" : "text")),
  };
}

try {
  process.exitCode = 2;
  const options = readOptions();
  process.exitCode = 1;
  if (options === undefined) console.log(USAGE);
  else {
    // Write errors are ignored: the relay must keep running even if nobody reads its log.
    for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
    const interrupted = new Promise((resolve) => process.once("SIGINT", resolve).once("SIGTERM", resolve));
    const relay = await startRelay(options);
    await interrupted;
    await relay.stop();
  }
  process.exitCode = 0;
} catch (error) {
  console.error(printable(`meridian-relay: ${error instanceof Error ? error.message : String(error)}`));
}
