// Checks changes by unsafe methods: once a region has confirmed one, it answers no later request with an older version.
// Under a long lease an edge may, until that ends.

import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { Findings } from "../findings.ts";
import { type Origin, pathOf } from "../origin.ts";
import { MOST_DRIFT } from "../plan.ts";
import type { Scheduler } from "../scheduler.ts";

interface Change {
  readonly region: RegionId;
  readonly object: number;
  readonly version: number;
  readonly confirmedAt: number;
}

export class ChangeChecks {
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  readonly #origin: Origin;
  readonly #confirmed: Change[] = [];

  constructor(findings: Findings, scheduler: Scheduler, origin: Origin) {
    this.#findings = findings;
    this.#scheduler = scheduler;
    this.#origin = origin;
  }

  /** The region has confirmed that it has invalidated everything from before `version`. */
  confirmed(region: RegionId, object: number, version: number): void {
    this.#confirmed.push({ region, object, version, confirmedAt: this.#scheduler.now });
  }

  /**
   * A client that sent its request at `askedAt` gets these first bytes from `region`. `longLease`: in milliseconds, if
   * an edge has answered on a route with one.
   */
  delivered(region: RegionId, askedAt: number, bytes: Uint8Array, longLease = 0): void {
    const content = this.#origin.contentOf(bytes);
    if (content === undefined) return;
    const change = this.#confirmed.find(
      (one) =>
        one.region === region &&
        one.object === content.object &&
        one.confirmedAt + longLease * (1 + 2 * MOST_DRIFT) < askedAt &&
        one.version > content.version,
    );
    if (change === undefined) return;
    this.#findings.report(
      "old-after-change",
      `${region} answers a request of ${askedAt} with ${pathOf(content.object)} v${content.version} of fetch ` +
        `${content.fetch.id}, although the change to v${change.version} was confirmed at ${change.confirmedAt}`,
    );
  }
}
