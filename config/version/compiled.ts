// The compiled configuration, version 0, as the Worker reads it: validated, and with every default. **Decided: it is
// validated where the script is built or launched, and not by the Worker.** Otherwise every new isolate would build the
// whole schema before it serves its first request.

import type { BuiltEnvironment } from "../deployment/environments.ts";
import { withoutWaiver } from "../schema/residency-waiver.ts";
import type { Config, ConfigInput } from "../schema/schema.ts";
import { asOwn } from "../schema/site-actions.ts";
import { validate } from "../schema/validate.ts";
import { withAddresses } from "./settings.ts";

/** The compiled configuration; `written` is the same without defaults. */
export interface CompiledConfig {
  readonly written: ConfigInput;
  /**
   * The configuration with its defaults. In JSON, the site's actions are not merged into the routes, because they may
   * be large. `withSiteActions` does that after parsing.
   */
  readonly config: Config;
  /** The environments of wrangler.toml. Only a script that is built for a deployment has them. */
  readonly environments?: readonly BuiltEnvironment[];
}

/** The JSON of a `CompiledConfig`. Throws if the configuration is invalid, with every error and its field. */
export function compiledText(written: unknown): string {
  const result = validate(written);
  if (result.kind === "valid") {
    const input = written as ConfigInput;
    return JSON.stringify({
      written: { ...input, routes: input.routes.map(withoutWaiver) },
      config: withAddresses({ ...result.config, routes: result.config.routes.map(asOwn) }),
    } satisfies CompiledConfig);
  }
  const errors = result.errors.map(({ path, detail }) => `${path}: ${detail}`);
  throw new Error(`invalid configuration: ${errors.join("; ")}`);
}

/** The JSON of a `CompiledConfig` for a deployment. Throws like `compiledText`. */
export const deployedText = (written: unknown, environments: readonly BuiltEnvironment[]): string =>
  JSON.stringify({ ...JSON.parse(compiledText(written)), environments });
