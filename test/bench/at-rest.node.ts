// `npm run bench -- at-rest`: how long `meridian up` takes to start with one region and with five, and the memory of its
// processes before the first request. It reports and never fails because of a number.

import Table from "cli-table3";
import { isRuntime, memoryOf, startLocalRun } from "./local-run.node.ts";
import { quantile } from "./ratios.ts";

const ROUNDS = 3;

/** The columns of one start. */
async function measure(regions: string): Promise<readonly number[]> {
  const run = await startLocalRun(["--regions", regions]);
  let [ofRegions, ofOthers] = [0, 0];
  for (const each of run.processes) {
    if (isRuntime(each)) ofRegions += await memoryOf(each);
    else ofOthers += await memoryOf(each);
  }
  await run.stop();
  return [run.startMillis, ofRegions, ofOthers, ofRegions + ofOthers];
}

const table = new Table({
  head: ["regions", "ready after, ms", "regions, MiB", "launcher and example origin, MiB", "all, MiB"],
  colAligns: ["left", "right", "right", "right", "right"],
  style: { head: [], border: [] },
});
for (const regions of ["weur", "wnam,enam,weur,apac,oc"]) {
  const starts: (readonly number[])[] = [];
  for (let round = 0; round < ROUNDS; round += 1) starts.push(await measure(regions));
  const columns = [0, 1, 2, 3].map((column) => starts.map((start) => start[column] as number));
  table.push([regions, ...columns.map((values) => quantile(values, 0.5).toFixed(0))]);
}
console.log(table.toString());
console.log(`Medians of ${ROUNDS} starts. Memory that processes share is divided among them (PSS).`);
