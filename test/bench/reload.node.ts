// `npm run bench -- reload`: the time from saving a file to the first changed response of `meridian up --watch`, at
// emulated distances. One visitor in Japan sends a request every 20 ms. It reports and never fails because of a number.

import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { ownWorkerOf } from "../../control-plane/local/bundle/bundle.node.ts";
import { closeDoor, openOn } from "../../control-plane/local/door/door.node.ts";
import { configText, startLocalRun } from "./local-run.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "7" }, regions: { type: "string", default: "wnam,enam,weur,apac,oc" } },
});
const GIVE_UP_MILLIS = 180_000;

const origins = [0, 1].map((index) =>
  createServer((_, response) =>
    response.writeHead(200, { "Cache-Control": "max-age=3600", "X-Origin": index }).end("tea"),
  ),
);
const ports = await Promise.all(origins.map((origin) => openOn(origin, 0)));
const edits = { route: 0, origin: 0, memory: 0, code: 0 };

function configuration(): ConfigInput {
  const actions = { response: { set: { "X-Mark": `${edits.route} ${edits.memory}` } } };
  return {
    regions: { weur: {} },
    memoryMiB: 64 + (edits.memory % 2),
    origins: { site: { url: `http://127.0.0.1:${ports[edits.origin % 2]}` } },
    routes: [
      { name: "cart", match: { paths: ["/cart"] }, origin: "site", mode: "bypass", actions },
      { name: "pages", origin: "site", actions },
    ],
  };
}

const run = await startLocalRun(["--watch", "--regions", values.regions], configuration(), "meridian.config.ts");
let failed = 0;

/** What made the response; undefined if the request has failed. */
async function get(path: string): Promise<string | undefined> {
  await sleep(20);
  const response = await fetch(`http://127.0.0.1:${run.ports.frontDoor}${path}`, {
    headers: { "Meridian-From": "JP" },
  });
  const text = await response.text();
  if (!response.ok) failed++;
  return response.ok ? `${response.headers.get("x-mark")} ${response.headers.get("x-origin")} ${text}` : undefined;
}

async function measure(what: keyof typeof edits, path: string): Promise<number> {
  let before: string | undefined;
  for (const end = performance.now() + 1500; performance.now() < end;) before = (await get(path)) ?? before;
  edits[what]++;
  const savedAt = performance.now();
  if (what !== "code") writeFileSync(run.configFile, configText(configuration(), run.configFile));
  else writeFileSync(ownWorkerOf(run.configFile), `export default { fetch: () => new Response("${edits.code}") };`);
  while (((await get(path)) ?? before) === before) {
    if (performance.now() - savedAt > GIVE_UP_MILLIS) throw new Error(`the edit of the ${what} had no effect`);
  }
  return performance.now() - savedAt;
}

const table = new Table({
  head: ["edit", "median, ms", "slowest, ms"],
  colAligns: ["left", "right", "right"],
  style: { head: [], border: [] },
});
for (const [name, what, path] of [
  ["a cached route", "route", "/tea"],
  ["a bypassed route", "route", "/cart"],
  ["an origin's address", "origin", "/tea"],
  ["memoryMiB, with a restart", "memory", "/tea"],
  ["meridian.worker.ts, with a restart", "code", "/tea"],
] as const) {
  const times: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) times.push(await measure(what, path));
  table.push([name, quantile(times, 0.5).toFixed(0), Math.max(...times).toFixed(0)]);
}
await Promise.all([run.stop(), ...origins.map(closeDoor)]);
console.log(table.toString());
console.log(`${values.rounds} saves each, in the regions ${values.regions}. Failed requests: ${failed}.`);
