// A simulated environment for the origin client: a clock and timers that only the test advances, and an origin that the
// test controls. Bodies are plain objects, which the test ends.

import { epochMillis, type Millis } from "../../config/runtime/units.ts";
import type { OriginMetric, OriginPorts, OriginReply, OriginRequest, UploadState } from "../../origin/ports.ts";

export interface FakeBody {
  readonly text: string;
}
type Reply = OriginReply<never>;

/** A request that the fake origin has received. */
export interface Received {
  readonly request: OriginRequest<FakeBody>;
  respond(reply: Reply): void;
  cancelled: boolean;
  upload: UploadState;
}

export class World {
  now = 1_000_000;
  readonly received: Received[] = [];
  readonly counts = new Map<OriginMetric, number>();
  readonly #timers = new Set<{ readonly at: number; readonly run: () => void }>();

  /** How the first part of an upload arrives: at once unless a test changes it. */
  gather: (body: FakeBody) => Promise<FakeBody | undefined> = async (body) => body;
  givenUp = 0;

  readonly ports: OriginPorts<FakeBody, never> = {
    now: () => epochMillis(this.now),
    gather: (body) => ({
      body: this.gather(body),
      cancel: () => {
        this.givenUp += 1;
      },
    }),
    send: (request) => {
      const reply = Promise.withResolvers<Reply>();
      const received: Received = { request, respond: reply.resolve, cancelled: false, upload: { kind: "none" } };
      this.received.push(received);
      return {
        reply: reply.promise,
        upload: () => received.upload,
        cancel: () => {
          received.cancelled = true;
        },
      };
    },
    after: (delay: Millis, run) => {
      const timer = { at: this.now + delay, run };
      this.#timers.add(timer);
      return () => this.#timers.delete(timer);
    },
    count: (metric) => this.counts.set(metric, (this.counts.get(metric) ?? 0) + 1),
  };

  get timers(): number {
    return this.#timers.size;
  }

  /** Runs every promise that can settle. */
  async settle(): Promise<void> {
    for (let round = 0; round < 50; round += 1) await Promise.resolve();
  }

  /** Advances the clock, and fires each timer at its own time. */
  async advance(by: number): Promise<void> {
    const end = this.now + by;
    for (;;) {
      const due = [...this.#timers].filter((timer) => timer.at <= end).sort((a, b) => a.at - b.at)[0];
      if (due === undefined) break;
      this.now = Math.max(this.now, due.at);
      this.#timers.delete(due);
      due.run();
      await this.settle();
    }
    this.now = end;
    await this.settle();
  }

  /** Responds to the `index`th request, and runs everything that follows. */
  async respond(index: number, reply: Reply): Promise<void> {
    this.at(index).respond(reply);
    await this.settle();
  }

  /** The `index`th request that reached the origin. */
  at(index: number): Received {
    const received = this.received[index];
    if (received === undefined) throw new Error(`the origin has got ${this.received.length} requests`);
    return received;
  }
}

/** A response whose body ends when `end` is called; without a body for `null`. */
export function originResponse(
  status: number,
  text: string | null = "ok",
  headers: readonly (readonly [string, string])[] = [],
) {
  const ended = Promise.withResolvers<void>();
  if (text === null) ended.resolve();
  const resting = Promise.withResolvers<void>();
  const dripping = Promise.withResolvers<void>();
  const body = text === null ? null : { text, read: async () => undefined, cancel: () => undefined };
  const reply: Reply = {
    kind: "reply",
    status,
    headers,
    body,
    ended: ended.promise,
    resting: resting.promise,
    dripping: dripping.promise,
  };
  return {
    reply,
    end: ended.resolve,
    rest: resting.resolve,
    drip: dripping.resolve,
    fail: () => ended.reject(new Error("the body broke off")),
  };
}
