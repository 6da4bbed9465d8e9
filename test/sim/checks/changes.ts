// Checks that a client reads its own write (docs/reference/consistency.md#changes-by-unsafe-methods):
// - once a region and its shields have confirmed a change, the region serves no later request from an older version.
//   Under a long lease an edge may, until that ends, but no new isolate of the writer's data centre;
// - unless the response names a delay, that holds for the client's home region, whether or not it was called. Until the
//   shields have the change, it depends on the log of that region's hub;
// - once all reports are confirmed, it holds for the region that takes over, too, and for those of replicas;
// - a delayed change holds in every region when the faults have ended and the hubs are idle.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Findings } from "../findings.ts";
import { type Origin, pathOf } from "../origin.ts";
import { MAX_DRIFT } from "../plan.ts";
import type { Scheduler } from "../scheduler.ts";

/** The version of an object that a write has made. */
export interface Written {
  readonly object: number;
  readonly version: number;
}

/** Who reads a response: a client of `dataCentre`, from `region`. */
export interface Reader {
  readonly dataCentre: RegionId;
  readonly region: RegionId;
  /** It is the first request of its isolate, which has no lease of its own. */
  readonly isNewIsolate: boolean;
}

/** These readers get nothing older than a write, from an instant on. */
interface Assurance extends Written {
  readonly to: Partial<Reader>;
  readonly since: number;
  /** Whether the shields may still lack the write. */
  readonly isAhead?: (() => boolean) | undefined;
}

export class ChangeChecks {
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  readonly #origin: Origin;
  #assured: Assurance[] = [];
  #delayed: Written[] = [];
  readonly #lostAt = new Map<RegionId, number>();

  constructor(findings: Findings, scheduler: Scheduler, origin: Origin) {
    this.#findings = findings;
    this.#scheduler = scheduler;
    this.#origin = origin;
  }

  /** From now on, these readers must get nothing older. */
  confirmed(to: Partial<Reader>, written: Written, isAhead?: Assurance["isAhead"]): void {
    this.#assured.push({ ...written, to, since: this.#scheduler.now, isAhead });
  }

  /** A region's hub has lost its log, and with it the unshielded URLs. */
  lostLog(region: RegionId): void {
    this.#lostAt.set(region, this.#scheduler.now);
    this.#assured = this.#assured.filter(({ to, isAhead }) => to.region !== region || isAhead?.() !== true);
  }

  /** Whether that has happened at `at` or later. */
  hasLostLog(region: RegionId, at: number): boolean {
    return (this.#lostAt.get(region) ?? -1) >= at;
  }

  /** A hub has taken a change that some region has missed. */
  delayed(written: Written): void {
    this.#delayed.push(written);
  }

  /** The hubs have had the time to purge all delayed changes. */
  settled(): void {
    for (const written of this.#delayed) this.confirmed({}, written);
    this.#delayed = [];
  }

  /**
   * A client that sent its request at `requestedAt` gets these first bytes. `longLease`: in milliseconds, if an edge has
   * served the request on a route with one.
   */
  delivered({ dataCentre, region, isNewIsolate }: Reader, requestedAt: number, bytes: Uint8Array, longLease = 0): void {
    const content = this.#origin.contentOf(bytes);
    if (content === undefined) return;
    // A change does not wait for long leases, which another isolate's clock may lengthen (docs/reference/consistency.md#long-leases).
    const leasedFor = longLease && longLease * (1 + 2 * MAX_DRIFT) + LIMITS.dataCentreSkewMillis;
    const change = this.#assured.find(
      ({ to, object, version, since }) =>
        (to.region ?? region) === region &&
        (to.dataCentre ?? dataCentre) === dataCentre &&
        object === content.object &&
        since + (isNewIsolate && to.dataCentre !== undefined ? 0 : leasedFor) < requestedAt &&
        version > content.version,
    );
    if (change === undefined) return;
    this.#findings.report(
      "old-after-change",
      `${region} answers a request of ${requestedAt} with ${pathOf(content.object)} v${content.version} of fetch ` +
        `${content.fetch.id}, although the change to v${change.version} was confirmed at ${change.since}`,
    );
  }
}
