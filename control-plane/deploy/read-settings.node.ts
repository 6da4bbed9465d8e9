// Reads wrangler.toml with wrangler's own reader, so inheritance and defaults are wrangler's. Its warnings are left to
// wrangler itself, which would print them a second time.

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { unstable_readConfig } from "wrangler";
import { PROJECT } from "../package/locations.node.ts";
import { whyWranglerMisreads, wranglerFile } from "../package/wrangler-file.node.ts";
import type { PlatformSettings } from "./platform-settings.ts";

/** The settings of an environment, with those of the others; none if there is no file. Throws if it is invalid. */
export function readSettings(environment: string | undefined, config: string = wranglerFile()): PlatformSettings {
  if (!existsSync(config)) return {};
  const misread = whyWranglerMisreads(config);
  if (misread !== undefined) throw new Error(misread);
  // An empty name is the main environment, whatever CLOUDFLARE_ENV says.
  const read = (env: string | undefined) => ({
    ...unstable_readConfig({ config, env: env ?? "" }, { hideWarnings: true }),
    environment: env,
  });
  const own = read(environment);
  const names = [undefined, ...(own.definedEnvironments ?? [])];
  const others = names
    .filter((name) => name !== environment)
    .flatMap((name) => {
      try {
        return [read(name)];
      } catch {
        // An invalid environment cannot be deployed, and must not keep another from it.
        return [];
      }
    });
  return { ...own, others, hasOwnWorker: existsSync(join(dirname(PROJECT.configuration), "meridian.worker.ts")) };
}
