// A shard's pool of connections. Cloudflare may let a Durable Object wait for only six response headers at once. So a
// shard sends a few requests itself, and further reads through *fetchers*: objects without storage, each with six
// connections of its own (fetcher.worker.ts). No other code knows of that limit. This file keeps no timer.
//
// Invariant: a fetcher's failure is never the origin's. The read goes to another fetcher, and then to the shard's own
// connections.
// **Decided: writes and uploads never pass a fetcher.** The runtime ends a request's body with its response, and may
// end a broken one properly. The origin would take a part of an upload for the whole.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { ORIGIN_LIMITS } from "../limits.ts";
import type { CancelSignal, Reservation } from "../ports.ts";

/** How many requests a shard sends itself. One more connection is for writes, and two for its hub and its fetchers. */
export const OWN_CONNECTIONS = 3;
const FETCHER_CONNECTIONS = ORIGIN_LIMITS.platformConnections;
/** How many fetchers start at once. Each start takes one of the shard's other connections. */
const MAX_STARTING = 2;
/** No further fetcher is tried while so many have failed. In a gradual deployment, most may run an earlier release. */
const MAX_RESTING = 40;
/** After this many failed fetchers, a read waits for the shard's own connections. */
const FETCHERS_TRIED = 2;
/** The platform keeps an idle object for ten seconds. */
const RUNS_FOR_MILLIS = 9_000;
/** How long a fetcher that has failed gets no call. */
const REST_MILLIS = 10_000;

export interface PoolPorts {
  readonly now: () => EpochMillis;
  /** Starts a fetcher, and resolves to whether it works. Never rejects. */
  readonly start: (fetcher: number) => Promise<boolean>;
  readonly countFailure: () => void;
}

/** The ways to send one request. Each lasts until the response's headers arrive. */
export interface Ways<Result> {
  readonly own: () => Promise<Result>;
  /** Resolves to undefined if the fetcher has failed. Absent unless the request is a read. */
  readonly through?: ((fetcher: number) => Promise<Result | undefined>) | undefined;
  /** The request's origin and host. A write may take one more connection while its site sends no other write. */
  readonly site?: string | undefined;
  readonly signal?: CancelSignal | undefined;
  /** The request may use this connection whenever no other request of the same write does. */
  readonly reservation?: Reservation | undefined;
}

/** The shard itself, at index 0, or one of its fetchers. */
interface Sender {
  readonly index: number;
  readonly sending: Set<Waiter | Reservation>;
  /** Until when the object certainly runs. A fetcher that has been idle for longer must be started first. */
  runsUntil: number;
  restsUntil: number;
  isStarting?: boolean;
}

interface Waiter {
  readonly writesTo: string | undefined;
  readonly reservation: Reservation | undefined;
  readonly resolve: (sender: Sender | undefined) => void;
}

/** Names an origin's host, whose writes share connections. */
export const siteOf = (origin?: string, clientHost?: string): string => `${origin} ${clientHost}`;

const newSender = (index: number): Sender => ({ index, sending: new Set(), runsUntil: 0, restsUntil: 0 });

export class Pool {
  readonly #ports: PoolPorts;
  readonly #own = newSender(0);
  readonly #fetchers = new Map<number, Sender>();
  /** Both queues have the oldest request first. The shard's limit on flights bounds them, and so the fetchers. */
  readonly #waitingForAny = new Set<Waiter>();
  readonly #waitingForOwn = new Set<Waiter>();

  constructor(ports: PoolPorts) {
    this.#ports = ports;
  }

  /** Sends a request on the first connection that becomes free. Rejects if the request fails or is cancelled. */
  async send<Result>({ own, through, site, signal, reservation }: Ways<Result>): Promise<Result> {
    for (let failed = 0; ; failed += 1) {
      const queue = through !== undefined && failed < FETCHERS_TRIED ? this.#waitingForAny : this.#waitingForOwn;
      const { promise, resolve } = Promise.withResolvers<Sender | undefined>();
      const writesTo = reservation?.writesTo ?? (through === undefined ? site : undefined);
      const waiter = { writesTo, reservation, resolve };
      const cancel = (): void => void (queue.delete(waiter) && resolve(undefined));
      queue.add(waiter);
      if (signal?.aborted) cancel();
      signal?.addEventListener("abort", cancel);
      this.#assign();
      const sender = await promise.finally(() => signal?.removeEventListener("abort", cancel));
      if (sender === undefined) throw new Error("the request was cancelled");
      try {
        if (sender === this.#own) return await own();
        const result = await through?.(sender.index);
        if (!signal?.aborted) this.#note(sender, result === undefined ? "failed" : "worked");
        if (result !== undefined) return result;
      } finally {
        sender.sending.delete(waiter);
        if (sender === this.#own && reservation?.isHeld) sender.sending.add(reservation);
        this.#assign();
      }
    }
  }

  /** Waits for a connection, and keeps it. Otherwise a hook's second write would queue behind all others' first ones. */
  reserve(site: string, signal: CancelSignal | undefined): Promise<Reservation> {
    const release = (): void => {
      reservation.isHeld = false;
      this.#own.sending.delete(reservation);
      this.#assign();
    };
    const reservation = { writesTo: site, isHeld: true, release };
    return this.send({ own: async () => reservation, signal, reservation });
  }

  /** Starts the first fetcher, so that the next burst does not wait for it. */
  warmUp(): void {
    void this.#start(this.#fetcher(1));
  }

  #fetcher(index: number): Sender {
    return this.#fetchers.getOrInsertComputed(index, newSender);
  }

  /** Gives the free connections to the waiting requests, and starts fetchers for the others. */
  #assign(): void {
    const [now, own, waiting] = [this.#ports.now(), this.#own, this.#waitingForAny];
    const isSoleWrite = ({ writesTo }: Waiter): boolean =>
      writesTo !== undefined && own.sending.values().every((other) => other.writesTo !== writesTo);
    const takesReserved = ({ reservation }: Waiter): boolean =>
      reservation !== undefined && own.sending.delete(reservation);
    for (const queue of [this.#waitingForOwn, waiting]) give(own, Number.POSITIVE_INFINITY, queue, takesReserved);
    // mutant: no-connection-for-writes
    give(own, OWN_CONNECTIONS + 1, this.#waitingForOwn, isSoleWrite);
    give(own, OWN_CONNECTIONS, this.#waitingForOwn);
    give(own, OWN_CONNECTIONS, waiting);
    let [starting, resting] = [0, 0];
    for (let index = 1; waiting.size > starting * FETCHER_CONNECTIONS; index += 1) {
      if (starting === MAX_STARTING || resting === MAX_RESTING) return;
      const fetcher = this.#fetcher(index);
      if (fetcher.restsUntil > now) resting += 1;
      else if (fetcher.runsUntil >= now) give(fetcher, FETCHER_CONNECTIONS, waiting);
      else if (fetcher.sending.size < FETCHER_CONNECTIONS) {
        starting += 1;
        void this.#start(fetcher);
      }
    }
  }

  async #start(fetcher: Sender): Promise<void> {
    // Fetchers that an earlier call has begun to start count too, wherever their index lies.
    const starting = [...this.#fetchers.values()].filter(({ isStarting }) => isStarting);
    if (fetcher.isStarting || starting.length >= MAX_STARTING) return;
    fetcher.isStarting = true;
    const works = await this.#ports.start(fetcher.index);
    fetcher.isStarting = false;
    this.#note(fetcher, works ? "worked" : "failed");
    this.#assign();
  }

  #note(fetcher: Sender, outcome: "worked" | "failed"): void {
    const now = this.#ports.now();
    fetcher.runsUntil = outcome === "worked" ? now + RUNS_FOR_MILLIS : 0;
    if (outcome === "worked") return;
    // A fetcher that fails quickly is always free, and would attract every read.
    // mutant: failed-fetchers-get-no-rest
    fetcher.restsUntil = now + REST_MILLIS;
    this.#ports.countFailure();
  }
}

function give(sender: Sender, max: number, waiting: Set<Waiter>, may = (_waiter: Waiter) => true): void {
  for (const waiter of waiting.values().filter(may)) {
    if (sender.sending.size >= max) return;
    waiting.delete(waiter);
    sender.sending.add(waiter);
    waiter.resolve(sender);
  }
}
