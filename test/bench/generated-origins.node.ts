// `npm run bench -- generated-origins`: how many generated origins the ceiling serves badly, and for how long it holds back
// an origin that suddenly takes ten seconds longer. It is simulated, reports and never judges.

import { parseArgs } from "node:util";
import { generate, isServedWell, recoveryOf } from "../origin/admission/generated-origins.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: { from: { type: "string", default: "1000" }, seeds: { type: "string", default: "100" } },
});
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.from) + index);

for (const server of ["healthy", "pool", "cores"]) {
  for (const beside of [undefined, "polls"] as const) {
    const short: number[] = [];
    for (const seed of seeds) if (!(await isServedWell(generate(seed, server, beside)))) short.push(seed);
    console.log(
      `${server}${beside ? " with long polls" : ""}: ${short.length} of ${seeds.length} fall short`,
      ...short,
    );
  }
}
for (const wants of ["page", "data"]) {
  const times: number[] = [];
  for (const seed of seeds) times.push((await recoveryOf(seed, wants)) / 1_000);
  const [median, longest] = [quantile(times, 0.5), Math.max(...times)].map(Math.round);
  console.log(`${wants}, ten seconds slower: held back until second ${median} in the median, and ${longest} at most`);
}
