// Runs the command `init --cache-pages` for an app, and evaluates the configuration that it prints.
// All apps share one CDN and its regions, so each origin and route gets a name of its own, and each route the app's host.
// No other setting is changed.

import { Command } from "commander";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { register } from "../../../control-plane/cli/commands/init.node.ts";
import { processTerminal } from "../../../control-plane/cli/terminal.node.ts";
import type { Site } from "../sites/site.ts";

/** The origin and the routes for an app. Throws if `init` fails, or writes a setting that apps cannot share. */
export async function settingsFromInit(
  originPort: number,
  { seed, host }: Site,
): Promise<Pick<ConfigInput, "origins" | "routes">> {
  const text = await printedByInit([
    `http://127.0.0.1:${originPort}`,
    "--cache-pages",
    "--host",
    host,
    "--place",
    "weur",
  ]);
  const source = text.replace(/^import .*$/m, "const defineConfig = (config) => config;");
  const written: { default: ConfigInput } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
  const { origins, routes, regions: _, ...others } = written.default;
  if (Object.keys(others).length > 0)
    throw new Error(`init wrote ${Object.keys(others)} for ${host}, which would apply to all apps`);
  return {
    origins: Object.fromEntries(Object.entries(origins).map(([name, origin]) => [`${name}-${seed}`, origin])),
    routes: routes.map((route) => ({
      ...route,
      name: `${route.name}-${seed}`,
      origin: `${route.origin}-${seed}`,
      match: { ...route.match, hosts: [host] },
    })),
  };
}

async function printedByInit(options: readonly string[]): Promise<string> {
  const printed: string[] = [];
  const messages: string[] = [];
  const program = new Command().exitOverride();
  register(program, {
    ...processTerminal(),
    out: (line) => printed.push(line),
    err: (line) => messages.push(line),
    ask: undefined,
    exit(code) {
      if (code !== 0) throw new Error(`init ${options.join(" ")} failed: ${messages.join("\n")}`);
    },
  });
  await program.parseAsync(["init", ...options, "--print"], { from: "user" });
  return printed.join("\n");
}
