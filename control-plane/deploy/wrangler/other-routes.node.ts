// Gives wrangler other routes than those of its file. `wrangler deploy` sets all routes together with the upload, and its
// options cannot name an empty list. So it gets a copy of the file, which lies beside it because of relative paths,
// and because wrangler chooses the login by that folder. The user's file is never changed.

import { randomUUID } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { experimental_readRawConfig } from "@cloudflare/workers-utils/config";
import { ingressOf, type PlatformSettings, type WrittenRoute } from "../../../config/deployment/platform-settings.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";

/** Calls `run` with a file in which the environment of `settings` has these routes. */
export async function withRoutes<Result>(
  settings: PlatformSettings,
  routes: readonly WrittenRoute[],
  run: (file: string) => Promise<Result>,
  config: string = wranglerFile(),
): Promise<Result> {
  const { environment, name } = settings;
  const { rawConfig: raw } = experimental_readRawConfig({ config });
  // Sets `workers_dev`, which wrangler would turn on without routes. Sets `name`, because only `wrangler deploy` reads
  // it from a variable.
  const changes = { name, route: undefined, routes, workers_dev: ingressOf(settings, {}).workersDev };
  const changed =
    environment === undefined
      ? changes
      : { env: { ...raw.env, [environment]: { ...raw.env?.[environment], ...changes } } };
  const copy = join(dirname(config), `.meridian-${randomUUID()}.json`);
  try {
    writeFileSync(copy, JSON.stringify({ ...raw, ...changed }), { mode: 0o600 });
    return await run(copy);
  } finally {
    rmSync(copy, { force: true });
  }
}
