// Reads a configuration and the settings of wrangler.toml.

import { existsSync } from "node:fs";
import { ingressOf, type PlatformSettings } from "../../config/deployment/platform-settings.ts";
import type { ConfigurationInfo } from "../doctor/configuration-info.ts";
import { ownWorkerOf } from "../local/bundle/bundle.node.ts";
import { loadConfiguration, noticesOf, ownOrExample } from "../local/prepare/configuration.node.ts";
import { shown } from "../package/locations.node.ts";
import { wranglerFile } from "../package/wrangler-file.node.ts";
import { processMachine } from "./deploy.node.ts";

/**
 * Finds the environment in wrangler.toml, such as staging, that has `controlHost`, and returns its settings. Falls back
 * to the environment that wrangler selects.
 */
function settingsFor(controlHost: string | undefined): PlatformSettings {
  const selected = processMachine.settings(undefined);
  if (controlHost === undefined) return selected;
  const owner = [selected, ...(selected.others ?? [])].find((one) => ingressOf(one, {}).controlHost === controlHost);
  return owner === undefined || owner === selected ? selected : processMachine.settings(owner.environment ?? "");
}

/**
 * Loads a configuration with its wrangler settings. `controlHost` selects the environment of the CDN that is being
 * checked.
 */
export async function configurationInfo(
  file: string = ownOrExample(),
  controlHost?: string,
): Promise<ConfigurationInfo> {
  const loaded = await loadConfiguration(file);
  if (loaded.kind === "unusable") return loaded;
  try {
    const settings = { ...settingsFor(controlHost), hasOwnWorker: existsSync(ownWorkerOf(file)) };
    return { ...loaded, notices: noticesOf(loaded), settings };
  } catch (error) {
    return { kind: "unusable", lines: [`${shown(wranglerFile())} cannot be read: ${(error as Error).message}`] };
  }
}
