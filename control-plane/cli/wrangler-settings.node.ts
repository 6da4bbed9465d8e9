// Reads wrangler's configuration for `undeploy` and for trials. Hints in errors repeat the typed command (`words`),
// such as `deploy --trial`, so that following one never acts on production by mistake.

import type { Command } from "commander";
import type { PlatformSettings } from "../../config/deployment/platform-settings.ts";
import { PROJECT } from "../package/locations.node.ts";

/** Wrangler's settings for the environment of `--env`. It is a usage error if it is unclear which Worker is meant. */
export async function wranglerSettings(
  option: string | undefined,
  command: Command,
  words: string,
): Promise<PlatformSettings> {
  // Imported here, so that the other commands do not load wrangler.
  const { selectedSettings, whyNotSelected } = await import("../deploy/wrangler/read-settings.node.ts");
  const { adoptSelection } = await import("../deploy/wrangler/wrangler-variables.node.ts");
  const refuse = (message: string): never => command.showHelpAfterError(false).error(`error: ${message}`);
  const problem = adoptSelection(option, PROJECT.folder, words);
  if (problem !== undefined) refuse(problem);
  let settings: PlatformSettings;
  try {
    settings = selectedSettings(option);
  } catch (error) {
    return refuse((error as Error).message.trimEnd());
  }
  const doubt = whyNotSelected(settings, option, words);
  return doubt === undefined ? settings : refuse(doubt);
}
