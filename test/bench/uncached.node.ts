// `npm run bench -- uncached`: what requests cost that no cache can answer, from three regions at their distances and
// an origin in enam: the time to the whole answer, and the requests between nodes that each causes. It reports and
// never judges.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { navigationFields } from "../fixtures/browser-fields.ts";

import { startCdn } from "../fixtures/cluster.node.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: { samples: { type: "string", default: "15" }, port: { type: "string", default: "23587" } },
});

const REGIONS = ["enam", "weur", "apac"] as const;
const COLOS = { enam: "IAD", weur: "AMS", apac: "NRT" } as const;
const KINDS = [
  { name: "GET, bypassed", method: "GET", path: "/live" },
  { name: "POST, 200", method: "POST", path: "/page" },
  { name: "POST, 404", method: "POST", path: "/none" },
] as const;

const origin = await startPlainOrigin();
for (const path of ["/live", "/page"]) origin.pages.set(path, { body: Buffer.from("page") });
const config: ConfigInput = {
  origins: { site: { url: origin.url, place: "enam", shield: "enam" } },
  regions: Object.fromEntries(REGIONS.map((region) => [region, {}])),
  routes: [
    { name: "live", origin: "site", match: { paths: ["/live"] }, mode: "bypass" },
    { name: "all", origin: "site" },
  ],
};

/** Requests to shards that one request causes, once the isolate is warm. */
async function countHops(): Promise<Map<string, number>> {
  const script = await launchScript(new URL("../scenario/objects/recorded.worker.ts", import.meta.url), config);
  const door = await script.ready;
  const hops = new Map<string, number>();
  const recorded = async () =>
    ((await (await fetch(new URL("/recorded", door))).json()) as string[]).filter((one) => one.startsWith("shard"));
  for (const region of REGIONS) {
    for (const { name, method, path } of KINDS) {
      for (let count = 0; count < 2; count += 1) {
        await recorded();
        const visit = {
          method,
          headers: navigationFields(count),
          cf: { colo: COLOS[region] },
          ...(method === "POST" ? { body: "x" } : {}),
        };
        await (await script.dispatchFetch(new URL(path, door), visit)).text();
      }
      hops.set(`${region} ${name}`, (await recorded()).length);
    }
  }
  await script.dispose();
  return hops;
}

const hops = await countHops();
const cdn = await startCdn({
  frontDoor: Number(values.port),
  regions: [...REGIONS],
  distances: "emulated",
  input: config,
});
const table = new Table({ head: ["", ...KINDS.flatMap(({ name }) => [`${name}, ms`, "shards asked"])] });
try {
  for (const region of REGIONS) {
    const row: string[] = [region];
    for (const { name, method, path } of KINDS) {
      const took: number[] = [];
      for (let count = 0; count <= Number(values.samples); count += 1) {
        const startedAt = performance.now();
        await cdn.ask(`${cdn.cluster.edges[region]}${path}`, {
          method,
          headers: navigationFields(count),
          ...(method === "POST" ? { body: "x" } : {}),
        });
        // The first one opens connections.
        if (count > 0) took.push(performance.now() - startedAt);
      }
      row.push(quantile(took, 0.5).toFixed(0), `${hops.get(`${region} ${name}`)}`);
    }
    table.push(row);
  }
  console.log(table.toString());
  console.log(`Medians of ${values.samples} requests beside each region's edge, with four shards a region.`);
} finally {
  await cdn.end();
  await origin.stop();
}
