// What the doctor knows of the configuration. deploy/configuration-info.node.ts reads it as a deployment would.

import type { PlatformSettings } from "../../config/deployment/platform-settings.ts";
import type { Config } from "../../config/schema/schema.ts";

/** The configuration, or its errors: a heading and a line for each. */
export type ConfigurationInfo =
  | {
      readonly kind: "loaded";
      readonly config: Config;
      readonly settings: PlatformSettings;
      readonly notices?: readonly string[];
    }
  | { readonly kind: "unusable"; readonly lines: readonly string[] };
