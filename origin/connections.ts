// The connections of one Durable Object. Cloudflare documents that an invocation waits for six response headers at
// once, and queues further requests. It does not say whether all requests of an object share those six, calls to other
// objects included. If they do, the renewal of a lease would queue behind slow origins. So requests that may take long
// get only some connections, until a measurement (connections.worker.ts) has shown that there are more. Invariants:
// until then a connection is left for the hub; no origin, and not all shields together, take all the others; and each
// priority leaves a connection to the next higher one.

import { LIMITS } from "../config/limits.ts";
import { millis } from "../config/runtime/units.ts";
import type { Share } from "./gate.ts";
import { LentSlots } from "./lent-slots.ts";
import { ORIGIN_LIMITS } from "./limits.ts";
import type { CancelSignal, OriginPorts, Urgency } from "./ports.ts";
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

/** A request that needs a connection: to which origin or tier. */
interface ConnectionWanted {
  readonly to: string;
  readonly urgency?: (() => Urgency) | undefined;
  readonly rank: number | undefined;
  readonly signal: CancelSignal | undefined;
}

/** `none-free`: the request's patience has ended. */
type ConnectionOutcome = SlotOutcome | { readonly kind: "none-free" };

const NORMAL = (): Urgency => ({ priority: "normal" });

/** Of six connections, one origin gets two for low priority, three for normal, and four for high. */
function sharesOf(to: string, { priority }: Urgency): Share[] {
  const leaving = (left: number, name: string): Share => ({
    name,
    most: ORIGIN_LIMITS.platformConnections - left,
    mostWaiting: CONNECTION_QUEUE,
  });
  const shares = [leaving(2, to)];
  // mutant: no-connection-reserved
  if (priority !== "high") shares.push(leaving(2, "below high"), leaving(3, `below high to ${to}`));
  if (priority === "low") shares.push(leaving(4, "low"));
  return shares;
}

const AT_ONCE: SlotOutcome = { kind: "admitted", leave: () => undefined };

/** Shares an object's connections among its requests to origins and shields. */
export class Connections {
  /** The slots of requests that got no connection. */
  readonly lent: LentSlots;
  readonly #ports: ConnectionPorts;
  readonly #slots: Slots;
  #supply: ConnectionSupply = "scarce";
  /** The earliest time for a measurement; undefined during one, and after the last. */
  #measureAt: number | undefined = 0;
  #measurement: Promise<void> | undefined;
  #cancelPlan: (() => void) | undefined;
  #pause: number = MEASURE_AGAIN_MILLIS;

  constructor(ports: ConnectionPorts) {
    this.#ports = ports;
    this.lent = new LentSlots(ports);
    const limits = {
      maxConcurrent: ORIGIN_LIMITS.platformConnections - 1,
      maxQueued: CONNECTION_QUEUE,
      queueTimeout: millis(LIMITS.requestBudgetMillis),
    };
    this.#slots = new Slots(limits, { ...ports, count: () => undefined });
  }

  /** Waits for a connection. An admitted request calls `leave` when its response's header has arrived. */
  async take({ urgency = NORMAL, ...wanted }: ConnectionWanted): Promise<ConnectionOutcome> {
    for (let waited = 0; this.#supply === "scarce"; ) {
      const present = urgency();
      const outcome = await this.#wait(wanted, present, waited);
      waited = present.patience ?? 0;
      // Visitors who have come meanwhile may have made the request more urgent.
      if (outcome.kind !== "none-free" || (urgency().patience ?? 0) <= waited) return outcome;
    }
    return AT_ONCE;
  }

  async #wait(
    { to, rank = 0, signal }: ConnectionWanted,
    urgency: Urgency,
    waited: number,
  ): Promise<ConnectionOutcome> {
    const { patience, visitors = 0 } = urgency;
    const place = this.#slots.queue(signal, rank + visitors, sharesOf(to, urgency));
    this.#planMeasurement();
    // A measurement under way may show that there are connections for all.
    const giveUp = (): void => void Promise.resolve(this.#measurement).then(place.withdraw);
    const isTimed = patience !== undefined && place.isWaiting;
    const stopTimer = isTimed ? this.#ports.after(millis(patience - waited), giveUp) : undefined;
    const outcome = await place.outcome;
    stopTimer?.();
    this.#planMeasurement();
    return outcome.kind === "cancelled" && !signal?.aborted ? { kind: "none-free" } : outcome;
  }

  /** Measures only while requests wait, so that no timer keeps an idle object billed. */
  #planMeasurement(): void {
    this.#cancelPlan?.();
    if (this.#slots.waiting === 0 || this.#measureAt === undefined) return;
    const left = millis(this.#measureAt - this.#ports.now());
    if (left <= 0) this.#measurement = this.#measure();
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
