// `npm run bench -- replicas`: how long a miss takes with one origin in enam, and with replicas in weur and apac, at
// emulated distances. One CDN has a route for each, and the requests alternate between them, so both share the
// machine's load. Every URL is new, and the servers respond at once. A hit or a response from the wrong server ends the
// run.

import Table from "cli-table3";
import { cacheStatusOf, startCdn } from "../fixtures/cluster.node.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { quantile } from "./ratios.ts";

/** The first rounds start the shards and open their connections. */
const [UNCOUNTED_ROUNDS, ROUNDS] = [10, 21];
const BODY = Buffer.from("page ".repeat(4_000));
const VISITORS = [
  { name: "Japan", from: "JP", nearest: "ap" },
  { name: "Germany", from: "DE", nearest: "eu" },
  { name: "Brazil", from: "BR", nearest: "us" },
] as const;

const servers = {
  alone: await startPlainOrigin(),
  us: await startPlainOrigin(),
  eu: await startPlainOrigin(),
  ap: await startPlainOrigin(),
};
const cdn = await startCdn({
  regions: ["enam", "weur", "apac"],
  distances: "emulated",
  input: {
    regions: { enam: {}, weur: {}, apac: {} },
    origins: {
      alone: { url: servers.alone.url, place: "enam" },
      us: { url: servers.us.url, place: "enam", replicas: ["eu", "ap"] },
      eu: { url: servers.eu.url, place: "weur" },
      ap: { url: servers.ap.url, place: "apac" },
    },
    routes: [
      { name: "alone", match: { paths: ["/alone/*"] }, origin: "alone" },
      { name: "replicated", origin: "us" },
    ],
  },
});

/** The milliseconds until the last byte of a new page that only this server has. */
async function miss(server: keyof typeof servers, from: string, round: number): Promise<number> {
  const path = `/${server}/${from}-${round}`;
  servers[server].pages.set(path, { body: BODY });
  const startedAt = performance.now();
  const response = await cdn.visit(path, from);
  const took = performance.now() - startedAt;
  const status = cacheStatusOf(response);
  if (response.status !== 200 || /;hit/.test(status)) throw new Error(`${path}: ${response.status} ${status}`);
  return took;
}

try {
  const head = ["emulated: median (fastest)", "one origin", "with replicas", "ratio of medians"];
  const table = new Table({ head, style: { head: [], border: [] } });
  const cell = (times: number[]): string => `${quantile(times, 0.5).toFixed(0)} ms (${Math.min(...times).toFixed(0)})`;
  for (const { name, from, nearest } of VISITORS) {
    const [alone, replicated]: [number[], number[]] = [[], []];
    for (let round = 0; round < UNCOUNTED_ROUNDS + ROUNDS; round++) {
      const [far, near] = [await miss("alone", from, round), await miss(nearest, from, round)];
      if (round < UNCOUNTED_ROUNDS) continue;
      alone.push(far);
      replicated.push(near);
    }
    table.push([name, cell(alone), cell(replicated), (quantile(replicated, 0.5) / quantile(alone, 0.5)).toFixed(2)]);
  }
  console.log(table.toString());
} finally {
  await cdn.end();
  await Promise.all(Object.values(servers).map((server) => server.stop()));
}
