// The project's own configuration, for commands that need it. They load it when they run: a mistake in it never stops a
// purge.

import type { Command } from "commander";
import { upgradeSettings } from "../../../config/legacy/settings.ts";
import { type LoadedConfig, loadConfiguration, ownOrExample } from "../local/prepare/configuration.node.ts";
import { EXIT } from "./exit-codes.ts";

/**
 * The project's configuration, or the example's. If it cannot be used, that is a usage error, which names the line or
 * the field.
 */
export async function ownConfiguration(command: Command): Promise<Extract<LoadedConfig, { kind: "loaded" }>> {
  const loaded = await loadConfiguration(ownOrExample());
  if (loaded.kind === "loaded") {
    noteOldSettings(command, loaded.input);
    return loaded;
  }
  return command.showHelpAfterError(false).error(`error: ${loaded.lines.join("\n")}`, { exitCode: EXIT.usage });
}

/** Prints a notice on standard error for each setting that has the form of an earlier release. */
export function noteOldSettings(command: Command, written: unknown): void {
  for (const text of upgradeSettings(written).notices) command.configureOutput().writeErr?.(`Note: ${text}\n`);
}
