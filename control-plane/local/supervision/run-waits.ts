// Decides whether a run's processes wait for each other endlessly, or time out as in a deployment
// (config/runtime/time/waits.ts), and keeps its regions informed.
// Invariant: the last message that a region gets has the latest decision.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Waits } from "../../../config/runtime/time/waits.ts";

export interface WaitsPorts {
  /**
   * Set if the regions' Worker itself decides whether calls time out, as in tests. The launcher then sends them no such
   * setting.
   */
  readonly fixed: Waits | undefined;
  /** Whether a region is down, or a fault has been caused in a region or a link. */
  readonly hasFault: () => boolean;
  /** The regions whose processes can respond. */
  readonly listening: () => readonly RegionId[];
  /** Sends a region its timeout mode. Never rejects: a region that is lost meanwhile is informed after its restart. */
  readonly send: (region: RegionId, waits: Waits) => Promise<void>;
}

export class RunWaits {
  readonly #ports: WaitsPorts;
  /**
   * The latest message to each region that turns its timeouts on or off. The next message waits for it, to keep the
   * order.
   */
  readonly #sent = new Map<RegionId, Promise<void>>();
  #experiments = 0;

  constructor(ports: WaitsPorts) {
    this.#ports = ports;
  }

  get current(): Waits {
    return this.#ports.fixed ?? (this.#experiments > 0 || this.#ports.hasFault() ? "as-deployed" : "endless");
  }

  /**
   * Sends the current timeout mode to the regions. Must be called when a region has started, and when a fault has begun
   * or ended.
   */
  async announce(): Promise<void> {
    if (this.#ports.fixed !== undefined) return;
    const sending = this.#ports.listening().map((region) => {
      const sent = Promise.resolve(this.#sent.get(region)).then(() => this.#ports.send(region, this.current));
      this.#sent.set(region, sent);
      return sent;
    });
    await Promise.all(sending);
  }

  /**
   * Makes the local regions time out as deployed ones do, until `ended` resolves. Resolves once the regions are
   * informed. Call it before injecting a fault, or requests in progress would hang until the fault ends.
   */
  duringExperiment(ended: Promise<unknown>): Promise<void> {
    this.#experiments += 1;
    void ended.then(() => {
      this.#experiments -= 1;
      return this.announce();
    });
    return this.announce();
  }
}
