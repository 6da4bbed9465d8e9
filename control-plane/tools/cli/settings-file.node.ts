// Reads the part of a configuration that can change at run time, from a configuration file or from JSON.

import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { REGION_IDS } from "../../../config/runtime/world/regions.ts";
import { type Validation, validate } from "../../../config/schema/validate.ts";
import { effectiveSettings, type StartedFrom } from "../local/prepare/effective-config.ts";
import { importConfiguration } from "../package/import-configuration.node.ts";

/** Origins and routes as they are written. The control API checks them. */
export interface WrittenSettings {
  readonly origins: Readonly<Record<string, unknown>>;
  readonly routes: readonly unknown[];
}

export type SettingsFile =
  | { readonly kind: "settings"; readonly settings: WrittenSettings }
  | { readonly kind: "unusable"; readonly lines: readonly string[] };

/** Reads a `.json` file, or the default export of a module. Never rejects. */
export async function readSettingsFile(path: string): Promise<SettingsFile> {
  const file = resolve(path);
  try {
    const content = file.endsWith(".json")
      ? (JSON.parse(await readFile(file, "utf8")) as unknown)
      : (await importConfiguration(file)).default;
    const { origins, routes } = (content ?? {}) as Partial<WrittenSettings>;
    if (typeof origins === "object" && origins !== null && Array.isArray(routes))
      return { kind: "settings", settings: { origins, routes } };
    return { kind: "unusable", lines: [`${file} has no origins or no routes`] };
  } catch (error) {
    return { kind: "unusable", lines: [`${file} cannot be read: ${(error as Error).message}`] };
  }
}

/**
 * The settings with all defaults, and what is wrong with them. Whether the deployment has a route's regions is for the
 * control API.
 */
export const checkSettings = ({ origins, routes }: WrittenSettings): Validation =>
  validate({ origins, routes, regions: Object.fromEntries(REGION_IDS.map((region) => [region, {}])) });

/**
 * A file's settings as a local run has them, with its ports and without the regions that it leaves out. So
 * `config diff` shows only what was changed in the file. Invalid settings stay as they are written, because the control
 * API explains what is wrong.
 */
export function settingsInRun(written: WrittenSettings, run: StartedFrom): WrittenSettings {
  const checked = checkSettings(written);
  return checked.kind === "invalid" ? written : effectiveSettings(checked.config, run);
}
