// `npm run bench -- purges`: purges through the control API of a real cluster with emulated distances. Each purge has its
// own tags and is accepted by the next region's hub, by default one a second in nine regions. Measures the time until
// each is accepted, applied everywhere and complete, in relation to the largest one-way delay, the refused purges, and
// the processor time of each region. It reports and never fails because of a time.

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Pool } from "undici";
import { LIMITS } from "../../config/limits.ts";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { startCdn } from "../fixtures/cluster.node.ts";
import { NINE_REGIONS } from "../fixtures/nine-regions.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import { quantile } from "./ratios.ts";

interface PurgeRun {
  readonly id: string;
  readonly responseMillis: number;
}

/** The parts of the API's receipt that are used here. */
interface ReceiptResponse {
  readonly id: string;
  readonly state: string;
  readonly acceptedAt: string;
  readonly completeAt?: string;
  readonly regions: readonly { readonly region: RegionId; readonly appliedAt?: string }[];
}

const { values } = parseArgs({
  options: {
    regions: { type: "string", default: "all" },
    wait: { type: "string", default: "complete" },
    "per-second": { type: "string", default: "1" },
    seconds: { type: "string", default: "45" },
    scopes: { type: "string", default: "1" },
    port: { type: "string", default: "23287" },
  },
  strict: false,
});
const regions = values.regions === "all" ? NINE_REGIONS : (String(values.regions).split(",") as RegionId[]);
const perSecond = Number(values["per-second"]);
const seconds = Number(values.seconds);
const scopes = Number(values.scopes);

const origin = await startPlainOrigin();
const cdn = await startCdn({
  frontDoor: Number(values.port),
  regions,
  distances: "emulated",
  input: {
    origins: { site: { url: origin.url } },
    regions: Object.fromEntries(regions.map((region) => [region, {}])),
    routes: [{ name: "all", origin: "site", edgeCache: "never" }],
  },
});
// A client that waits for `complete` keeps its connection open for seconds.
const pool = new Pool(cdn.cluster.control, { connections: values.wait === "accepted" ? 128 : 2_048 });
const headers = { authorization: `Bearer ${cdn.cluster.token}`, "content-type": "application/json" };
origin.pages.set("/page", {
  body: Buffer.from("page"),
  headers: { "cache-control": "max-age=600", "surrogate-key": "page" },
});

const refused = new Map<number, number>();
const runs: PurgeRun[] = [];
let isOver = false;

/** Keeps each region's shards in use, so that they hold leases and are notified. */
async function keepInUse(): Promise<void> {
  while (!isOver) {
    await Promise.all(
      Object.values(cdn.cluster.edges).map((edge) => cdn.request(`${edge}/page`, { headers: navigationHeaders(1) })),
    );
    await sleep(200);
  }
}

async function purge(number: number): Promise<void> {
  const via = regions[number % regions.length];
  const tags = Array.from({ length: scopes }, (_, index) => `product-${number}-${index}`);
  const requestedAt = performance.now();
  const response = await pool.request({
    path: `/v1/purges?via=${via}`,
    method: "POST",
    headers,
    body: JSON.stringify({ tags, wait: values.wait, timeoutSeconds: 30 }),
  });
  const text = await response.body.text();
  const { statusCode } = response;
  if (statusCode >= 300) {
    refused.set(statusCode, (refused.get(statusCode) ?? 0) + 1);
    if (refused.size === 1 && refused.get(statusCode) === 1) console.error(text);
    return;
  }
  runs.push({ id: (JSON.parse(text) as { id: string }).id, responseMillis: performance.now() - requestedAt });
}

const cpu = (): Map<RegionId, number> =>
  new Map(cdn.cluster.regions().map(({ region, pid }) => [region, pid === undefined ? 0 : (cpuMicrosOf(pid) ?? 0)]));

async function offer(): Promise<void> {
  const startedAt = performance.now();
  const purges: Promise<void>[] = [];
  for (let number = 0; number < perSecond * seconds; number++) {
    const early = startedAt + (number * 1000) / perSecond - performance.now();
    if (early > 1) await sleep(early);
    purges.push(purge(number));
  }
  await Promise.all(purges);
}

async function receipts(): Promise<ReceiptResponse[]> {
  const all: ReceiptResponse[] = [];
  let cursor = "";
  do {
    const path = `/v1/purges?limit=${LIMITS.receiptsPage}${cursor === "" ? "" : `&cursor=${encodeURIComponent(cursor)}`}`;
    const { status, json } = await cdn.api(path);
    if (status !== 200) throw new Error(`the list of purges is a ${status}: ${JSON.stringify(json)}`);
    const page = json as { purges: ReceiptResponse[]; cursor?: string };
    all.push(...page.purges);
    cursor = page.cursor ?? "";
  } while (cursor !== "");
  return all;
}

const oneWay = (from: RegionId, to: RegionId): number => roundTrip(REGIONS[from].place, REGIONS[to].place) / 2;
/** The largest one-way delay between two of the regions. */
const largest = Math.max(
  ...regions.flatMap((from) => regions.filter((to) => to !== from).map((to) => oneWay(from, to))),
);
const SHARES = [0, 0.5, 0.9, 0.99, 1];

const show = (name: string, of: readonly number[], digits: number): string[] => [
  name,
  ...SHARES.map((share) => (of.length === 0 ? "-" : quantile(of, share).toFixed(digits))),
];

try {
  const using = keepInUse();
  await sleep(1_000);
  const before = cpu();
  const startedAt = performance.now();
  await offer();
  const tookMillis = performance.now() - startedAt;
  const after = cpu();
  await sleep(LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis + 1_000);
  isOver = true;
  await using;
  const listed = await receipts();
  const states = new Map<string, number>();
  for (const { state } of listed) states.set(state, (states.get(state) ?? 0) + 1);
  const at = (text: string): number => Date.parse(text);
  const applied = listed.flatMap(({ acceptedAt, regions: told }) =>
    told.every(({ appliedAt }) => appliedAt !== undefined)
      ? [Math.max(...told.map(({ appliedAt }) => at(appliedAt as string))) - at(acceptedAt)]
      : [],
  );
  // A purge without a waiting client is known to be complete only after its receipt was requested.
  const completed =
    values.wait === "complete"
      ? listed.flatMap(({ acceptedAt, completeAt }) =>
          completeAt === undefined ? [] : [at(completeAt) - at(acceptedAt)],
        )
      : [];
  const leases = LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis;
  const table = new Table({
    head: ["", "least", "half", "9 of 10", "99 of 100", "all"],
    colAligns: ["left", "right", "right", "right", "right", "right"],
    style: { head: [], border: [] },
  });
  table.push(
    show(
      `${values.wait}, as the client sees it, ms`,
      runs.map((run) => run.responseMillis),
      0,
    ),
    show("applied everywhere, after accepted, ms", applied, 0),
    show(
      "  as a multiple of the largest one-way delay",
      applied.map((took) => took / largest),
      2,
    ),
    show("complete, after accepted, ms", completed, 0),
    show(
      "  beyond lease and margin, in largest round trips",
      completed.map((took) => (took - leases) / 2 / largest),
      2,
    ),
  );
  console.log(table.toString());
  console.log(`The largest one-way delay between two of the ${regions.length} regions is ${largest.toFixed(0)} ms.`);
  const offered = perSecond * seconds;
  console.log(
    `${offered} purges of ${scopes} scopes offered at ${perSecond}/s, answered in ${(tookMillis / 1000).toFixed(1)} s.`,
  );
  console.log(`Refused: ${[...refused].map(([status, count]) => `${count} with ${status}`).join(", ") || "none"}.`);
  console.log(`Then: ${[...states].map(([state, count]) => `${count} ${state}`).join(", ")}.`);
  for (const region of regions) {
    const used = ((after.get(region) ?? 0) - (before.get(region) ?? 0)) / 1000 / tookMillis;
    console.log(`Processor time of ${region} meanwhile: ${(used * 100).toFixed(0)} % of one core.`);
  }
} finally {
  isOver = true;
  await pool.destroy();
  await cdn.end();
  await origin.stop();
}
