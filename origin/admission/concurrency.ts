// How many requests an origin gets at a time. A slow origin need not be overloaded: it is only if it does better with
// fewer requests. So the limit stays at `maxConcurrent` until, for several rounds of answers, requests that are sent
// among many fare worse than those sent among few, or until the queue never empties. Then a reduction lowers the limit to
// its minimum. If that does not help, the limit is lifted. If it does, the limit follows the origin's latency, as in
// the gradient limiters of Envoy and of Netflix's concurrency-limits. It reads no clock and does not know the gate.
// **Decided: among the requests that were sent among few, the slow ones count.** Quick files then set no standard for
// slow pages, in whatever order or mix they come, and no table of paths is needed.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { ORIGIN_LIMITS } from "../limits.ts";

/**
 * The fewest and the most answers of a round, after which the limit may move. With fewer, one slow page would look like
 * a slow origin.
 */
const LATENCY_ROUND = 8;
const LATENCY_ROUND_MOST = 1_024;
/** Answers to requests that were sent among few others, with which a round is compared: enough for a mean. */
const CALM_ANSWERS = 32;
/** An origin may be overloaded if most answers take this many times as long as those. */
const OVERLOAD_SLOWDOWN = 3;
/** Latencies differ if one is this many times the other. */
const LATENCY_TOLERANCE = 2;
/** Shorter latencies count as this one: networks and the shard's own work vary as much. */
const LEAST_LATENCY_MILLIS = 25;
/** How much failures and refusals increase the cost of a round: a tenth of them doubles it. */
const FAILURE_COST = 10;
/** Rounds of slower answers before a reduction: a burst is over by then. */
const SLOW_ROUNDS = 3;
/** A reduction also begins when requests have queued for this long, and this share of the slots waits for headers. */
const BUSY_MILLIS = 10_000;
const BUSY_SHARE = 1 / 3;
/** How long a reduction lasts, in latencies of the origin: until the other shards' reductions have taken effect too. */
const REDUCTION_LATENCIES = 2;
/** The limit during a reduction, and the smallest one; a quarter of `maxConcurrent` if that is less. */
const LEAST_CONCURRENT = 4;
/** The most that one round multiplies a lowered limit by. */
const LIMIT_GROWTH = 1.5;
/** A latency that lasts this long becomes the usual one, and a reduction that did not help is not repeated sooner. */
const USUAL_LATENCY_MILLIS = 300_000;
/** A lowered limit is lifted after this time without requests. */
const OVERLOAD_OVER_MILLIS = 3_000;
/** A request without an answer for this long does not count against a lowered limit: it may be a long poll. */
const HELD_REQUEST_MILLIS = 5_000;

/** Ends the measurement of an attempt, when its header arrives or it is given up. Call it once. */
export type EndAttempt = (result: "answered" | "failed" | "abandoned", now: EpochMillis) => void;

interface TimedAttempt {
  readonly took: number;
  readonly hasFailed: boolean;
}

/** How an origin did with some requests, in milliseconds. `cost` is the mean latency, increased for failures. */
interface Performance {
  readonly latency: number;
  readonly cost: number;
}

/** A limit below the maximum. */
interface Restriction {
  readonly beganAt: EpochMillis;
  /** How the origin did without it. */
  readonly before: Performance;
  limit: number;
  /** The cost with few requests; undefined until the reduction has shown that they help. */
  usual: number | undefined;
}

const timeOf = (samples: readonly TimedAttempt[]): number => samples.reduce((sum, { took }) => sum + took, 0);

function costOf(latency: number, samples: readonly TimedAttempt[]): number {
  const failed = samples.filter(({ hasFailed }) => hasFailed).length / samples.length;
  return Math.max(LEAST_LATENCY_MILLIS, latency) * (1 + FAILURE_COST * failed);
}

const isAsSlowAsPolls = (latency: number): boolean => latency * LATENCY_TOLERANCE >= HELD_REQUEST_MILLIS;

/** Whether most answers of a round fared much worse than the slow ones among `calm`. */
function isWorse(round: readonly TimedAttempt[], calm: readonly TimedAttempt[]): boolean {
  if (calm.length === 0) return false;
  const median = round.map(({ took }) => took).sort((a, b) => a - b)[(round.length - 1) >> 1] ?? 0;
  // In this mean each answer has the weight of its own time.
  const slow = calm.reduce((sum, { took }) => sum + took * took, 0) / Math.max(1, timeOf(calm));
  return costOf(median, round) > OVERLOAD_SLOWDOWN * costOf(slow, calm);
}

/** The concurrency limit of one origin. */
export class ConcurrencyLimit {
  readonly #most: number;
  readonly #least: number;
  /** Attempts without an answer, oldest first. */
  readonly #pending = new Set<{ readonly sentAt: EpochMillis }>();
  /** The latest answers to requests that were sent among few others. */
  readonly #calm: TimedAttempt[] = [];
  #round: TimedAttempt[] = [];
  #roundBeganAt = 0;
  #answeredAt = 0;
  /** Consecutive rounds that looked like an overload. */
  #suspectRounds = 0;
  /** The latest round if it kept many slots busy, and when the queue was last empty. */
  #busyRound: Performance | undefined;
  #roomAt = 0;
  #restriction: Restriction | undefined;
  /** A cost that a reduction did not lower, and until when it causes no further reduction. */
  #accepted = { cost: 0, until: 0 };

  /** `most` is at least 1, and the limit of a healthy origin. */
  constructor(most: number) {
    this.#most = most;
    this.#least = Math.max(1, Math.min(LEAST_CONCURRENT, Math.floor(most / 4)));
  }

  /**
   * The most requests at a time, from 1 to the maximum. Requests that the origin holds, such as long polls, come on
   * top of a lowered limit: a few of them would otherwise block the site.
   */
  at(now: EpochMillis): number {
    if (this.#restriction === undefined || this.#isIdle(now)) return this.#most;
    const { usual, before } = this.#restriction;
    // Long polls need more than their own slots, because their page and their client have only a share. But an origin
    // whose answers keep coming, and are all this late, has a backlog: if each let in more than one, no limit would bind.
    const arePolls = now - this.#answeredAt >= HELD_REQUEST_MILLIS || !isAsSlowAsPolls(usual ?? before.latency);
    let limit = Math.floor(this.#restriction.limit);
    for (const { sentAt } of this.#pending) {
      if (now - sentAt < HELD_REQUEST_MILLIS) break;
      limit += arePolls ? 1 / ORIGIN_LIMITS.largestShare : 1;
    }
    return Math.min(this.#most, Math.ceil(limit));
  }

  /** Records that an attempt is sent, while `waiting` others are queued. */
  begin(sentAt: EpochMillis, waiting: number): EndAttempt {
    if (this.#isIdle(sentAt)) {
      this.#restriction = undefined;
      this.#suspectRounds = 0;
      this.#busyRound = undefined;
      this.#beginRound(sentAt);
    }
    const attempt = { sentAt };
    const isCalm = this.#pending.add(attempt).size <= this.#least;
    // An origin that shares its time among all requests delays the first ones of a burst like the others. Its overload
    // shows only in a lasting queue. This goes by the clock, so that the shards' reductions overlap.
    if (waiting === 0) this.#roomAt = sentAt;
    const busy = sentAt - this.#roomAt < BUSY_MILLIS ? undefined : (this.#busyRound ?? this.#stall(sentAt, waiting));
    if (busy !== undefined) this.#beginReduction(busy, sentAt);
    return (result, now) => {
      this.#pending.delete(attempt);
      this.#answeredAt = now;
      // Requests from before a restriction say nothing about its effect.
      if (this.#restriction !== undefined && sentAt < this.#restriction.beganAt) return;
      const sample = { took: Math.max(0, now - sentAt), hasFailed: result === "failed" };
      // An abandoned request would have taken longer, so it must not make the origin look quick.
      if (isCalm && result !== "abandoned" && this.#calm.push(sample) > CALM_ANSWERS) this.#calm.shift();
      if (this.#round.push(sample) % LATENCY_ROUND === 0) this.#tryToEndRound(now);
    };
  }

  #isIdle(now: EpochMillis): boolean {
    return this.#pending.size === 0 && Math.abs(now - this.#answeredAt) >= OVERLOAD_OVER_MILLIS;
  }

  /** How an origin does that answers too seldom to end a round, while a long queue waits; undefined for any other. */
  #stall(now: EpochMillis, waiting: number): Performance | undefined {
    if (this.#restriction !== undefined || waiting < this.#most) return undefined;
    const ages = [...this.#pending].map(({ sentAt }) => ({ took: now - sentAt, hasFailed: false }));
    const latency = timeOf(ages) / ages.length;
    const isBusy = ages.length >= this.#most * BUSY_SHARE && latency >= HELD_REQUEST_MILLIS;
    return isBusy && latency > this.#acceptedCost(now) * LATENCY_TOLERANCE ? { latency, cost: latency } : undefined;
  }

  #acceptedCost(now: EpochMillis): number {
    return now < this.#accepted.until ? this.#accepted.cost : LEAST_LATENCY_MILLIS;
  }

  #beginRound(now: EpochMillis): void {
    this.#round = [];
    this.#roundBeganAt = now;
  }

  /** A round lasts as long as a request at least, so the answers to one burst do not make several. */
  #tryToEndRound(now: EpochMillis): void {
    const elapsed = Math.max(1, now - this.#roundBeganAt);
    const isFull = this.#round.length >= LATENCY_ROUND_MOST;
    if (!isFull && elapsed < ORIGIN_LIMITS.latencyRoundMillis) return;
    const round = this.#round;
    const latency = timeOf(round) / round.length;
    if (!isFull && elapsed < latency * 0.9) return;
    const latest = { latency, cost: costOf(latency, round) };
    // A few answers may be quick by chance, and must not become the standard for all later ones.
    const standard = this.#restriction?.usual ?? this.#restriction?.before.cost ?? 0;
    if (latest.cost * LATENCY_TOLERANCE <= standard && round.length < CALM_ANSWERS) return;
    this.#beginRound(now);
    if (this.#restriction === undefined) this.#watch(round, latest, elapsed, now);
    else this.#adjust(this.#restriction, latest, elapsed, now);
  }

  /** Looks for signs of an overload in a round. */
  #watch(round: readonly TimedAttempt[], latest: Performance, elapsed: number, now: EpochMillis): void {
    // Little's law gives the mean number of these requests at the origin.
    const load = timeOf(round) / elapsed;
    const mayImprove = load > this.#least && latest.cost > this.#acceptedCost(now) * LATENCY_TOLERANCE;
    this.#busyRound = mayImprove && load >= this.#most * BUSY_SHARE ? latest : undefined;
    this.#suspectRounds = mayImprove && isWorse(round, this.#calm) ? this.#suspectRounds + 1 : 0;
    if (this.#suspectRounds >= SLOW_ROUNDS) this.#beginReduction(latest, now);
  }

  #beginReduction(before: Performance, now: EpochMillis): void {
    this.#suspectRounds = 0;
    this.#busyRound = undefined;
    this.#beginRound(now);
    this.#restriction = { beganAt: now, before, limit: this.#least, usual: undefined };
  }

  #adjust(restriction: Restriction, { latency, cost }: Performance, elapsed: number, now: EpochMillis): void {
    const { latencyRoundMillis } = ORIGIN_LIMITS;
    const { before, beganAt, limit } = restriction;
    // Until the origin has worked off its backlog, a round says nothing about few requests.
    const hasBacklog = isAsSlowAsPolls(latency) && this.#pending.size > LATENCY_TOLERANCE * limit;
    if (restriction.usual === undefined && hasBacklog) return;
    if (cost * LATENCY_TOLERANCE <= before.cost) restriction.usual ??= cost;
    const { usual } = restriction;
    const isReductionOver = now - beganAt >= REDUCTION_LATENCIES * Math.max(before.latency, latencyRoundMillis);
    const isUseless = usual === undefined || (limit === this.#least && cost >= before.cost);
    if (isReductionOver && isUseless) {
      // A restriction that did help at first may be tried again at once: the origin may have become worse.
      if (usual === undefined) this.#accepted = { cost: before.cost, until: now + USUAL_LATENCY_MILLIS };
      this.#restriction = undefined;
    }
    if (usual === undefined) return;
    const gradient = Math.min(LIMIT_GROWTH, Math.sqrt((LATENCY_TOLERANCE * usual) / cost));
    restriction.limit = Math.max(this.#least, limit * gradient);
    // The usual cost rises slowly, so that an overload does not become usual. It falls only by more than chance would.
    const share = cost * LATENCY_TOLERANCE < usual ? 1 : Math.min(1, elapsed / USUAL_LATENCY_MILLIS);
    restriction.usual = usual * (cost / usual) ** share;
    if (restriction.limit >= this.#most) this.#restriction = undefined;
  }
}
