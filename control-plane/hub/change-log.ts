// Numbers the region's changes (by a POST, PUT or DELETE) that invalidate edges' copies (purge/changes.ts). Every later
// lease carries the changes, so the shard that reports one waits only for earlier leases to expire. The hub shortens
// that wait by notifying the lease holders at once. Changes stay in their region, and are not events of the log.

import { type Millis, millis } from "../../config/runtime/units.ts";
import { type RegionChanges, withChanged } from "../purge/changes.ts";
import { EMPTY_VECTOR, type HubId } from "../purge/vector.ts";
import type { ChangedRequest, ChangedResponse } from "../purge/wire.ts";
import { HUB_LIMITS } from "./limits.ts";
import type { HubPorts } from "./ports.ts";
import type { HeldLease, LeaseHolders } from "./receipts/lease-holders.ts";

/**
 * How long the hub waits for an isolate with a lease to acknowledge a change. After that, the change waits for the
 * lease to expire.
 */
export const TELL_CHANGES_MILLIS = 250;

export class ChangeLog {
  readonly #ports: HubPorts;
  readonly #holders: LeaseHolders;
  readonly #hub: () => HubId;
  readonly #listed: number | undefined;
  #changes: RegionChanges | undefined;

  /** `hub` returns the id of the hub's current log. `listed` lets tests shorten the list of recent changes. */
  constructor(ports: HubPorts, holders: LeaseHolders, hub: () => HubId, listed?: number) {
    this.#ports = ports;
    this.#holders = holders;
    this.#hub = hub;
    this.#listed = listed;
    const stored = ports.log.remembered("changes");
    this.#changes = stored === undefined ? undefined : (JSON.parse(stored) as RegionChanges);
  }

  get changes(): RegionChanges {
    const hub = this.#hub();
    return this.#changes?.hub === hub ? this.#changes : { hub, count: 0, scopes: [] };
  }

  /**
   * Records the changes that a POST, PUT or DELETE made, and notifies the lease holders. Returns how long edges may
   * still serve outdated copies.
   */
  async record({ scopes }: ChangedRequest): Promise<ChangedResponse> {
    const changes = withChanged(this.changes, scopes ?? "everything", this.#listed);
    // mutant: changes-in-memory
    this.#ports.log.remember("changes", JSON.stringify(changes));
    this.#changes = changes;
    const timeout = this.#ports.timer(millis(TELL_CHANGES_MILLIS));
    const ends = await Promise.all(
      this.#holders.leases.map((lease) =>
        Promise.race([this.#tell(lease, changes), timeout.done.then(() => lease.until)]),
      ),
    );
    timeout.cancel();
    // mutant: changes-after-a-restart
    const earlierEnd = this.#holders.earlierLeasesUntil;
    return { v: 1, appliesIn: this.#timeUntil(Math.max(earlierEnd, ...ends)) };
  }

  /**
   * Sends the changes to an isolate with a lease. Returns until when edges may still serve outdated copies from that
   * isolate.
   */
  async #tell({ isolate, shard, until }: HeldLease, changes: RegionChanges): Promise<number> {
    const message = { v: 1, vector: EMPTY_VECTOR, records: [], changes } as const;
    const response = await this.#ports.shards.apply(shard, message).catch(() => undefined);
    // mutant: changes-told-to-another-isolate, with response === undefined
    if (response?.isolate !== isolate) return until;
    return response.appliesIn ? this.#ports.now() + response.appliesIn + HUB_LIMITS.sentMarginMillis : 0;
  }

  #timeUntil(instant: number): Millis {
    return millis(Math.max(0, Math.ceil(instant - this.#ports.now())));
  }
}
