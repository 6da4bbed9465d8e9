// How often the page refreshes. Each refresh queries every hub and meter, and the platform bills those requests. So a
// deployment's page that nobody touches becomes idle: it refreshes rarely, and suspends the live tail.
// `npm run bench -- free-day` counts the requests in both modes.

import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import { DASHBOARD_LIMITS } from "./limits.ts";

/**
 * Whether the page is live or idle. An idle page keeps `now`, by the browser's clock, to show the age of its figures.
 */
export type RefreshMode = { readonly kind: "live" } | { readonly kind: "idle"; readonly now: EpochMillis };

/** The number of regions that is assumed until the API has listed them: as many as `init` writes. */
const USUAL_REGIONS = 5;

/** The pause between two refreshes. In idle mode it grows with the number of regions. */
export const refreshPause = (mode: RefreshMode["kind"], regions = USUAL_REGIONS): Millis =>
  millis(
    mode === "live" ? DASHBOARD_LIMITS.dashboardRefreshMillis : regions * DASHBOARD_LIMITS.dashboardIdleRegionMillis,
  );
