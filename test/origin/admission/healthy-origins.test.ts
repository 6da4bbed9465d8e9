// The adaptive limit's property: an origin whose latency does not depend on its concurrency is not held back. Each
// request's latency is drawn before it is sent, so without a limiter nobody would wait.

import { expect, test } from "vitest";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { Admission } from "../../../origin/admission/admission.ts";
import { Chance } from "../../sim/chance.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

const SETTINGS = originSchema.parse({ url: "http://shop.example" });
const [CHANGE_AT, END_AT] = [40_000, 100_000];
/** Below a client's or a page's share of `maxConcurrent`, which is a limit that the owner sets. */
const MAX_AT_ONCE = 64;
const HELD_MILLIS = 2_000;

/** A latency by its typical value and a number between 0 and 1. */
const SHAPES = {
  constant: (typical) => typical,
  uniform: (typical, number) => typical * (0.4 + 1.2 * number),
  exponential: (typical, number) => -typical * Math.log(1 - number),
  "quick or slow": (typical, number) => (number < 0.5 ? 100 : typical * (0.5 + number)),
};

/** The share of the highest rate at which requests arrive at a time. */
const TRAFFIC = {
  steady: () => 1,
  doubling: (at) => (at < CHANGE_AT ? 0.5 : 1),
  rush: (at) => (at < CHANGE_AT ? 0.1 : 1),
  waves: (at) => (at % 20_000 < 3_000 ? 1 : 0.1),
  "from nothing": (at) => (at < CHANGE_AT ? 0 : 1),
};

/** One shard's requests to an origin of up to 20 seconds, which may become slower or quicker in one step. */
function requestsOf(seed: number, wants: string) {
  const chance = new Chance(seed);
  const [shape, traffic] = [chance.pick(Object.values(SHAPES)), chance.pick(Object.values(TRAFFIC))];
  const slow = 1_000 * 20 ** chance.number();
  const [before, after] = chance.pick([
    [slow, slow],
    [slow / 20, slow],
    [slow, slow / 20],
  ]);
  const gapMillis = Math.max(100, slow / chance.between(10, 40));
  const requests = [];
  for (let at = 0; at < END_AT; at += SHAPES.exponential(gapMillis, chance.number())) {
    const takes = Math.min(29_000, shape(at < CHANGE_AT ? before : after, chance.number()));
    const atOnce = requests.filter((earlier) => earlier.at + earlier.takes > at).length;
    if (chance.is(traffic(at)) && atOnce < MAX_AT_ONCE) requests.push({ at, takes, wants });
  }
  return requests;
}

/** How many of these requests wait at the limiter for over two seconds, or are refused. */
async function heldOf(requests): Promise<number> {
  const time = new VirtualTime();
  const clock = { now: () => 1e12 + time.now, after: (delay, act) => time.at(delay, act), count: () => undefined };
  const admission = new Admission(SETTINGS, clock);
  let prompt = 0;
  async function send({ at, takes, wants }) {
    const turn = await admission.enter({ path: `/reports/${at}`, clientHost: "shop.example", wants });
    if (turn.kind !== "admitted") return;
    if (time.now - at <= HELD_MILLIS) prompt += 1;
    turn.sent();
    await new Promise((done) => time.at(takes, done));
    turn.responded();
    turn.leave();
  }
  for (const request of requests) time.at(request.at, () => send(request));
  await time.run(END_AT + 300_000);
  return requests.length - prompt;
}

test("visitors' misses wait at no more than one of a hundred healthy origins", async () => {
  const holding = [];
  for (let seed = 1; seed <= 200; seed += 1) {
    const wants = seed % 2 === 0 ? "page" : "data";
    if ((await heldOf(requestsOf(seed, wants))) > 0) holding.push(seed);
  }
  expect(holding.length, `the seeds ${holding} hold visitors back`).toBeLessThanOrEqual(2);
});

test.each(["page", "crawl"])("pages of 3 to 8 seconds hold no %s back when their traffic doubles", async (wants) => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const chance = new Chance(seed);
    const requests = [];
    for (let at = 0; at < END_AT; at += at < 10_000 ? 500 : 250) {
      requests.push({ at, takes: chance.between(3_000, 8_000), wants });
    }
    expect(await heldOf(requests), `seed ${seed}`).toBe(0);
  }
});
