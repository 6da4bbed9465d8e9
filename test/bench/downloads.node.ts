// `npm run bench -- downloads`: the processor time of a large download in one region, beside the least code that fetches,
// stores and joins the same segments. The second download also fills the emulated store of the data centre, which the
// floor lacks. It reports and never fails because of a time.

import { setTimeout as sleep } from "node:timers/promises";
import { request } from "undici";
import { MiB } from "../../config/runtime/units.ts";
import { type Compared, LARGE_MIB, microsFor, printCompared, startSides } from "./beside-floor.node.ts";

const ROUNDS = 5;
/** Shards write to their disks after they have responded. That counts too. */
const SETTLING_MILLIS = 1_200;

async function download(url: string): Promise<number> {
  const { statusCode, body } = await request(url);
  let length = 0;
  for await (const chunk of body) length += (chunk as Buffer).byteLength;
  if (length !== LARGE_MIB * MiB) throw new Error(`${url}: ${statusCode}, ${length} bytes`);
  await sleep(SETTLING_MILLIS);
  return LARGE_MIB;
}

const sides = await startSides();
try {
  const rows = ["cold download", "second download"].map((name): Compared => ({ name, own: [], floor: [] }));
  // The first round lets the compilers optimise the code.
  for (let round = 0; round <= ROUNDS; round += 1) {
    const path = `/large/${LARGE_MIB}/${round}.mp4`;
    const work = (url: string) => download(`${url}${path}`);
    // The first request for a URL is a scout, which stores nothing.
    await microsFor(sides.edge, work);
    for (const { own, floor } of rows) {
      const times = [await microsFor(sides.edge, work), await microsFor(sides.floor, work)] as const;
      if (round === 0) continue;
      own.push(times[0]);
      floor.push(times[1]);
    }
  }
  printCompared("MiB", rows);
  console.log(`Medians of ${ROUNDS} rounds; bodies of ${LARGE_MIB} MiB.`);
} finally {
  await sides.stop();
}
