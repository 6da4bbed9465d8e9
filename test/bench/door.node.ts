// `npm run bench -- door`: the processor time of a hit through the local front door, in all processes of the run, beside
// that of a bare Worker. A hit at the region's own port shows the door's part. It reports and never fails because of a
// time.

import { Pool } from "undici";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { type Compared, microsFor, printCompared, startSides } from "./beside-floor.node.ts";

const ROUNDS = 7;
/** Compilers need these, in the launcher as in the runtime. */
const UNCOUNTED_ROUNDS = 3;
const REQUESTS = 4_000;
const CONNECTIONS = 16;

async function load(url: string): Promise<number> {
  const pool = new Pool(url, { connections: CONNECTIONS });
  const headers = subresourceHeaders("image", 1);
  const visit = async (): Promise<void> => {
    for (let count = 0; count < REQUESTS / CONNECTIONS; count += 1) {
      const { statusCode, body } = await pool.request({ path: "/small.png", method: "GET", headers });
      if (statusCode !== 200) throw new Error(`${url} answered ${statusCode}`);
      await body.dump();
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, visit)).finally(() => pool.close());
  return REQUESTS;
}

const sides = await startSides();
try {
  const floor: number[] = [];
  const atEdge: Compared = { name: "hit at the region's own port", own: [], floor };
  const atDoor: Compared = { name: "hit through the front door, all processes", own: [], floor };
  for (let round = -UNCOUNTED_ROUNDS; round < ROUNDS; round += 1) {
    for (const [side, times] of [
      [sides.edge, atEdge.own],
      [sides.floor, floor],
      [sides.frontDoor, atDoor.own],
    ] as const) {
      const micros = await microsFor(side, load);
      if (round >= 0) times.push(micros);
    }
  }
  printCompared("request", [atEdge, atDoor]);
  console.log(`Medians of ${ROUNDS} rounds; 1 KiB; ${CONNECTIONS} connections.`);
} finally {
  await sides.stop();
}
