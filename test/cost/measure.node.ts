// Measures what client requests cause, at several loads, and writes the table from which `npx meridian cost` predicts a
// bill. `npm run cost` takes minutes.
// Assumed: an event takes 1 ms, a durable write 10, an origin 80 and a response to a client 18. Messages travel as
// config/runtime/world/distance.ts says. Half of the hits are for a few popular objects; the others are for objects that the
// region fetched a moment before, which it then writes to disk. Half of the misses are for new pages, which cost a
// scout and a fill. Disks are full, so each written row also deletes one, and both are billed. Purges, large objects
// and slow clients are left out.

import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Load, Measured, Ratios } from "../../control-plane/tools/cli/cost/ratios.ts";
import { scriptOf } from "./isolate.node.ts";
import { newWorld, Run, type Load as RunLoad, type World } from "./run.node.ts";

const TABLE = fileURLToPath(new URL("../../control-plane/tools/cli/cost/measured.generated.ts", import.meta.url));
const REGIONS: readonly RegionId[] = ["wnam", "weur", "apac", "enam", "oc", "eeur"];
export const ISOLATES = 200;

/** 3.17 requests a second are 100 million a month for three regions with four shards each. */
const RATES = [0.317, 3.17, 30];
const HITS = [0.4, 0.95];
/** Seconds until busy edges have leases and copies of what is popular. */
const LEASED_AFTER = 15;

/** What a thousand of `requests` client requests cause under `load`, once every cache is warm. */
async function ratiosOf(world: World, load: RunLoad, requests: number): Promise<Ratios> {
  const run = new Run(world, load);
  await run.warmUp();
  await run.clients(load.rate * LEASED_AFTER);
  run.forget();
  await run.clients(requests);
  if (run.failed > 0) throw new Error(`${run.failed} requests failed`);
  const { requests: asked, subrequests, activeMillis, rowsWritten, rowsRead } = structuredClone(run.usage);
  const perThousand = (amount: number): number => Math.round((10_000 * amount) / requests) / 10;
  const ratios = {
    shard: perThousand(asked.shard),
    lease: perThousand(asked.lease),
    shield: perThousand(asked.shield),
    hub: perThousand(asked.hub),
    meter: perThousand(asked.meter),
    alarm: perThousand(asked.alarm),
    subrequests: perThousand(subrequests),
    activeSeconds: perThousand((activeMillis.shard + activeMillis.hub + activeMillis.meter) / 1000),
    rowsWritten: perThousand(rowsWritten),
    rowsRead: perThousand(rowsRead),
  };
  // Whatever is under way ends before the next measurement.
  await run.pass(60_000);
  return ratios;
}

/** Measures one load, for at least ten seconds. */
export const measure = (world: World, { regions, perShard, hits }: Load): Promise<Ratios> => {
  const rate = perShard * regions * 4;
  const load = { regions: REGIONS.slice(0, regions), shards: 4, rate, hits };
  return ratiosOf(world, load, Math.round(Math.max(1_000, 10 * rate)));
};

async function measureAll(): Promise<readonly Measured[]> {
  const start = await scriptOf();
  const measured: Measured[] = [];
  for (const regions of [1, 3, 6]) {
    // An isolate measures its way to the regions, and lasts only as long as their list.
    const world = newWorld(start, ISOLATES);
    for (const load of RATES.flatMap((perShard) => HITS.map((hits) => ({ regions, perShard, hits })))) {
      measured.push({ load, ratios: await measure(world, load) });
      console.log(JSON.stringify(measured.at(-1)));
    }
  }
  return measured;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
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
