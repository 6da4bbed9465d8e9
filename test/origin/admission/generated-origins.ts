// Random origins behind the limiters of four shards, on virtual time. Every request is a miss. After a calm minute the
// traffic rises, or moves to the slowest endpoint, or a service behind the origin slows down. A healthy origin has a
// worker for every request, so any wait at the limiter is Meridian's own harm. A small one gets more than it can serve,
// and must still serve checkouts, which do not pass the limiter. There are no scouts or connections:
// test/cost/bad-day.node.ts has those.

import { originSchema } from "../../../config/schema/origin-schema.ts";
import { Admission } from "../../../origin/admission/admission.ts";
import { Chance } from "../../sim/chance.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

const [CHANGE_AT, END_AT] = [60_000, 150_000];
const [LEAVES_MILLIS, BUYER_LEAVES_MILLIS, CHECKOUT_MILLIS] = [30_000, 15_000, 300];
const SETTINGS = originSchema.parse({ url: "http://shop.example" });
/** An ordinary site has two names, and one request in so many is for the second. */
const APEX_EVERY = 20;
const KINDS = ["page", "data", "data", "crawl", "file"];

const sum = (all, of) => all.reduce((total, one) => total + of(one), 0);

/**
 * `server`: `healthy`, a `pool` of workers with a queue, or `cores` that all requests share. `beside`: requests that take
 * no worker. An endpoint's `rate` and `millis` are those after the change, and `calm` has those before.
 */
export function generate(seed, server, beside?: "polls" | "files") {
  const chance = new Chance(seed);
  const spread = (min, max) => min * (max / min) ** chance.number();
  const isHealthy = server === "healthy";
  const main = chance.pick(KINDS);
  const drawn = Array.from({ length: chance.between(1, 4) }, () => {
    const wants = chance.is(0.6) ? main : chance.pick(KINDS);
    const bodyMillis = isHealthy && chance.is(0.25) ? spread(2_000, 20_000) : 0;
    const millis = isHealthy ? spread(30, bodyMillis ? 300 : 6_000) : spread(300, 1_200);
    return { wants, bodyMillis, millis, weight: spread(1, 10) };
  }).sort((a, b) => b.millis - a.millis);
  const change = chance.pick(isHealthy ? ["rise", "shift", "slowdown"] : ["rise", "shift"]);
  const added = change === "slowdown" ? spread(500, 4_000) : 0;
  const weightOf = (one) => one.weight * (change === "shift" && one === drawn[0] ? 30 : 1);
  const stay = sum(drawn, (one) => weightOf(one) * (one.millis + added + one.bodyMillis)) / sum(drawn, weightOf);
  const workers = isHealthy ? Number.POSITIVE_INFINITY : Math.round(spread(4, 10));
  // A healthy origin has at most 150 of these requests at once, well below the default limit of 384.
  const rate = isHealthy ? Math.min(spread(5, 60), 150_000 / stay) : (1_000 * workers * spread(2, 4)) / stay;
  const calmRate = added ? rate : rate / spread(8, 40);
  const endpoints = drawn.map((one) => ({
    ...one,
    millis: one.millis + added,
    rate: (rate * weightOf(one)) / sum(drawn, weightOf),
    calm: { millis: one.millis, rate: (calmRate * one.weight) / sum(drawn, ({ weight }) => weight) },
  }));
  const others = {
    polls: { wants: "data", millis: spread(15_000, 25_000), rate: spread(0.5, 4) },
    files: { wants: "file", millis: spread(5, 40), rate: spread(3, 20) },
  };
  if (beside) endpoints.push({ ...others[beside], takesNoWorker: true });
  return { seed, server, workers, change, endpoints };
}

/** The same origin with its requests spread over 200 hosts, of which a few get most. */
export function withManyHosts(origin) {
  return { ...origin, endpoints: origin.endpoints.map((one) => ({ ...one, hosts: 200 })) };
}

/**
 * An origin at which one to three hosts become very slow, if it is `healthy`, or else overload it. Its first endpoint
 * stands for the other hosts, whose traffic stays as it was.
 */
export function generateNeighbours(seed, server) {
  const chance = new Chance(seed);
  const spread = (min, max) => min * (max / min) ** chance.number();
  const [workers, count] = [Math.round(spread(4, 10)), chance.between(1, 3)];
  const noisy = Array.from({ length: count }, (_, index) => {
    const millis = server === "healthy" ? spread(8_000, 25_000) : spread(300, 1_200);
    const rate = (server === "healthy" ? spread(4, 40) : (1_000 * workers * spread(2, 4)) / millis) / count;
    return { site: `noisy-${index}`, millis, rate, calm: { millis: 300, rate: 0.5 } };
  });
  const others = {
    hosts: chance.pick([1, 10, 200]),
    millis: spread(30, 300),
    rate: spread(0.5, server === "healthy" ? 10 : 2),
  };
  const wants = chance.pick(["page", "data"]);
  return { seed, server, workers, endpoints: [others, ...noisy].map((one) => ({ ...one, wants, folder: "posts" })) };
}

/** Whether the other hosts are left alone, and the origin is still protected. */
export async function sparesNeighbours(origin) {
  const { waits, lateCheckouts } = await play(origin);
  return heldBack(waits.filter(({ endpoint }) => endpoint === origin.endpoints[0])) <= 5 && lateCheckouts <= 10;
}

/** Returns a function that resolves when the server has done so many milliseconds of work. */
function serverOf(time, { server, workers }) {
  let jobs = [];
  let [workedAt, cancel] = [0, undefined];
  const running = () => (server === "cores" ? jobs : jobs.slice(0, workers));
  const speed = () => Math.min(1, workers / running().length);
  function advance(...added) {
    const worked = (time.now - workedAt) * speed();
    for (const job of running()) job.left -= worked;
    for (const job of jobs) if (job.left <= 0) job.done();
    jobs = [...jobs.filter(({ left }) => left > 0), ...added];
    workedAt = time.now;
    cancel?.();
    if (jobs.length > 0) cancel = time.at(Math.min(...running().map(({ left }) => left)) / speed(), advance);
  }
  return (left) => new Promise((done) => (server === "healthy" ? time.at(left, done) : advance({ left, done })));
}

/** Plays an origin. Gives each request's wait at the limiter since the change, and the percentage of late checkouts. */
export async function play(origin) {
  const [time, chance] = [new VirtualTime(), new Chance(origin.seed + 1)];
  const sleep = (millis) => new Promise((done) => time.at(millis, done));
  const start = 1e12 + chance.between(0, 600_000);
  const clock = { now: () => start + time.now, after: (delay, act) => time.at(delay, act), count: () => undefined };
  const limiters = Array.from({ length: 4 }, () => new Admission(SETTINGS, clock));
  const work = serverOf(time, origin);
  const [waits, checkouts] = [[], []];
  let requestCount = 0;

  async function send(endpoint, path, limiter, factor) {
    const { wants, millis, bodyMillis, takesNoWorker, site, hosts } = endpoint;
    const ownName = ++requestCount % APEX_EVERY === 0 ? "apex" : "www";
    const clientHost = `${hosts ? `site-${Math.floor(hosts ** chance.number())}` : (site ?? ownName)}.example`;
    const [at, gone] = [time.now, new AbortController()];
    const stay = time.at(LEAVES_MILLIS, () => gone.abort("left"));
    const turn = await limiter.enter({ path, clientHost, wants, signal: gone.signal });
    stay();
    const waited = turn.kind === "admitted" ? time.now - at : LEAVES_MILLIS;
    if (at >= CHANGE_AT) waits.push({ endpoint, at: at - CHANGE_AT, waited });
    if (turn.kind !== "admitted") return;
    turn.sent();
    await (takesNoWorker ? sleep : work)(millis * factor);
    turn.responded();
    if (bodyMillis) await sleep(bodyMillis * factor);
    turn.leave();
  }

  function arrive(endpoint, folder, from, to) {
    const gap = () => (-1_000 * Math.log(1 - chance.number())) / endpoint.rate;
    for (let at = from + gap(); at < to; at += gap()) {
      const [limiter, factor] = [chance.pick(limiters), 1 + (endpoint.spread ?? 0.4) * (2 * chance.number() - 1)];
      time.at(at, () => send(endpoint, `/${endpoint.folder ?? folder}/${at}`, limiter, factor));
    }
  }

  for (const [folder, endpoint] of origin.endpoints.entries()) {
    arrive({ ...endpoint, ...endpoint.calm }, folder, 0, CHANGE_AT);
    arrive(endpoint, folder, CHANGE_AT, END_AT);
  }
  for (let at = CHANGE_AT; at < END_AT; at += 2_000)
    time.at(at, () => work(CHECKOUT_MILLIS).then(() => checkouts.push(time.now - at)));
  await time.run(END_AT + 600_000);
  return { waits, lateCheckouts: percent(checkouts, (took) => took > BUYER_LEAVES_MILLIS) };
}

const percent = (all, test) => (100 * all.filter(test).length) / all.length;

/** The percentage of requests that waited at the limiter for over a second. */
export const heldBack = (waits) => percent(waits, ({ waited }) => waited > 1_000);

/** Whether a healthy origin is left alone, or a small one is protected. */
export async function isServedWell(origin) {
  const { waits, lateCheckouts } = await play(origin);
  return origin.server === "healthy" ? heldBack(waits) <= 5 : lateCheckouts <= 10;
}

/** For how many milliseconds requests are held back after a healthy origin has become ten seconds slower. */
export async function recoveryOf(seed, wants) {
  const endpoints = [{ wants, millis: 10_300, spread: 0.02, rate: 15, calm: { millis: 300, spread: 0.4 } }];
  const { waits } = await play({ seed, server: "healthy", endpoints });
  return Math.max(0, ...waits.filter(({ waited }) => waited > 1_000).map(({ at, waited }) => at + waited));
}
