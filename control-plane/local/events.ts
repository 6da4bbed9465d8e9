// The launcher's events, which a terminal shows as text and `--json` prints one per line.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Millis } from "../../config/runtime/units.ts";

export type LaunchEvent =
  /** A step of the start is complete, or a long one begins. */
  | { readonly kind: "step"; readonly step: string; readonly tookMillis: Millis }
  /** Information for the user, with advice. */
  | { readonly kind: "notice"; readonly text: string }
  /** The state of a saved file: it is in effect, waits for the regions to restart, or was refused for an error. */
  | { readonly kind: "reload"; readonly state: "applied" | "restarting" | "refused"; readonly text: string }
  /** A region's process exited by itself; it is restarted after a pause. */
  | { readonly kind: "region-lost"; readonly region: RegionId; readonly text: string }
  /**
   * A process other than a region exited by itself; or any process was restarted, or was given up after several exits
   * in a row.
   */
  | {
      readonly kind: "process";
      readonly process: string;
      readonly state: "lost" | "restarted" | "failed";
      readonly text: string;
    };

/** A request at the front door, or a log line of the team's own code. Only a terminal shows these. */
export type Activity =
  | {
      readonly kind: "request";
      readonly method: string;
      readonly target: string;
      readonly status: number;
      /** The time until the response's headers reached the front door. */
      readonly took: Millis;
      readonly cacheStatus: string | undefined;
      /** The code of Meridian's own refusal or error, such as `no-route`. */
      readonly code?: string | undefined;
    }
  /** A line that the team's own code has logged. */
  | { readonly kind: "log"; readonly text: string };
