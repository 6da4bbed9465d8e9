// `npm run bench -- free-day`: the requests to objects that count against the Free plan's 100,000 a day, for production's
// defaults and for a trial. It counts the day after the last visitor, and what each view of the dashboard adds to an hour
// of that day. test/cost/watched-site.node.ts runs the deployed script on virtual time. It never fails because of a number.

import Table from "cli-table3";
import { VIEW_NAMES, VIEWS } from "../../control-plane/dashboard/views.ts";
import { trialInput } from "../../control-plane/deploy/trial/configuration.ts";
import { HOUR, PRODUCTION, watchedSite } from "../cost/watched-site.node.ts";

const REFRESHES = { live: 30, idle: 8 };

/** The figures of one configuration, by the names of their rows. */
async function measure(config: Parameters<typeof watchedSite>[0]): Promise<ReadonlyMap<string, number>> {
  const site = await watchedSite(config);
  // Only in the first hour do shards keep their fetchers started.
  const firstHour = await site.idle(HOUR);
  const heartbeat = 6 * (await site.idle(HOUR / 6));
  const figures = new Map([["an idle day", firstHour + 23 * heartbeat]]);
  for (const refreshMode of ["live", "idle"] as const) {
    for (const view of VIEW_NAMES) {
      const row = `an hour of ${VIEWS[view].title}, ${refreshMode === "live" ? "touched" : "untouched"}`;
      figures.set(row, (await site.watch(view, refreshMode, REFRESHES[refreshMode])) - heartbeat);
    }
  }
  return figures;
}

const production = await measure(PRODUCTION);
const trial = await measure(trialInput(PRODUCTION));
const table = new Table({
  head: ["requests to objects, simulated", "production", "trial"],
  colAligns: ["left", "right", "right"],
  style: { head: [], border: [], compact: true },
});
for (const [row, count] of production) table.push([row, count, trial.get(row)]);
console.log(table.toString());
console.log(
  `The day is extrapolated from 70 minutes, and the hours from ${REFRESHES.live} touched and ${REFRESHES.idle} untouched refreshes.`,
);
