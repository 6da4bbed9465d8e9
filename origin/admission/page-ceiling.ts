// How many pages an origin renders at a time: a starting number, and as many more as it has answered in the last
// seconds. By Little's law its own queue then stays a few seconds long, whatever its size. The other pages wait at the
// gate, where the most wanted come first. An origin that keeps up raises its ceiling with every answer.
// The ceiling holds from the first request, while concurrency.ts needs many answers, but can go lower. It reads no clock.
// **Decided: the slower answers set the standard.** One quick page would otherwise throttle a healthy origin.

import type { EpochMillis } from "../../config/runtime/units.ts";

/** The starting number of all shards together: three seconds of work for five workers. */
const STARTING_PAGES = 24;
/** An owner who raises `maxConcurrent` has a large origin, which starts with this part of it. */
const STARTING_SHARE = 1 / 4;
/** The least for one of many shards, because pages do not spread evenly. */
const LEAST_PAGES = 3;
/** How long an answer raises the ceiling, unless pages take longer even among few others. */
const ANSWER_COUNTS_MILLIS = 2_500;
/** Each such time without an answer admits one more page, which shows whether only the others hang. */
const SILENCE_MILLIS = 5_000;
/** A page among so few has not queued at the origin. It is also where concurrency.ts begins a reduction. */
const FEW_PAGES = 4;
/** The answers from which a latency is taken. */
const LATENCY_SAMPLES = 12;
/** An origin keeps up until its pages take this many times as long as when they come alone. */
const BUSY_SLOWDOWN = 1.5;
/** How long its longest queue is remembered. Sparing an origin empties its queue, but makes it no larger. */
const BACKLOG_MILLIS = 20_000;
/** Requests that may be for anything count as pages once HTML leads their answers by this many, of at most twice that. */
const HTML_LEAD = 2;

/** The latest latencies of some pages, in milliseconds. */
class Latencies {
  readonly #samples: number[] = [];
  /** Their upper quartile; 0 without any. */
  slow = 0;

  add(took: number): void {
    if (this.#samples.push(took) > LATENCY_SAMPLES) this.#samples.shift();
    this.slow = this.#samples.toSorted((a, b) => b - a)[this.#samples.length >> 2] ?? 0;
  }
}

/** Ends the measurement of a page, when the origin is no longer busy with it. Call it once. */
export type EndPage = (result: "answered" | "unanswered", now: EpochMillis) => void;

/** One shard's part of an origin's ceiling. */
export class PageCeiling {
  /** The ceiling before any answer. */
  readonly start: number;
  readonly #most: number;
  /** Pages at the origin, oldest first. */
  readonly #pending = new Set<{ readonly sentAt: EpochMillis }>();
  /** When the latest answers came, oldest first. */
  readonly #answeredAt: EpochMillis[] = [];
  /** Of pages that were sent alone, of those among few others, and of all. */
  readonly #idle = new Latencies();
  readonly #calm = new Latencies();
  readonly #recent = new Latencies();
  #backlog = { millis: 0, until: 0 };
  #htmlLead = 0;

  /** `most`: the origin's `maxConcurrent`. `shards`: how many ask it. */
  constructor(most: number, shards: number) {
    this.#most = most;
    // mutant: start-of-four-shards, with 6
    const share = Math.ceil(Math.max(STARTING_PAGES, most * STARTING_SHARE) / shards);
    this.start = Math.max(LEAST_PAGES, share);
  }

  /** How long pages have lately waited in the origin's own queue, in milliseconds: 0 if it keeps up, undefined if unknown. */
  backlogAt(now: EpochMillis): number | undefined {
    if (this.#idle.slow === 0) return undefined;
    return now < this.#backlog.until ? this.#backlog.millis : 0;
  }

  /** Whether clients that do not say what they want get pages, as crawlers do. Those of an API or of long polls do not. */
  get isCrawled(): boolean {
    return this.#htmlLead >= HTML_LEAD;
  }

  /** Records what such a client has got. */
  noteAnswer(type: "html" | "other"): void {
    this.#htmlLead = Math.max(0, Math.min(2 * HTML_LEAD, this.#htmlLead + (type === "html" ? 1 : -1)));
  }

  /** The most pages at a time. */
  at(now: EpochMillis): number {
    // mutant: slow-pages-throttled, with ANSWER_COUNTS_MILLIS
    const countsFor = Math.max(ANSWER_COUNTS_MILLIS, this.#calm.slow);
    // A queue returns each shard's answers in bursts, so their rate is taken over its whole length.
    const span = Math.max(countsFor, this.#recent.slow);
    const answers = this.#answeredAt.length - 1 - this.#answeredAt.findLastIndex((at) => now - at > span);
    // mutant: hanging-pages-count, with 0
    const hanging = this.#roomBesideHanging(now);
    return this.start + Math.floor((answers * countsFor) / span) + hanging;
  }

  /** Records that a request is sent which may be for a page. `among`: how many of those hold a slot, itself included. */
  begin(
    sentAt: EpochMillis,
    { among, isUnderCeiling }: { readonly among: number; readonly isUnderCeiling: boolean },
  ): EndPage {
    const page = { sentAt };
    if (isUnderCeiling) this.#pending.add(page);
    return (result, now) => {
      this.#pending.delete(page);
      if (result === "unanswered") return;
      if (this.#answeredAt.push(now) > this.#most) this.#answeredAt.shift();
      this.#recent.add(now - sentAt);
      if (among === 1) this.#idle.add(now - sentAt);
      if (among <= Math.min(FEW_PAGES, this.start - 1)) this.#calm.add(now - sentAt);
      const [recent, idle] = [this.#recent.slow, this.#idle.slow];
      const isLongest = recent - idle >= (this.backlogAt(now) ?? Number.POSITIVE_INFINITY);
      if (isLongest && recent > BUSY_SLOWDOWN * idle)
        this.#backlog = { millis: recent - idle, until: now + BACKLOG_MILLIS };
    };
  }

  /** Pages that much later ones have overtaken are not waiting for a worker, and must not block the rest of the site. */
  #roomBesideHanging(now: EpochMillis): number {
    const answeredAt = this.#answeredAt.at(-1) ?? 0;
    const overtakenBefore = answeredAt - 2 * this.#recent.slow - ANSWER_COUNTS_MILLIS;
    let overtaken = 0;
    for (const { sentAt } of this.#pending) {
      if (sentAt < overtakenBefore) overtaken += 1;
      else return overtaken + Math.max(0, Math.floor((now - Math.max(sentAt, answeredAt)) / SILENCE_MILLIS));
    }
    return overtaken;
  }
}
