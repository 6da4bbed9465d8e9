// The differential test with fixed seeds (.github/TESTING.md). `npm run differential` tries more sites, with new seeds.

import { expect, test } from "vitest";
import { startMeridian } from "../differential/caches/meridian.node.ts";
import { tryCache } from "../differential/caches/try-cache.node.ts";
import { failuresIn } from "../differential/checks/failures.ts";
import { seedsFrom } from "../differential/play.ts";
import { API_CYCLE, apiSiteOf } from "../differential/sites/apis.ts";
import { APP_CYCLE, appSiteOf } from "../differential/sites/apps.ts";
import { DOWNLOAD_CYCLE, downloadSiteOf } from "../differential/sites/downloads.ts";
import { ROBOT_CYCLE, robotSiteOf } from "../differential/sites/robots.ts";
import { SELECTION_CYCLE, selectingSiteOf } from "../differential/sites/selections.ts";
import { siteOf, vouchedSiteOf } from "../differential/sites/site.ts";

/**
 * Seeds that have found a bug in a cold crowd. 221: a range, at a site that gives guests a cookie. 250: variants with
 * different media types.
 */
const REGRESSION_SEEDS = [221, 250];

test.for([
  ["visitors", [...seedsFrom(1, 80), ...REGRESSION_SEEDS].map(siteOf).concat(seedsFrom(81, 20).map(vouchedSiteOf))],
  [
    "old browsers, test groups, members and never-fresh files' visitors",
    seedsFrom(1, 2 * SELECTION_CYCLE).map(selectingSiteOf),
  ],
  ["robots", seedsFrom(1, ROBOT_CYCLE).map(robotSiteOf)],
  [
    "API clients and downloads",
    [...seedsFrom(1, API_CYCLE).map(apiSiteOf), ...seedsFrom(101, DOWNLOAD_CYCLE).map(downloadSiteOf)],
  ],
  ["after init --cache-pages, guests", seedsFrom(1, APP_CYCLE).map(appSiteOf)],
] as const)(
  "%s of generated sites get the origin's responses, at the promised cost",
  { timeout: 300_000 },
  async ([, sites]) => {
    const runs = await tryCache(startMeridian, sites);
    expect(runs).toHaveLength(sites.length);
    const failures = failuresIn(runs, "meridian");
    expect(failures.length, failures.join("\n\n")).toBe(0);
  },
);
