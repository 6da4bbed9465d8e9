// Clients at several places that send requests at a steady rate, whether or not earlier ones have had a response. A
// response's time counts from when its request was due, so a stall of the CDN shows in the measured times.

import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "undici";
import { MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { coldPath } from "../../config/runtime/url/cold-path.ts";
import { observe } from "../latency/observation.ts";
import type { ProbePlace } from "../latency/places.ts";
import { LONG_HEADERS } from "../site/long-headers.ts";
import { type ChaosSample, type Received, receivedOf } from "./timeline.ts";

/** How long a client waits for a response before it gives up. */
const TIMEOUT_MILLIS = 15_000;
/** The connection limit of all clients together. It is enough for 50 requests a second while no response arrives. */
const MAX_CONNECTIONS = 1_000;
/** The most bytes that a client reads of a response. */
const BODY_BYTES = 4 * MiB;

export interface ClientOptions {
  /** Scheme, host and port of the CDN. */
  readonly origin: string;
  readonly places: readonly ProbePlace[];
  readonly paths: readonly string[];
  /** Requests a second from each place. */
  readonly perSecond: number;
  /** Every nth request is for a new URL, which no cache has. */
  readonly uncachedEvery: number;
}

export class SteadyClients {
  readonly #options: ClientOptions;
  readonly #pool: Pool;
  readonly #startedAt = performance.now();
  readonly #run = Math.random().toString(36).slice(2, 8);
  readonly #open = new Set<Promise<void>>();
  #isStopped = false;
  #sent = 0;
  /** One sample for each finished request, in the order in which they finished. */
  readonly samples: ChaosSample[] = [];

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#pool = new Pool(options.origin, {
      ...LONG_HEADERS,
      connections: MAX_CONNECTIONS,
      headersTimeout: TIMEOUT_MILLIS,
      bodyTimeout: TIMEOUT_MILLIS,
    });
  }

  /** The time since the clients were created. */
  get elapsed(): Millis {
    return millis(performance.now() - this.#startedAt);
  }

  /** Sends requests until `stop`. The places take turns, so that the load is even. */
  async run(): Promise<void> {
    const { places, perSecond } = this.#options;
    const pause = 1000 / (perSecond * places.length);
    const beganAt = this.elapsed;
    while (!this.#isStopped) {
      const due = millis(beganAt + this.#sent * pause);
      const early = due - this.elapsed;
      if (early > 0) await sleep(early);
      if (!this.#isStopped) this.#send(due);
    }
  }

  /** Stops sending, and waits for the responses in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#open);
    await this.#pool.destroy();
  }

  #send(due: Millis): void {
    const { places, paths, uncachedEvery } = this.#options;
    const number = this.#sent++;
    const place = places[number % places.length];
    const path = paths[Math.floor(number / places.length) % paths.length];
    if (place === undefined || path === undefined) return;
    const isUncached = number % uncachedEvery === uncachedEvery - 1;
    const requestPath = isUncached ? coldPath(path, `${this.#run}-${number}`) : path;
    const sending = this.#fetch(requestPath, place).then((received) => {
      this.samples.push({ place: place.name, at: due, took: millis(this.elapsed - due), received });
      this.#open.delete(sending);
    });
    this.#open.add(sending);
  }

  async #fetch(path: string, { from }: ProbePlace): Promise<Received> {
    const headers = { "user-agent": "meridian-chaos", ...(from !== undefined && { "meridian-from": from }) };
    try {
      const response = await this.#pool.request({ method: "GET", path, headers });
      await response.body.dump({ limit: BODY_BYTES });
      return receivedOf(response.statusCode, observe(response.statusCode, response.headers).outcome);
    } catch {
      return "nothing";
    }
  }
}
