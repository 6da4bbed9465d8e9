// `npm run bench -- burst`: one page's eleven hits at once, on a newly started run, beside a bare Worker. It
// measures code that the compilers have not optimized yet, and connections that have paused. Checkouts
// alternate by whole runs, so each is equally new. A wrong response fails the run, and a time never does.

import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { request } from "undici";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { type Side, startSides } from "./beside-floor.node.ts";
import { cpuMicrosByProgram } from "./local-run.node.ts";
import { checkoutAt, readOptions, wholeNumber } from "./options.node.ts";
import { quantile } from "./ratios.ts";

const HELP = `Usage: npm run bench -- burst [options]

  --runs N      newly started runs (3)
  --bursts N    bursts for each run (20)
  --beside DIR  takes turns with another checkout's Meridian; may be repeated
  --port N      the first port that a local run tries`;

const FILE_BYTES = [100, 400, 1_000, 2_000, 3_000, 4_000, 6_000, 9_000, 12_000, 16_000, 22_000];
/** After each burst. Work that follows the responses falls into it, and is counted. */
const PAUSE_MILLIS = 50;
/** Bursts that fill the caches, and are not counted. */
const FILLING_BURSTS = 4;

/** The times of one burst, in milliseconds, and how many of its files an edge had. */
type Burst = Readonly<Record<"clock" | "door" | "workerd" | "edgeHits", number>>;

/** Loads a file, and returns whether it was a hit at the edge. */
async function loadFile(url: string, size: number, visitor: number): Promise<boolean> {
  const sent = { headers: subresourceHeaders("image", visitor) };
  const { statusCode, headers, body } = await request(`${url}/bytes/${size}.png`, sent);
  const { length } = await body.bytes();
  if (statusCode !== 200 || length !== size)
    throw new Error(`${url} answered ${statusCode} with ${length} of ${size} bytes`);
  return `${headers["cache-status"]}`.includes("meridian-edge;hit");
}

async function sendBurst({ url, processes }: Side, visitor: number): Promise<Burst> {
  const before = cpuMicrosByProgram(processes);
  const beganAt = performance.now();
  const hits = await Promise.all(FILE_BYTES.map((size) => loadFile(url, size, visitor)));
  const clock = performance.now() - beganAt;
  await setTimeout(PAUSE_MILLIS);
  const after = cpuMicrosByProgram(processes);
  const [door, workerd] = [(after.Node - before.Node) / 1_000, (after.workerd - before.workerd) / 1_000];
  return { clock, door, workerd, edgeHits: hits.filter(Boolean).length };
}

function rowOf(bursts: readonly Burst[]): Record<string, string | number> {
  const clocks = bursts.map(({ clock }) => clock);
  const [low, median, high] = [0.25, 0.5, 0.75].map((share) => quantile(clocks, share).toFixed(1));
  const perFile = (figure: keyof Burst): number =>
    bursts.reduce((sum, burst) => sum + burst[figure], 0) / bursts.length / FILE_BYTES.length;
  return {
    "all eleven, median (middle half)": `${median} (${low} to ${high})`,
    "mean processor time a hit: door": Number(perFile("door").toFixed(2)),
    workerd: Number(perFile("workerd").toFixed(2)),
    "edge hits, %": Math.floor(100 * perFile("edgeHits")),
  };
}

const { runs, bursts, others, firstPort } = readOptions(HELP, () => {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    options: { runs: text, bursts: text, beside: { ...text, multiple: true }, port: text },
  });
  return {
    runs: wholeNumber("runs", values.runs ?? "3", 1),
    bursts: wholeNumber("bursts", values.bursts ?? "20", 1),
    others: (values.beside ?? []).map(checkoutAt),
    firstPort: values.port === undefined ? undefined : wholeNumber("port", values.port, 1_025),
  };
});

const measured = new Map<string, Burst[]>();

async function measureRun(checkout: string | undefined): Promise<void> {
  const { floor, frontDoor, stop } = await startSides({ checkout, firstPort });
  try {
    for (let visitor = 0; visitor < FILLING_BURSTS + bursts; visitor += 1) {
      for (const [name, side] of Object.entries({ "bare Worker": floor, [checkout ?? "Meridian"]: frontDoor })) {
        const burst = await sendBurst(side, visitor);
        if (visitor >= FILLING_BURSTS) measured.set(name, [...(measured.get(name) ?? []), burst]);
      }
    }
  } finally {
    await stop();
  }
}

for (let run = 0; run < runs; run += 1) {
  for (const checkout of [undefined, ...others]) await measureRun(checkout);
}
console.table(Object.fromEntries([...measured].map(([name, all]) => [name, rowOf(all)])));
console.log(`Milliseconds, from ${runs} × ${bursts} bursts in one region without distances.`);
