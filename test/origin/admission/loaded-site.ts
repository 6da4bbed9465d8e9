// An origin whose speed may depend on its load, and the four shards of a shield in front of it, in virtual time. Each
// shard has a client of its own, and sees only its own requests.

import { originSchema } from "../../../config/schema/origin-schema.ts";
import { OriginClient } from "../../../origin/origin.ts";
import { type FakeBody, originResponse, type Received, World } from "../world.ts";

/** The speed of a request, from 0 to 1, by its place among `all` at the origin. */
export type Capacity = (place: number, all: number) => number;

export const UNLIMITED: Capacity = () => 1;
/** Workers that take requests in order. */
export const pool =
  (workers: number): Capacity =>
  (place) =>
    place < workers ? 1 : 0;
/** Workers that share their time among all requests, and lose some of it with each further one. */
export const thrashing =
  (workers: number): Capacity =>
  (_, all) =>
    Math.min(1, workers / all) / (1 + 0.005 * Math.max(0, all - workers));

const TICK_MILLIS = 10;

/** What happened in a span of time. `atATime` is the mean at the origin, `slowest` the longest wait of a client. */
const newSpan = () => ({
  answered: 0,
  failed: 0,
  slowest: 0,
  atATime: 0,
  maxWaiting: 0,
  minLimit: Number.POSITIVE_INFINITY,
});

export class LoadedSite {
  capacity: Capacity;
  readonly #world = new World();
  readonly #shards: OriginClient<FakeBody>[];
  #jobs: { readonly received: Received; left: number }[] = [];
  #span = newSpan();
  #seed: number;

  constructor(capacity: Capacity, settings: Record<string, unknown> = {}, seed = 7) {
    this.capacity = capacity;
    this.#seed = seed;
    const origin = originSchema.parse({ url: "http://shop.example", ...settings });
    this.#shards = Array.from({ length: 4 }, () => new OriginClient("shop", origin, this.#world.ports));
  }

  /** The same numbers between 0 and 1 in each run. */
  random(): number {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  }

  /** Requests pages that need `work` milliseconds each, all on one path and from one client. */
  send(count: number, work: number): void {
    for (let sent = 0; sent < count; sent += 1) {
      const requestedAt = this.#world.now;
      const request = {
        method: "GET",
        path: `/page?${work}`,
        headers: [],
        client: "192.0.2.1",
        wants: "data" as const,
      };
      void this.#shards[Math.floor(this.random() * 4)]?.request(request).then((outcome) => {
        this.#span[outcome.kind === "response" && outcome.status === 200 ? "answered" : "failed"] += 1;
        this.#span.slowest = Math.max(this.#span.slowest, this.#world.now - requestedAt);
      });
    }
  }

  /** Lets `seconds` pass, in which `perSecond` further requests arrive. */
  async run(seconds: number, perSecond = 0, work = (): number => 0): Promise<ReturnType<typeof newSpan>> {
    const span = newSpan();
    this.#span = span;
    const ticks = (seconds * 1000) / TICK_MILLIS;
    let due = 0;
    for (let tick = 0; tick < ticks; tick += 1) {
      for (due += (perSecond * TICK_MILLIS) / 1000; due >= 1; due -= 1) this.send(1, work());
      await this.#world.settle();
      await this.#world.advance(TICK_MILLIS);
      this.#work();
      span.atATime += this.#jobs.length / ticks;
      span.maxWaiting = Math.max(span.maxWaiting, ...this.#shards.map(({ state }) => state.waiting));
      span.minLimit = Math.min(span.minLimit, ...this.#shards.map(({ state }) => state.limit));
    }
    await this.#world.settle();
    return span;
  }

  #work(): void {
    for (const received of this.#world.received.splice(0))
      this.#jobs.push({ received, left: Number(received.request.path.split("?")[1]) });
    this.#jobs = this.#jobs.filter((job, place, all) => {
      const speed = this.capacity(place, all.length);
      job.left -= TICK_MILLIS * speed;
      if (job.left <= 0) job.received.respond(originResponse(200, null).reply);
      return job.left > 0;
    });
  }
}
