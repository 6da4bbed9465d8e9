// The connections of one Durable Object. Cloudflare documents that an invocation waits for six response headers at
// once, and queues further requests. It does not say whether all requests of an object share those six, calls to other
// objects included. If they do, the renewal of a lease would queue behind slow origins. So requests that may take long
// get only some connections, until a measurement (connections.worker.ts) has shown that there are more. Invariant:
// until then a connection is left for the hub, and no origin, and not all shields together, take all the others.

import { LIMITS } from "../config/limits.ts";
import { millis } from "../config/runtime/units.ts";
import { ORIGIN_LIMITS } from "./limits.ts";
import type { CancelSignal, OriginPorts } from "./ports.ts";
import { type SlotOutcome, Slots } from "./slots.ts";

/** Requests that wait for a connection: as many as a shard has flights. */
export const CONNECTION_QUEUE = 4_096;
/** The pause before the platform's limit is measured again, which doubles up to the second value. */
export const MEASURE_AGAIN_MILLIS = 1_000;
const MEASURE_AGAIN_MOST_MILLIS = 600_000;

/** Whether an object can wait for more than six responses at once. */
export type ConnectionSupply = "ample" | "scarce";

interface ConnectionPorts extends Pick<OriginPorts<never, never>, "now" | "after"> {
  /** Never rejects. */
  readonly measure: () => Promise<ConnectionSupply>;
}

/** A request that needs a connection: to which origin or tier, and for which path. */
interface ConnectionWanted {
  readonly to: string;
  readonly page: string;
  readonly rank: number | undefined;
  readonly signal: CancelSignal | undefined;
}

const AT_ONCE: SlotOutcome = { kind: "admitted", leave: () => undefined };

/** Shares an object's connections among its requests to origins and shields. */
export class Connections {
  readonly #ports: ConnectionPorts;
  readonly #slots: Slots;
  #supply: ConnectionSupply = "scarce";
  /** The earliest time for a measurement; undefined during one, and after the last. */
  #measureAt: number | undefined = 0;
  #cancelPlan: (() => void) | undefined;
  #pause: number = MEASURE_AGAIN_MILLIS;

  constructor(ports: ConnectionPorts) {
    this.#ports = ports;
    const limits = {
      maxConcurrent: ORIGIN_LIMITS.platformConnections - 1,
      maxQueued: CONNECTION_QUEUE,
      queueTimeout: millis(LIMITS.requestBudgetMillis),
    };
    this.#slots = new Slots(limits, { ...ports, count: () => undefined });
  }

  /** Waits for a connection. An admitted request calls `leave` when its response's header has arrived. */
  async take({ to, page, rank, signal }: ConnectionWanted): Promise<SlotOutcome> {
    if (this.#supply === "ample") return AT_ONCE;
    const { platformConnections } = ORIGIN_LIMITS;
    const slot = this.#slots.take(signal, rank, [
      { name: to, most: platformConnections - 2, mostWaiting: CONNECTION_QUEUE },
      { name: `${to} ${page}`, most: platformConnections - 3, mostWaiting: CONNECTION_QUEUE },
    ]);
    this.#planMeasurement();
    return slot.finally(() => this.#planMeasurement());
  }

  /** Measures only while requests wait, so that no timer keeps an idle object billed. */
  #planMeasurement(): void {
    this.#cancelPlan?.();
    if (this.#slots.waiting === 0 || this.#measureAt === undefined) return;
    const left = millis(this.#measureAt - this.#ports.now());
    if (left <= 0) void this.#measure();
    else this.#cancelPlan = this.#ports.after(left, () => this.#planMeasurement());
  }

  /** A busy object may look as if it lacked connections, so only `ample` is final. */
  async #measure(): Promise<void> {
    this.#measureAt = undefined;
    this.#supply = await this.#ports.measure();
    if (this.#supply === "ample") return this.#slots.limit(Number.POSITIVE_INFINITY);
    this.#measureAt = this.#ports.now() + this.#pause;
    this.#pause = Math.min(2 * this.#pause, MEASURE_AGAIN_MOST_MILLIS);
    this.#planMeasurement();
  }
}
