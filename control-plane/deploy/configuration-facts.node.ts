// Reads a configuration and the settings of wrangler.toml.

import { existsSync } from "node:fs";
import type { ConfigurationFacts } from "../doctor/configuration-facts.ts";
import { ownWorkerOf } from "../local/bundle/bundle.node.ts";
import { loadConfiguration, noticesOf, ownOrExample } from "../local/prepare/configuration.node.ts";
import { shown } from "../package/locations.node.ts";
import { wranglerFile } from "../package/wrangler-file.node.ts";
import { processMachine } from "./deploy.node.ts";

/** `file`: the project's own configuration by default. */
export async function configurationFacts(file: string = ownOrExample()): Promise<ConfigurationFacts> {
  const loaded = await loadConfiguration(file);
  if (loaded.kind === "unusable") return loaded;
  try {
    const settings = { ...processMachine.settings(undefined), hasOwnWorker: existsSync(ownWorkerOf(file)) };
    return { ...loaded, notices: noticesOf(loaded), settings };
  } catch (error) {
    return { kind: "unusable", lines: [`${shown(wranglerFile())} cannot be read: ${(error as Error).message}`] };
  }
}
