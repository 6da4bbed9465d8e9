// Lists the URLs that the region fetches directly from the origin, because its shields may lack a change by an unsafe
// method. This lets a POST wait only for its client's region: the shields are notified after the response
// (edge/changes/report-change.ts). Every response to a sync has the list, and lease holders get each edit at once.
// Invariant: a URL stays listed until the shields have confirmed its latest change, or can have no response from before
// it. A shard bypasses the shields for all URLs if its hub has not responded since the shard's start or its last such
// change.
// **Decided: the list is on the hub's disk.** If it were in the shards' memory, a restarted shard would refill from a
// shield that lacks the change.

import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { ChangeCount, RegionChanges } from "../purge/changes.ts";
import { EMPTY_VECTOR, type HubId } from "../purge/vector.ts";
import type { ReshieldRequest, ReshieldResponse, UnshieldRequest, UnshieldResponse } from "../purge/wire.ts";
import { HUB_LIMITS } from "./limits.ts";
import type { HubPorts, HubSetup } from "./ports.ts";
import type { HeldLease, LeaseHolders } from "./receipts/lease-holders.ts";
import { retentionOf } from "./region-ring.ts";

/**
 * The maximum number of URLs that can be unshielded at once. A form lists nine, usually for less than a second. While
 * the list is full, a POST waits for the shields.
 */
export const MAX_UNSHIELDED = 768;
/** How long after its fetch began a shield may still store a response. */
const LONGEST_FETCH_MILLIS = 3_600_000;

interface Listed {
  /** The URL's `scopeHash`. */
  readonly scope: number;
  /** The sequence number of the URL's latest change. */
  readonly count: number;
  readonly at: EpochMillis;
}

/** The stored list of unshielded URLs. Each edit raises `count`, so a shard can tell which of two lists is newer. */
interface List extends ChangeCount {
  readonly urls: readonly Listed[];
}

export class UnshieldedUrls {
  readonly #setup: HubSetup;
  readonly #ports: HubPorts;
  readonly #holders: LeaseHolders;
  readonly #hub: () => HubId;
  #stored: List | undefined;

  /** `hub` returns the id of the hub's current log. */
  constructor(setup: HubSetup, ports: HubPorts, holders: LeaseHolders, hub: () => HubId) {
    this.#setup = setup;
    this.#ports = ports;
    this.#holders = holders;
    this.#hub = hub;
    const stored = ports.log.remembered("unshielded");
    this.#stored = stored === undefined ? undefined : (JSON.parse(stored) as List);
  }

  /** The unshielded URLs as shards receive them; undefined if this log has never listed one. */
  get described(): RegionChanges | undefined {
    const { hub, count, urls } = this.#list;
    return count === 0 ? undefined : { hub, count, scopes: urls.map(({ scope }) => scope) };
  }

  /** Adds URLs, and sends the list to the lease holders. Changes nothing if the list is full. */
  async add({ scopes }: UnshieldRequest): Promise<UnshieldResponse> {
    const at = this.#ports.now();
    const retainedFor = retentionOf(this.#setup) + LONGEST_FETCH_MILLIS;
    const others = this.#list.urls.filter((url) => !scopes.includes(url.scope) && at - url.at < retainedFor);
    // A hub that has just started cannot notify the holders of earlier leases, so it lists no URL until those have
    // expired.
    // mutant: unshielded-after-a-restart, with true
    const knowsHolders = this.#holders.areLeasesOver();
    if (!knowsHolders || others.length + scopes.length > MAX_UNSHIELDED) return { v: 1, isInForce: false };
    const mark = { hub: this.#hub(), count: this.#list.count + 1 };
    this.#save([...others, ...scopes.map((scope) => ({ scope, count: mark.count, at }))]);
    // mutant: unshielded-untold, with true
    const isInForce = await this.#tellHolders();
    return { v: 1, mark, isInForce };
  }

  /** Removes the URLs of a change that the shields have confirmed, except those that have changed again. */
  async remove({ mark }: ReshieldRequest): Promise<ReshieldResponse> {
    const { hub, urls } = this.#list;
    if (mark.hub !== hub) return { v: 1, wasListed: false };
    // mutant: reshielded-by-any-change, with []
    const rest = urls.filter(({ count }) => count !== mark.count);
    if (rest.length < urls.length) {
      this.#save(rest);
      await this.#tellHolders();
    }
    return { v: 1, wasListed: true };
  }

  get #list(): List {
    const hub = this.#hub();
    return this.#stored?.hub === hub ? this.#stored : { hub, count: 0, urls: [] };
  }

  #save(urls: readonly Listed[]): void {
    const list = { hub: this.#hub(), count: this.#list.count + 1, urls };
    // mutant: unshielded-in-memory
    this.#ports.log.remember("unshielded", JSON.stringify(list));
    this.#stored = list;
  }

  /** Sends the unshielded URLs to all lease holders, and returns whether all confirmed in time. */
  async #tellHolders(): Promise<boolean> {
    const timeout = this.#ports.timer(millis(HUB_LIMITS.unshieldTimeoutMillis));
    const told = Promise.all(this.#holders.leases.map((lease) => this.#tell(lease)));
    const confirmations = await Promise.race([told, timeout.done.then(() => [false])]);
    timeout.cancel();
    return !confirmations.includes(false);
  }

  /**
   * Sends the unshielded URLs to one lease holder. Returns false if that fails, or if its shard has moved to another
   * isolate.
   */
  async #tell({ isolate, shard }: HeldLease): Promise<boolean> {
    const message = { v: 1, vector: EMPTY_VECTOR, records: [], unshielded: this.described } as const;
    const response = await this.#ports.shards.apply(shard, message).catch(() => undefined);
    return response?.isolate === isolate;
  }
}
