// How often `meridian latency --compare` finds a change between runs that should be equal: compares each pair of saved
// runs.
//   for run in $(seq 20); do npx meridian latency --save run-$run.json; done
//   npm run bench -- alarms run-*.json

import { compareRuns } from "../../control-plane/latency/compare/compare.ts";
import { readSavedRun } from "../../control-plane/latency/compare/saved-run.node.ts";
import { exceeding, isMachineToBlame, parseSlowdownLimit } from "../../control-plane/latency/compare/slowdown-limit.ts";

const LIMITS = ["p50+10%", "p50+25%", "p90+10%", "p90+25%"];

const runs = await Promise.all(process.argv.slice(2).map((file) => readSavedRun(file)));
if (runs.length < 2) throw new Error("Give the files of at least two saved runs.");
const pairs = runs.flatMap((before) =>
  runs
    .filter((after) => after !== before)
    .map((after) => ({
      comparison: compareRuns(before, after, [50, 90]),
      overloaded: isMachineToBlame(before, after),
    })),
);
console.log(
  `${runs.length} runs, ${pairs.length} pairs, ${pairs.filter((pair) => pair.overloaded).length} on an overloaded machine`,
);
for (const text of LIMITS) {
  const limit = parseSlowdownLimit(text);
  const exceeded = pairs.filter(({ comparison }) => limit && exceeding(comparison, limit).length > 0);
  const alarms = exceeded.filter(({ overloaded }) => !overloaded).length;
  console.log(`--fail-if ${text}  exceeded by ${exceeded.length}, with exit code 4: ${alarms}`);
}
