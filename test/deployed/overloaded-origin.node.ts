// An origin that loses some of its eight workers under a stream of new URLs, behind the deployed script on virtual time.
// Its workers share their time among all requests, and lose some with each request beyond their number.

import type { MeterTotals } from "../../config/runtime/metrics/counters.ts";
import type { StartIsolate } from "../cost/isolate.node.ts";
import { Chance } from "../sim/chance.ts";
import { SlowSite } from "./slow-site.node.ts";
import type { Visited } from "./whole-site.node.ts";

const WORK_MILLIS = 100;
const TICK_MILLIS = 20;
/** When the workers are lost, and when the visitors stop coming. */
const [LOST_AT, ENDS_AT] = [3_000, 38_000];
const COUNTED_MILLIS = 10_000;

export interface Trouble {
  readonly shards: number;
  readonly visitsPerSecond: number;
  readonly workersLeft: number;
  /** The share of their time that each further request costs. */
  readonly contention: number;
}

/** The origin still responds, more and more slowly. */
export const SLOWDOWN: Trouble = { shards: 4, visitsPerSecond: 50, workersLeft: 4, contention: 0.005 };
/**
 * The origin hardly responds any more, like one that holds long polls. Only a long queue tells them apart, so it has
 * one shard.
 */
export const COLLAPSE: Trouble = { shards: 1, visitsPerSecond: 16, workersLeft: 1, contention: 0.03 };

export interface Overload {
  /** Means of the overload's last ten seconds. */
  readonly atOnce: number;
  readonly responsesPerSecond: number;
  readonly requests: number;
  readonly visits: readonly Visited[];
  /** What the meter of the shield's region knows a second before the visitors stop coming. */
  readonly metered: MeterTotals;
}

/** Plays the overload with arrivals at random by `seed`, until every visitor has a response. `origin`: its settings. */
export async function overload(
  start: StartIsolate,
  { shards, visitsPerSecond, workersLeft, contention }: Trouble,
  seed: number,
  origin: object = {},
): Promise<Overload> {
  const site = new SlowSite(start, { shards, origin, pageAt: () => ({}) });
  await site.until(site.visit("/start"));
  await site.pass(5_000);
  const jobs = new Set<{ left: number; readonly done: (response: Response) => void }>();
  const seen = { atOnce: 0, responsesPerSecond: 0, requests: 0 };
  Object.assign(site.platform.parts, {
    origin: () => {
      seen.requests += 1;
      return new Promise((done) => jobs.add({ left: WORK_MILLIS, done }));
    },
  });
  const chance = new Chance(seed);
  let visits: Visited[] | undefined;
  const visiting = Array.from({ length: (visitsPerSecond * ENDS_AT) / 1_000 }, (_, index) =>
    site.visit(`/new/${index}`, { after: chance.between(0, ENDS_AT), isolate: index % 4 }),
  );
  void Promise.all(visiting).then((all) => {
    visits = all;
  });
  let metered: Promise<unknown> | undefined;
  for (let at = 0; visits === undefined || metered === undefined; at += TICK_MILLIS) {
    if (at === ENDS_AT - 1_000) metered = site.platform.beginLook("meter:enam", "/totals");
    await site.pass(TICK_MILLIS);
    const workers = at < LOST_AT ? 8 : workersLeft;
    const counted = at >= ENDS_AT - COUNTED_MILLIS && at < ENDS_AT ? 1 / COUNTED_MILLIS : 0;
    const speed = Math.min(1, workers / jobs.size) / (1 + contention * Math.max(0, jobs.size - workers));
    seen.atOnce += jobs.size * TICK_MILLIS * counted;
    for (const job of jobs) {
      job.left -= TICK_MILLIS * speed;
      if (job.left > 0) continue;
      jobs.delete(job);
      seen.responsesPerSecond += 1_000 * counted;
      job.done(new Response("tea", { headers: HEADERS }));
    }
  }
  return { ...seen, visits, metered: (await metered) as MeterTotals };
}

const HEADERS = { "cache-control": "max-age=3600", "content-type": "text/html", "content-length": "3" };
