// Bounds the depth of one Durable Object's calls. The platform ends a chain of calls at 16 invocations, and counts an
// object's call as caused by its newest request, whatever caused it (workerd, `IoContext_IncomingRequest`). Hubs,
// shards and meters call each other in cycles, so under traffic their depth would add up.
// Invariant: an object whose newest request is too deep sends nothing until a shallower one arrives. It sets an alarm
// for that, which begins a new chain. A call only waits, and none is dropped.
//
//   edge 1 -> hub A 2 -> hub B 3 -> hub A 4 ... hub A 8: holds its calls; alarm: hub A 1 -> hub B 2
//
// **Decided: the cycles stay.** Without them, pushes would become polls, which keep idle objects billed.

import { LIMITS } from "../limits.ts";
import { isTooDeep } from "../runtime/platform/object-error.ts";
import type { After } from "../runtime/time/timers.ts";
import { millis } from "../runtime/units.ts";

/** Invocations in one chain of calls; the platform refuses the next call (Cloudflare, "Errors and exceptions"). */
export const PLATFORM_CALL_DEPTH = 16;
/** The depth of an alarm, and of an edge: each begins a chain. */
export const FIRST_DEPTH = 1;

export interface DepthPorts {
  readonly after: After;
  /** Requests an alarm for now. The object reports it with `arrived(FIRST_DEPTH)`. */
  wake(): void;
}

/** Sends a call, which has this depth at its receiver. */
type NodeCall<Result> = (depth: number) => Promise<Result>;

/** The calls of one object. */
export class CallDepth {
  readonly #max: number;
  readonly #ports: DepthPorts;
  /** Of the object's newest request or alarm. */
  #depth = FIRST_DEPTH;
  #held: { readonly calls: (() => void)[]; until: number; readonly cancelTimer: () => void } | undefined;

  /** `max`: the depth of the deepest call that is sent without waiting. */
  constructor(max: number, ports: DepthPorts) {
    this.#max = max;
    this.#ports = ports;
  }

  /**
   * A request or an alarm has arrived. Held calls are sent before this returns, so they belong to it even on a platform
   * that follows causes.
   */
  arrived(depth: number): void {
    this.#depth = depth;
    if (depth <= (this.#held?.until ?? 0)) this.#release();
  }

  /**
   * Sends a call, at once or within `LIMITS.deepCallMillis`. The platform may count more than this object does: an
   * earlier release reports no depth, and a call leaves only once the object's writes are durable, when a deeper
   * request may have arrived. A call that the platform refuses has reached nobody, so it is sent once more, unless its
   * body can be read only once. It waits for the alarm, since the next request may be miscounted too.
   */
  async send<Result>(call: NodeCall<Result>, body: "repeatable" | "stream"): Promise<Result> {
    try {
      return await this.#whenShallow(call);
    } catch (cause) {
      if (!isTooDeep(cause)) throw cause;
      this.#depth = PLATFORM_CALL_DEPTH;
      if (body === "stream") throw cause;
      return this.#hold(call, FIRST_DEPTH);
    }
  }

  #whenShallow<Result>(call: NodeCall<Result>): Promise<Result> {
    return this.#depth < this.#max ? call(this.#depth + 1) : this.#hold(call, this.#max - 1);
  }

  /** Holds a call until a request arrives that is at most as deep as `until`. */
  #hold<Result>(call: NodeCall<Result>, until: number): Promise<Result> {
    if (this.#held === undefined) {
      const cancelTimer = this.#ports.after(millis(LIMITS.deepCallMillis), () => this.#release());
      this.#held = { calls: [], until, cancelTimer };
      this.#ports.wake();
    }
    const held = this.#held;
    held.until = Math.min(held.until, until);
    const send = async (): Promise<Result> => call(this.#depth + 1);
    return new Promise((resolve) => held.calls.push(() => resolve(send())));
  }

  #release(): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    held.cancelTimer();
    for (const call of held.calls) call();
  }
}

/**
 * A node's URL with the call's depth. That takes the place of the host, which no node reads. A header would reach the
 * origin, if a shard of an earlier release forwarded it with the client's headers.
 */
export const withDepth = (url: string, depth: number): string => url.replace(/\/\/[^/]*/, `//depth-${depth}.internal`);

/** The depth of a request to a node. Edges report none. */
export const depthOf = (url: string): number => Number(/^\w+:\/\/depth-(\d+)\./.exec(url)?.[1] ?? FIRST_DEPTH + 1);
