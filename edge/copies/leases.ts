// Holds an isolate's leases from all regions, and shares the long ones. The isolate writes each long lease, with its
// purges and changes, to the data centre's store, so that other isolates can serve copies under it. The record says
// when the lease was requested. So a lost, late or resurrected record costs at most a round trip: an older lease only
// ends earlier (control-plane/purge/README.md, on long leases). Readers deduct `dataCentreSkewMillis`, so hubs permit
// that much more than the routes specify, up to one minute in all.
// After a change by an unsafe method, the lease is withdrawn. Deleting the copy would miss its variants, and other
// isolates' memory.
// **Decided: short leases are not shared.** The assumed clock skew is longer than they are, and every purge would have
// to wait for it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { COMPILED } from "../../config/runtime/version.ts";
import type { Admitted } from "../request/admit.ts";
import type { DataCentreStore, StoreRecord } from "../store/data-centre-store.ts";
import type { LeaseGrant } from "../tier/wire.ts";
import type { CopyPorts } from "./copy.ts";
import { EdgeLease, RECENT_LEASE_MILLIS, type SharedLease } from "./edge-lease.ts";

/**
 * The size limit of the map that throttles writes of leases, with one entry per host and region. An evicted entry costs
 * one more write.
 */
const WRITTEN_LEASES = 256;

/** The TTL of the record that withdraws a lease: the store's minimum, because it only has to overwrite the lease. */
const WITHDRAWN_MILLIS = millis(1_000);

/** A request, and the region whose lease it uses. */
export interface LeaseKey {
  readonly admitted: Admitted;
  readonly region: RegionId;
}

/** An isolate's last write of a lease to the store. Without `version`, that write withdrew the lease. */
interface Written {
  readonly at: EpochMillis;
  readonly version?: number;
}

export class Leases {
  readonly #now: () => EpochMillis;
  readonly #leases = new Map<RegionId, EdgeLease>();
  /** The last write of a lease to the data centre's store, by host and region, because each host has its own store. */
  readonly #written = new Map<string, Written>();

  constructor(now: () => EpochMillis) {
    this.#now = now;
  }

  of(region: RegionId): EdgeLease {
    let lease = this.#leases.get(region);
    if (lease === undefined) {
      lease = new EdgeLease(this.#now);
      this.#leases.set(region, lease);
    }
    return lease;
  }

  /** Accepts the lease in the response to a request that was sent at `requestedAt`, and shares it if it is long. */
  take(leaseKey: LeaseKey, grant: LeaseGrant, requestedAt: EpochMillis, { store, waitUntil }: CopyPorts): void {
    const state = this.of(leaseKey.region).take(grant, requestedAt);
    const length = grant.longFor;
    if (state === undefined || length === undefined || store === undefined) return;
    const { purges, changes, version } = state;
    if (!this.#isWorthWriting(leaseKey, { at: requestedAt, version })) return;
    this.#wrote(leaseKey, { at: requestedAt, version });
    waitUntil(store.put(nameOf(leaseKey), recordOf({ requestedAt, length, purges, changes }), length));
  }

  /** Accepts the data centre's lease, if the store has one. */
  async read(leaseKey: LeaseKey, store: DataCentreStore): Promise<void> {
    const lease = this.of(leaseKey.region);
    lease.reading();
    const record = await store.get(nameOf(leaseKey));
    const shared = record && (JSON.parse(record.head) as SharedLease | null);
    if (shared) lease.takeShared(shared);
  }

  /**
   * Removes a lease from the data centre's store by overwriting it with null. The platform limits the rate of real
   * deletions.
   */
  async withdraw(leaseKey: LeaseKey, store: DataCentreStore): Promise<void> {
    this.#wrote(leaseKey, { at: this.#now() });
    await store.put(nameOf(leaseKey), recordOf(null), WITHDRAWN_MILLIS);
  }

  /** Whether to write a lease to the store: at once if its purges or changes are new, and otherwise once a second. */
  #isWorthWriting(leaseKey: LeaseKey, { at, version }: Written): boolean {
    const last = this.#written.get(storeOf(leaseKey));
    // A last write in the future means that the clock was set back, so write again.
    if (last === undefined || last.at > this.#now()) return true;
    return at >= last.at + (version === last.version ? RECENT_LEASE_MILLIS : 0);
  }

  #wrote(leaseKey: LeaseKey, written: Written): void {
    setLatest(this.#written, storeOf(leaseKey), written, WRITTEN_LEASES);
  }
}

const storeOf = ({ admitted, region }: LeaseKey): string => `${admitted.alias ?? admitted.host} ${region}`;

/**
 * A lease's name in the store. It includes the configuration's version, because the shard granted the lease only for
 * that version.
 */
function nameOf({ admitted, region }: LeaseKey): string {
  // mutant: shared-lease-of-any-version, with COMPILED
  const version = admitted.config.handledUnder?.version ?? COMPILED;
  return `lease\n${version}\n${region}`;
}

/** A lease's record in the store. It needs no format version, because only edges of one deployment read it. */
const recordOf = (lease: SharedLease | null): StoreRecord => ({ head: JSON.stringify(lease), body: new Uint8Array() });
