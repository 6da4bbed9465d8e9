// `npm run bench -- slow-origin`: what an origin gets while it is slow, and how long clients wait for it. The gate's
// limit follows the origin's latency, beside one that stays at `maxConcurrent`. It runs in virtual time, so the figures
// are always the same. The simulated origin has a number of workers. More requests at a time share them, and cost
// additional time for changing between them (N. Gunther's universal scalability law), as in a database with too many
// connections.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { seconds, toMillis } from "../../config/runtime/units.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { OriginClient } from "../../origin/origin.ts";
import { Slots } from "../../origin/slots.ts";
import { answer, type Received, World } from "../origin/world.ts";
import { quantile } from "./ratios.ts";

const HELP = `Usage: npm run bench -- slow-origin [options]

  --concurrent N  maxConcurrent (default 32)
  --workers N     of the origin, while it is not slow (default 16)
  --demand N      requests a second (default 200)
  --json          print the numbers as JSON`;

const { values } = parseArgs({
  options: {
    concurrent: { type: "string", default: "32" },
    workers: { type: "string", default: "16" },
    demand: { type: "string", default: "200" },
    json: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});
const [maxConcurrent, workers, demand] = [values.concurrent, values.workers, values.demand].map(Number) as [
  number,
  number,
  number,
];

/** The share of its workers that the origin has in each span of ten seconds. */
const PHASES = [1, 1, 0.25, 0.25, 0.25, 0.25, 1, 1];
const PHASE_MILLIS = 10_000;
const TICK_MILLIS = 2;
const WORK_MILLIS = 50;
/** How much each further request at a time slows down all of them. */
const CONTENTION = 0.03;

interface Job {
  readonly received: Received;
  readonly arrivedAt: number;
  left: number;
}

interface Phase {
  readonly limits: number[];
  readonly atATime: number[];
  readonly latencies: number[];
  readonly waits: number[];
  refused: number;
}

/** The same random numbers in each run. */
function randomly(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 16_807) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

async function run(kind: "adaptive" | "fixed"): Promise<Phase[]> {
  const world = new World();
  const queueTimeoutSeconds = 10;
  const origin = originSchema.parse({ url: "http://shop.example", maxConcurrent, queueTimeoutSeconds });
  const client = new OriginClient("shop", origin, world.ports);
  const { maxQueued } = origin;
  const slots = new Slots(
    { maxConcurrent, maxQueued, queueTimeout: toMillis(seconds(queueTimeoutSeconds)) },
    world.ports,
  );
  /** A client without the limit that follows latency. */
  const plain = async (path: string): Promise<boolean> => {
    const slot = await slots.take(undefined);
    if (slot.kind !== "admitted") return false;
    await world.ports.send({ method: "GET", path, fields: [] }).reply;
    slot.leave();
    return true;
  };
  const random = randomly(7);
  const jobs = new Set<Job>();
  const phases: Phase[] = [];
  let due = 0;
  let sent = 0;
  for (const share of PHASES) {
    const phase: Phase = { limits: [], atATime: [], latencies: [], waits: [], refused: 0 };
    phases.push(phase);
    const until = world.now + PHASE_MILLIS;
    while (world.now < until) {
      for (due += (demand * TICK_MILLIS) / 1000; due >= 1; due -= 1) {
        const askedAt = world.now;
        sent += 1;
        const path = `/page-${sent}`;
        const done =
          kind === "fixed"
            ? plain(path)
            : client.request({ method: "GET", path, fields: [] }).then((one) => one.kind === "response");
        void done.then((isAnswered) => {
          if (isAnswered) phase.waits.push(world.now - askedAt);
          else phase.refused += 1;
        });
      }
      await world.settle();
      for (const received of world.received.splice(0)) {
        jobs.add({ received, arrivedAt: world.now, left: -Math.log(random()) * WORK_MILLIS });
      }
      const available = workers * share;
      const busy = jobs.size;
      const speed = Math.min(1, available / busy) / (1 + CONTENTION * Math.max(0, busy - available));
      for (const job of jobs) {
        job.left -= TICK_MILLIS * speed;
        if (job.left > 0) continue;
        jobs.delete(job);
        phase.latencies.push(world.now - job.arrivedAt);
        job.received.answer(answer(200, null).reply);
      }
      phase.atATime.push(busy);
      phase.limits.push(kind === "fixed" ? maxConcurrent : client.state.limit);
      await world.advance(TICK_MILLIS);
    }
  }
  return phases;
}

const mean = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0) / numbers.length;
const row = ({ limits, atATime, latencies, waits, refused }: Phase) => ({
  limit: Math.round(mean(limits)),
  atATime: Math.round(mean(atATime)),
  originMillis: Math.round(quantile(latencies, 0.5)),
  clientMillis: waits.length === 0 ? undefined : Math.round(quantile(waits, 0.5)),
  answeredPerSecond: Math.round((latencies.length * 1000) / PHASE_MILLIS),
  refusedPerSecond: Math.round((refused * 1000) / PHASE_MILLIS),
});

if (values.help) console.log(HELP);
else {
  const [adaptive, fixed] = [(await run("adaptive")).map(row), (await run("fixed")).map(row)];
  if (values.json) console.log(JSON.stringify({ adaptive, fixed }, undefined, 2));
  else {
    const head = [
      "seconds",
      "workers",
      "limit",
      "at a time",
      "origin's median",
      "answered/s",
      "clients' median",
      "refused/s",
    ];
    const table = new Table({ head, style: { head: [], border: [] } });
    for (const [index, share] of PHASES.entries()) {
      const [one, other] = [adaptive[index], fixed[index]];
      if (one === undefined || other === undefined) continue;
      const both = (of: keyof typeof one, unit = ""): string => `${one[of] ?? "-"}${unit} (${other[of] ?? "-"}${unit})`;
      table.push([
        `${index * 10} to ${index * 10 + 10}`,
        workers * share,
        both("limit"),
        both("atATime"),
        both("originMillis", " ms"),
        both("answeredPerSecond"),
        both("clientMillis", " ms"),
        both("refusedPerSecond"),
      ]);
    }
    console.log(table.toString());
    console.log(`${demand} requests a second, maxConcurrent ${maxConcurrent}. In parentheses: with a fixed limit.`);
  }
}
