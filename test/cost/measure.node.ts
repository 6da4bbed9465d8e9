// Measures what client requests cause, at several loads, and writes the table from which `npx meridian cost` predicts a
// bill. `npm run cost` can take an hour. With `-- --lease 60`, it only prints two bills for that `edgeLeaseSeconds`.
// Assumed: an event takes 1 ms, a durable write 10, an origin 80 and a response to a client 18. Messages travel as
// config/runtime/geo/distance.ts says. Requests come in visits, and a hit is in its data centre as often as an object
// of that model at the same rate (visits.ts). The other hits are, as far as there are such, for objects that were first
// requested a moment before. Such a request is usually the fill, and writes a row, so it costs more than a real hit. Half
// of the misses are for new pages, and the others for new static files. Disks are full, so each written row also deletes
// one, and both are billed. Purges, revalidations, large objects and slow clients are left out.

import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { EDGE_QUIET_MILLIS } from "../../config/rpc/push-rate.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { billOf } from "../../control-plane/cost/bill.ts";
import type { Load, Measured, Ratios } from "../../control-plane/cost/ratios.ts";
import { Chance } from "../sim/chance.ts";
import { type StartIsolate, scriptOf } from "./isolate.node.ts";
import { COLOS, Run } from "./run.node.ts";
import { storedShare } from "./visits.ts";

const TABLE = fileURLToPath(new URL("../../control-plane/cost/measured.generated.ts", import.meta.url));
const REGIONS: readonly RegionId[] = ["wnam", "weur", "apac", "enam", "oc", "eeur"];
const ISOLATES = 200;

/** Requests a second in each region: 12.68 are 100 million a month for three regions. */
const RATES = [1.268, 12.68, 120];
const SHARDS = [4, 1];
const HITS = [0.4, 0.8, 0.95];
/** Until edges send the counts of requests that came before: `EDGE_QUIET_MILLIS` and a page. */
const STEADY_AFTER = EDGE_QUIET_MILLIS + 2_000;

/** What a thousand client requests cause under a load, over at least ten seconds and about 5,000 requests. */
export async function measure(start: StartIsolate, load: Load, edgeLeaseSeconds?: number): Promise<Ratios> {
  const { shards, perRegion, hits } = load;
  const regions = REGIONS.slice(0, load.regions);
  const rate = perRegion * regions.length;
  const near = storedShare(rate, new Chance(1));
  const run = new Run({ start, isolates: ISOLATES }, { regions, shards, rate, hits, near, edgeLeaseSeconds });
  const counted = Math.round(Math.max(10_000, 5_000_000 / rate));
  const requests = (rate * (STEADY_AFTER + counted)) / 1000;
  const regional = (requests * Math.max(0, hits * (1 - near) - (1 - hits))) / COLOS.length;
  // Some data centres get more than their share of the visits.
  await run.fillCaches(Math.ceil(1.5 * regional) + 250);
  await run.visits(STEADY_AFTER, counted);
  if (run.failed > 0) throw new Error(`${run.failed} requests failed`);
  const { requests: objectRequests, workerRequests, subrequests, activeMillis, rowsWritten, rowsRead } = run.usage;
  const perThousand = (amount: number): number => Math.round((10_000 * amount) / workerRequests) / 10;
  return {
    edgeHits: perThousand(run.usage.edgeHits),
    shard: perThousand(objectRequests.shard),
    confirmations: perThousand(run.usage.confirmations),
    lease: perThousand(objectRequests.lease),
    shield: perThousand(objectRequests.shield),
    hub: perThousand(objectRequests.hub),
    meter: perThousand(objectRequests.meter),
    alarm: perThousand(objectRequests.alarm),
    subrequests: perThousand(subrequests),
    activeSeconds: perThousand((activeMillis.shard + activeMillis.hub + activeMillis.meter) / 1000),
    rowsWritten: perThousand(rowsWritten),
    rowsRead: perThousand(rowsRead),
  };
}

async function measureAll(): Promise<readonly Measured[]> {
  const start = await scriptOf();
  const measured: Measured[] = [];
  for (const regions of [3, 1, 6]) {
    const loads = RATES.flatMap((perRegion) =>
      SHARDS.flatMap((shards) => HITS.map((hits) => ({ regions, shards, perRegion, hits }))),
    );
    for (const load of loads) {
      measured.push({ load, ratios: await measure(start, load) });
      console.log(JSON.stringify(measured.at(-1)));
    }
  }
  return measured;
}

/** Prints the bills for 100 million requests with a long lease. The table is for the default lease, and stays as it is. */
async function printBills(edgeLeaseSeconds: number): Promise<void> {
  const start = await scriptOf();
  for (const hits of [0.8, 0.4]) {
    const load = { regions: 3, shards: 1, perRegion: 12.68, hits };
    const ratios = await measure(start, load, edgeLeaseSeconds);
    const { total } = billOf({ ...load, requests: 100e6, shelfMiB: 1_024 }, [{ load, ratios }]);
    console.log(`${total.toFixed(2)} dollars: ${JSON.stringify({ load, ratios })}`);
  }
}

async function writeTable(): Promise<void> {
  const rows = (await measureAll()).map((one) => `  ${JSON.stringify(one)},\n`).join("");
  writeFileSync(
    TABLE,
    `// Written by \`npm run cost\`, which runs the deployed script with ${ISOLATES} isolates of clients on virtual time: what 1,000 client\n` +
      `// requests cause at several loads.\n\n` +
      `import type { Measured } from "./ratios.ts";\n\n` +
      `export const MEASURED_ON = ${JSON.stringify(new Date().toISOString().slice(0, 10))};\n\n` +
      `export const MEASURED: readonly Measured[] = [\n${rows}];\n`,
  );
}

if (import.meta.main) {
  const { lease } = parseArgs({ options: { lease: { type: "string" } } }).values;
  if (lease === undefined) await writeTable();
  else if (/^[1-9]\d*$/.test(lease)) await printBills(Number(lease));
  else throw new Error(`--lease must be a number of seconds such as 60, not "${lease}"`);
}
