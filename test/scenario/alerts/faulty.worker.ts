// The local run's script with faults that the product cannot be told to have, and with smaller limits, so that a test
// reaches them in seconds:
//   forgetful  nodes learn of every purge and acknowledge it, but a purge of the tag "forgotten" invalidates nothing.
//              Edges check their responses every second instead of every ten minutes.
//   slow       each shard of apac processes ten requests a second, one after the other. So a small crowd overloads it
//              on any machine.
//   silent     a region's meter fails after a request for a page with `?meter=fails`, until one with `?meter=works`.
//   broken     shards fail every request for a page with `?shard=fails`.
//   small      nodes keep 1,000 purged scopes apart, instead of 32,768, and no hashes of folded ones.

import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { PURGE_SET_LIMITS } from "../../../control-plane/purge/room.ts";
import { coversAll, EMPTY_VECTOR } from "../../../control-plane/purge/vector.ts";
import type { PurgeDelta } from "../../../control-plane/purge/wire.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { Meter as RealMeter } from "../../../edge/local/local.worker.ts";
import { CONTEXT_HEADER } from "../../../edge/tier/wire.ts";
import { Shard as RealShard } from "../../../edge/worker.ts";

export * from "../../../edge/local/local.worker.ts";
export { default } from "../../../edge/local/local.worker.ts";

Object.assign(EDGE_LIMITS, { selfCheckMillis: 1_000 });
Object.assign(PURGE_SET_LIMITS, { records: 1_000, hashes: 0 });

const merge = PurgeSet.prototype.merge;
PurgeSet.prototype.merge = function (this: PurgeSet, delta: PurgeDelta, ...rest) {
  // The set of the check itself has no vector. It must know the purge.
  const isOfCheck = coversAll(EMPTY_VECTOR, delta.vector);
  const records = delta.records.filter(({ scope }) => isOfCheck || scope.kind !== "tag" || scope.tag !== "forgotten");
  return merge.call(this, { ...delta, records }, ...rest);
};

/** A region's shards and meter share an isolate. */
let meterFails = false;

export class Meter extends RealMeter {
  override async fetch(request: Request): Promise<Response> {
    if (meterFails) throw new Error("this meter fails for a test");
    return super.fetch(request);
  }
}

const REQUEST_MILLIS = 100;

export class Shard extends RealShard {
  /** When the requests before will have been processed. */
  #freeAt = 0;

  override async fetch(request: Request): Promise<Response> {
    const [, meter] = /[?&]meter=(fails|works)/.exec(request.headers.get(CONTEXT_HEADER) ?? "") ?? [];
    if (meter !== undefined) meterFails = meter === "fails";
    if (request.headers.get(CONTEXT_HEADER)?.includes("?shard=fails")) return new Response(null, { status: 500 });
    if (this.ctx.id.name?.startsWith("shard:apac:") && new URL(request.url).pathname === "/request") {
      const now = Date.now();
      this.#freeAt = Math.max(now, this.#freeAt) + REQUEST_MILLIS;
      await scheduler.wait(this.#freeAt - now);
    }
    return super.fetch(request);
  }
}
