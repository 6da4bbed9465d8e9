// Gives `wrangler dev` Meridian's two secrets, unless the user has set them, without writing to the user's files. They
// are passed as environment variables. wrangler ignores those if there is a `.dev.vars` or no `secrets.required`. Only
// then are they passed as options, which other users of the machine can see.

import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { devSecrets, hasOnlyOwnSecrets } from "../../local/prepare/dev-vars.node.ts";
import { shown } from "../../package/locations.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import { dotenvFiles, readDotenv } from "./dotenv.node.ts";
import { wrangler } from "./library.node.ts";
import { selectedSettings } from "./read-settings.node.ts";

/** Adds the secrets to this process's environment, and returns further options for wrangler. `option`: its `--env`. */
export async function secretsForDev(option: string | undefined, say: (text: string) => void): Promise<string[]> {
  const file = wranglerFile();
  const folder = dirname(file);
  const { secrets, environment } = selectedSettings(option);
  const own = Object.entries(await devSecrets(say));
  const [hidden] = dotenvFiles(environment).filter((name) => Object.keys(readDotenv(folder, [name])).length > 0);
  if (hidden !== undefined && hasOnlyOwnSecrets(folder)) {
    rmSync(join(folder, ".dev.vars"));
    say(
      `Removed ${shown(join(folder, ".dev.vars"))}, which had only Meridian's secrets, so that wrangler reads ${hidden}.`,
    );
  }
  const list = secrets && { required: [...(secrets.required ?? [])] };
  const lacking = () =>
    own.filter(([name]) => !(name in wrangler.unstable_getVarsForDev(file, undefined, {}, environment, true, list)));
  // Tells the build that it need not write the secrets to a file.
  process.env.MERIDIAN_DEV_SECRETS = "given";
  for (const [name, value] of lacking()) process.env[name] ??= value;
  return lacking().flatMap(([name]) => ["--var", `${name}:${process.env[name]}`]);
}
