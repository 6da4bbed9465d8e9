// The adaptive limit: how many of a shard's requests may wait for an origin's response headers at a time. An origin
// that keeps up has no adaptive limit. An origin is *behind* when its responses take much longer than its own time
// (own-time.ts). It then gets a few concurrent requests, plus as many as it has responded to in the last seconds. By
// Little's law, the origin's queue then stays that many seconds long, whatever the origin's size.
// While requests wait, experiments (experiment.ts) check the diagnosis. If the origin responds sooner to fewer
// requests, its queue is shortened further. If the responses take as long as before, that latency is the origin's own
// time, and the adaptive limit grows until no request waits. This file keeps no timer and reads no clock.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { Experiment } from "./experiment.ts";
import { FEW, OwnTime } from "./own-time.ts";
import { RecentResponses, type ResponseSample } from "./recent-responses.ts";

/**
 * A response is late if it takes `times` the origin's latency without a queue, and at least `millis` more than that. It
 * takes `responses` late ones to show an overload.
 */
const LATE = { times: 1.5, millis: 300, responses: 2 } as const;
/** No adaptive limit begins while even the late responses take less than this. */
const HARMLESS_MILLIS = 2_000;
/**
 * How long each request should spend at the origin under an adaptive limit: `times` the latency without a queue, but at
 * least `millis`. Until fewer requests have proved to help, the minimum is `unprovenMillis`.
 */
const STAY = { times: 2, millis: 300, unprovenMillis: 5_000 } as const;
/**
 * When the limit is computed, a response counts for at most this many times its duration, so fast files make no room
 * for slow pages.
 */
const GROWTH = 4;
/**
 * An origin that sends no response for this long counts as overloaded. An adaptive limit also outlasts the limiter's
 * queue by this time.
 */
export const SILENCE_MILLIS = 5_000;
/**
 * A silent origin counts as overloaded only if more requests than this are pending: a quiet site may just have slow
 * pages.
 */
const SLOW_PAGES = 5;
/** A script's or an app's call that has waited this long may be a long poll. */
const POLL_MILLIS = 10_000;
/**
 * Experiments begin when the clock reaches a multiple of this interval: `open` at first, `helps` after an experiment
 * that has helped, and `useless` after one that has not. Each interval divides the next.
 */
const EXPERIMENT_EVERY_MILLIS = { open: 10_000, helps: 30_000, useless: 300_000 } as const;
/**
 * How long requests must have queued before an experiment with fewer requests begins, and before all other shards are
 * assumed to take part.
 */
const QUEUED_MILLIS = { forExperiment: 3_000, forAll: 10_000 } as const;
/** An experiment allows a quarter as many concurrent requests as were pending before it, and at most this many. */
const EXPERIMENT_MAX = 4;

/**
 * A request that waits for its response headers. `release` exempts it from the adaptive limit if the request turns out
 * not to be waiting for one of the origin's workers.
 */
interface Sent {
  readonly at: EpochMillis;
  readonly mayBePoll: boolean;
  readonly release: () => void;
}

interface Running {
  readonly run: Experiment<Sent>;
  /** Whether all other shards with a queue are taking part in the experiment. */
  readonly isJoint: boolean;
}

/** Ends the measurement of a request. Only the first call counts. */
export type EndWait = (result: "responded" | "abandoned", now: EpochMillis) => void;

/** One shard's adaptive limit for one origin. */
export class AdaptiveLimit {
  readonly #responses = new RecentResponses();
  /** The requests that wait for their response headers, oldest first. */
  readonly #pending = new Set<Sent>();
  readonly #own = new OwnTime();
  #behindUntil = 0;
  #sentAt = 0;
  #lookedAt = 0;
  #queuedSince: EpochMillis | undefined;
  #experiment: Running | undefined;
  #verdict: keyof typeof EXPERIMENT_EVERY_MILLIS = "open";

  isBehind(now: EpochMillis): boolean {
    return now < this.#behindUntil;
  }

  /** Whether the origin may well have been working on a request for `waited` milliseconds. */
  explains(waited: number, now: EpochMillis): boolean {
    return this.isBehind(now) || waited < STAY.times * this.#responses.quickest;
  }

  get isInExperiment(): boolean {
    return this.#experiment !== undefined;
  }

  /**
   * Returns the maximum number of concurrent requests, or infinity. Call this method several times a second while
   * requests are `waiting` at the limiter.
   */
  update(now: EpochMillis, { waiting, running }: { readonly waiting: number; readonly running: number }): number {
    this.#queuedSince = waiting > 0 ? (this.#queuedSince ?? now) : undefined;
    // An adaptive limit lasts while the limiter has a queue, since otherwise the whole queue would be sent at once.
    if ((waiting > 0 && this.isBehind(now)) || this.#isSilent(now)) this.#behindUntil = now + SILENCE_MILLIS;
    if (this.#verdict === "helps" && !this.isBehind(now)) this.#verdict = "open";
    this.#advanceExperiment(now, running);
    // mutant: hanging-pages-count, with 0
    const probe = now - this.#sentAt >= SILENCE_MILLIS ? this.#pending.size + this.#probes(now) : 0;
    return Math.max(probe, this.#experiment?.run.max ?? this.#byResponses(now));
  }

  begin(request: Sent): EndWait {
    const among = this.#pending.add(request).size;
    // During an overload no response shows the latency without a queue: other shards may fill the origin's queue, even
    // if this one sends little.
    const shownAbove = this.isBehind(request.at)
      ? Number.POSITIVE_INFINITY
      : this.#own.shownAbove(among, this.#responses.slowest);
    this.#sentAt = request.at;
    this.#experiment?.run.sent(request, request.at);
    return (result, now) => {
      if (!this.#pending.has(request)) return;
      const took = Math.max(1, now - request.at);
      if (result === "abandoned") return this.#forget(request, 0);
      if (this.#isHeld(request, now, this.#responses.slowest)) return this.#release(request);
      this.#forget(request, took);
      this.#learn({ at: now, took }, shownAbove);
      this.#releaseOvertakenBy(request, now);
    };
  }

  #byResponses(now: EpochMillis): number {
    if (!this.isBehind(now)) return Number.POSITIVE_INFINITY;
    const min = this.#verdict === "helps" ? STAY.millis : STAY.unprovenMillis;
    const stay = Math.max(min, STAY.times * this.#own.millis);
    const more = this.#responses.loadAt(now, (took) => Math.min(GROWTH * took, stay));
    return FEW + Math.floor(more);
  }

  get #lateAbove(): number {
    return Math.max(LATE.times * this.#own.millis, this.#own.millis + LATE.millis);
  }

  #learn(sample: ResponseSample, shownAbove: number): void {
    const { at: now, took } = sample;
    const responses = this.#responses;
    responses.add(sample);
    this.#own.add(sample, { shownAbove, slowest: responses.slowest });
    // End the adaptive limit once responses are timely and nothing queues, unless an experiment has shown that the
    // limit helps.
    const isCalm = responses.slowest <= this.#lateAbove && this.#queuedSince === undefined;
    if (isCalm && this.#verdict !== "helps") this.#behindUntil = 0;
    if (took <= this.#lateAbove || responses.slowerThan(this.#lateAbove) < LATE.responses) return;
    if (took >= HARMLESS_MILLIS || this.isBehind(now)) this.#behindUntil = now + SILENCE_MILLIS;
    if (this.#verdict === "useless" && this.isBehind(now)) this.#verdict = "open";
  }

  /**
   * How many extra requests to send now and then, to learn whether only the pending ones hang. Usually one.
   * Unrecognized long polls may be many, and need more.
   */
  #probes(now: EpochMillis): number {
    const { latestAt, slowest } = this.#responses;
    const hasStopped = now - latestAt >= SILENCE_MILLIS && slowest < SILENCE_MILLIS;
    return hasStopped && [...this.#pending].every(({ mayBePoll }) => mayBePoll) ? FEW + 1 : 1;
  }

  #isSilent(now: EpochMillis): boolean {
    const since = now - Math.max(SILENCE_MILLIS, STAY.times * this.#own.millis);
    if (this.#responses.latestAt >= since) return false;
    return [...this.#pending].filter(({ at, mayBePoll }) => at < since && !mayBePoll).length > SLOW_PAGES;
  }

  /**
   * Releases the pending requests that a much later request has overtaken. They are not waiting for a worker of the
   * origin, and must not block the rest of the site.
   */
  #releaseOvertakenBy({ at }: Sent, now: EpochMillis): void {
    for (const request of this.#pending) {
      const margin = SILENCE_MILLIS + (this.#isHeld(request, now, 0) ? 0 : 2 * this.#responses.slowest);
      if (at - request.at > margin) this.#release(request);
    }
  }

  /**
   * Whether the origin is holding a call as a long poll: the call has waited too long for a queue in which other
   * requests took `slowest`. During an overload, this cannot be determined.
   */
  #isHeld({ at, mayBePoll }: Sent, now: EpochMillis, slowest: number): boolean {
    const isOverloaded = this.isBehind(now) && this.#queuedSince !== undefined;
    return mayBePoll && !isOverloaded && now - at > POLL_MILLIS + 2 * slowest;
  }

  #release(request: Sent): void {
    this.#forget(request, 0);
    request.release();
  }

  #forget(request: Sent, took: number): void {
    this.#pending.delete(request);
    this.#experiment?.run.ended(request, took);
  }

  #advanceExperiment(now: EpochMillis, running: number): void {
    const every = EXPERIMENT_EVERY_MILLIS[this.#verdict];
    const isRoundTime = Math.floor(now / every) > Math.floor(this.#lookedAt / every);
    this.#lookedAt = now;
    if (this.#queuedSince === undefined) this.#experiment = undefined;
    else if (this.#experiment?.run.isOver(now)) this.#endExperiment(this.#experiment, now);
    else if (isRoundTime) this.#experiment ??= this.#newExperiment(now - this.#queuedSince, running, now);
  }

  /**
   * Begins an experiment if one is due. An origin that shares its cores among requests delays the first requests of a
   * burst as much as the later ones. Only a lasting queue reveals that.
   */
  #newExperiment(queuedFor: number, running: number, now: EpochMillis): Running | undefined {
    const isJoint = queuedFor >= QUEUED_MILLIS.forAll;
    // A queue shows no overload if downloads hold most of the limiter's slots, or if the adaptive limit is still
    // growing.
    const { size } = this.#pending;
    const isBusy = size > Math.max(EXPERIMENT_MAX, running / 2) && this.#byResponses(now) > size + FEW;
    const isLate = this.isBehind(now) && (this.#verdict === "helps" || this.#responses.slowest > this.#lateAbove);
    const isDue = isLate ? queuedFor >= QUEUED_MILLIS.forExperiment : isJoint && isBusy;
    if (!isDue) return undefined;
    const max = Math.max(FEW, Math.min(EXPERIMENT_MAX, size >> 2));
    return { run: new Experiment(this.#pending, { max, before: this.#responses.slowest }), isJoint };
  }

  #endExperiment({ run: { slowest, before }, isJoint }: Running, now: EpochMillis): void {
    this.#experiment = undefined;
    if (slowest > 0 && LATE.times * slowest < before) {
      this.#verdict = "helps";
      this.#own.millis = Math.min(this.#own.millis, slowest);
      this.#behindUntil = now + SILENCE_MILLIS;
    } else if (this.#verdict === "helps") this.#verdict = "open";
    else if (isJoint) {
      this.#verdict = "useless";
      this.#own.millis = Math.max(this.#own.millis, slowest);
    }
  }
}
