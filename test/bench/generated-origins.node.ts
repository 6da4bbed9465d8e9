// `npm run bench -- generated-origins`: how many generated origins the adaptive limit serves badly, and for how long it
// holds back an origin that suddenly takes ten seconds longer. It is simulated, and never fails because of a number.

import { parseArgs } from "node:util";
import {
  generate,
  generateNeighbours,
  isServedWell,
  recoveryOf,
  sparesNeighbours,
  withManyHosts,
} from "../origin/admission/generated-origins.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: { from: { type: "string", default: "1000" }, seeds: { type: "string", default: "100" } },
});
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.from) + index);

for (const server of ["healthy", "pool", "cores"]) {
  const situations = {
    "": (seed: number) => isServedWell(generate(seed, server)),
    " with long polls": (seed: number) => isServedWell(generate(seed, server, "polls")),
    " with many hosts": (seed: number) => isServedWell(withManyHosts(generate(seed, server))),
    " with slow or busy hosts": (seed: number) => sparesNeighbours(generateNeighbours(seed, server)),
  };
  for (const [name, holdsFor] of Object.entries(situations)) {
    const short: number[] = [];
    for (const seed of seeds) if (!(await holdsFor(seed))) short.push(seed);
    console.log(`${server}${name}: ${short.length} of ${seeds.length} fall short`, ...short);
  }
}
for (const wants of ["page", "data"]) {
  const times: number[] = [];
  for (const seed of seeds) times.push((await recoveryOf(seed, wants)) / 1_000);
  const [median, longest] = [quantile(times, 0.5), Math.max(...times)].map(Math.round);
  console.log(`${wants}, ten seconds slower: held back until second ${median} in the median, and ${longest} at most`);
}
