// A simulated shard's pool of connections: the production `Pool`, with fetchers that have the plan's faults. Like
// `origin/transport/connections.worker.ts`, this file decides which requests are reads. It checks that
// - neither the shard nor a fetcher waits for more headers than the platform allows;
// - no write passes a fetcher, or is even given one.
// checks/responses.ts excuses no error because of a fetcher.
// Not simulated: the shard's short calls to its hub and its fetchers take no connection, and a body passes no fetcher.

import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { Pool } from "../../origin/transport/pool.ts";
import type { Chance } from "./chance.ts";
import { Life } from "./links.ts";
import { SITE } from "./origin.ts";
import type { FetchersPlan } from "./plan.ts";
import type { Site } from "./site.ts";

/** A request that has been sent. `giveUp` drops a response that arrives later. */
export interface Pending<Reply> {
  readonly reply: Promise<Reply>;
  giveUp(): void;
}

/** Sends a request from this instance of a shard or a fetcher. */
export type Begin<Reply> = (sender: Life) => Pending<Reply>;

/** `SILENT_MILLIS` of `origin/transport/fetcher.worker.ts`, which Node cannot load. */
const SILENT_MILLIS = 4_000;
const START_MILLIS = [2, 111, 300];

export class Connections {
  readonly #site: Site;
  readonly #shard: Life;
  readonly #plan: FetchersPlan;
  readonly #chance: Chance;
  readonly #pool: Pool;
  readonly #fetchers = new Map<number, Life>();
  /** For how many headers each instance waits. */
  readonly #waiting = new Map<Life, number>();
  /** The fetchers' failures that the pool has not counted yet. */
  #uncounted = 0;

  constructor(site: Site, shard: Life, plan: FetchersPlan = {}) {
    this.#site = site;
    this.#shard = shard;
    this.#plan = plan;
    this.#chance = site.around.chances.of(`fetchers ${shard.name}`);
    this.#pool = new Pool({
      now: site.clockOf(shard).now,
      start: (index) => this.#onConnection(shard, this.#start(index)),
      countFailure: () => {
        // The pool takes a write that it cannot send through its fetcher for that fetcher's failure.
        if (--this.#uncounted < 0) site.around.findings.report("write-at-fetcher", `${shard.name} blames a fetcher`);
      },
    });
  }

  /** Sends a request on the first free connection. Its reply is `cancelled` if the caller gives up before another. */
  send<Reply extends object>(method: string, begin: Begin<Reply>, cancelled: Reply): Pending<Reply> {
    const controller = new AbortController();
    const { signal } = controller;
    const isRead = method === "GET" || method === "HEAD";
    const reply = this.#pool
      .send({
        own: async () => (await this.#sendFrom(this.#shard, begin, signal)) ?? cancelled,
        through: isRead ? (index) => this.#sendThrough(index, begin, signal) : undefined,
        site: SITE,
        signal,
      })
      .catch((cause) => (signal.aborted ? cancelled : Promise.reject(cause)));
    return { reply, giveUp: () => controller.abort() };
  }

  async #start(index: number): Promise<boolean> {
    await this.#pause(this.#chance.pick(START_MILLIS));
    const works = !(await this.#fails(index));
    if (!works) this.#uncounted += 1;
    return works;
  }

  async #sendThrough<Reply>(index: number, begin: Begin<Reply>, signal: AbortSignal): Promise<Reply | undefined> {
    await this.#pause(this.#chance.between(1, 5));
    const reply = (await this.#fails(index)) ? undefined : await this.#sendFrom(this.#fetcher(index), begin, signal);
    if (reply === undefined && !signal.aborted) this.#uncounted += 1;
    return reply;
  }

  /** Whether a call to a fetcher fails before it has any effect. */
  async #fails(index: number): Promise<boolean> {
    const { older = [], refuses = 0, silent = 0 } = this.#plan;
    const isSilent = this.#chance.is(silent);
    if (isSilent) await this.#pause(SILENT_MILLIS);
    const fails = isSilent || older.includes(index) || this.#chance.is(refuses);
    if (fails) this.#site.around.findings.trace(() => `fetcher ${index} of ${this.#shard.name} fails`);
    return fails;
  }

  /** The instance of a fetcher that takes a read now. It may be reset soon after. */
  #fetcher(index: number): Life {
    if (this.#fetchers.get(index)?.ended) this.#fetchers.delete(index);
    const name = `fetcher ${index} of ${this.#shard.name}`;
    const life = this.#fetchers.getOrInsertComputed(index, () => new Life(this.#shard.region, name));
    const { scheduler, findings } = this.#site.around;
    findings.trace(() => `${name} takes a read`);
    if (this.#chance.is(this.#plan.resets ?? 0))
      scheduler.at(this.#chance.between(1, 2_000), () => {
        findings.trace(() => `${name} is reset`);
        life.end();
      });
    return life;
  }

  /** Undefined if the request is cancelled, or its fetcher is reset, before the reply. */
  async #sendFrom<Reply>(sender: Life, begin: Begin<Reply>, signal: AbortSignal): Promise<Reply | undefined> {
    // A shard's requests end with it.
    if (this.#shard.ended) return new Promise(() => undefined);
    if (signal.aborted) return undefined;
    const pending = begin(sender);
    const { promise: dropped, resolve } = Promise.withResolvers<undefined>();
    const drop = (): void => {
      pending.giveUp();
      resolve(undefined);
    };
    signal.addEventListener("abort", drop);
    const stopWatching = sender === this.#shard ? undefined : sender.onEnd(drop);
    return this.#onConnection(sender, Promise.race([pending.reply, dropped])).finally(stopWatching);
  }

  async #onConnection<Result>(sender: Life, headers: Promise<Result>): Promise<Result> {
    const waiting = (this.#waiting.get(sender) ?? 0) + 1;
    this.#waiting.set(sender, waiting);
    if (waiting > ORIGIN_LIMITS.platformConnections)
      this.#site.around.findings.report("too-many-connections", `${sender.name} waits for ${waiting} headers`);
    const result = await headers;
    this.#waiting.set(sender, (this.#waiting.get(sender) ?? 0) - 1);
    return result;
  }

  /** Never ends if the shard does. */
  #pause(duration: number): Promise<void> {
    return new Promise((resolve) => this.#site.around.scheduler.at(duration, () => this.#shard.ended || resolve()));
  }
}
