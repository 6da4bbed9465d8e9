// The compiled configuration, version 0, as the Worker reads it: validated, and with every default. **Decided: it is
// validated where the script is built or launched, and not by the Worker.** Otherwise every new isolate would build the
// whole schema before it serves its first request.

import type { BuiltEnvironment } from "../deployment/environments.ts";
import type { Config, ConfigInput } from "../schema/schema.ts";
import { asOwn } from "../schema/site-actions.ts";
import { validate } from "../schema/validate.ts";
import { withAddresses } from "./settings.ts";

/** The compiled configuration; `written` is the same without defaults. */
export interface CompiledConfig {
  readonly written: ConfigInput;
  /** In JSON, its routes lack the site's actions, which may be large. `withSiteActions` shares them between the routes. */
  readonly config: Config;
  /** Those of wrangler.toml, in a script that is built for a deployment. */
  readonly environments?: readonly BuiltEnvironment[];
}

/** The JSON of a `CompiledConfig`. Throws if the configuration is invalid, with every error and its field. */
export function compiledText(written: unknown): string {
  const result = validate(written);
  if (result.kind === "valid") {
    return JSON.stringify({
      written: written as ConfigInput,
      config: withAddresses({ ...result.config, routes: result.config.routes.map(asOwn) }),
    } satisfies CompiledConfig);
  }
  const errors = result.errors.map(({ path, detail }) => `${path}: ${detail}`);
  throw new Error(`invalid configuration: ${errors.join("; ")}`);
}

/** The JSON of a `CompiledConfig` for a deployment. Throws like `compiledText`. */
export const deployedText = (written: unknown, environments: readonly BuiltEnvironment[]): string =>
  JSON.stringify({ ...JSON.parse(compiledText(written)), environments });
