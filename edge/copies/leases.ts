// An isolate's leases from all regions, and their way through the data centre's store. An isolate stores each long
// lease that a shard grants it, with its purges and changes, so that the others can serve copies without a lease of
// their own. A record says when its lease was requested. So one that is lost, late or resurrected costs a round trip at
// most: it can only be an earlier lease, which ends earlier (control-plane/purge/README.md, on long leases). Its reader
// deducts `dataCentreSkewMillis`, so hubs permit that much more than the routes specify, up to the minute.
// After a change by an unsafe method, the lease is withdrawn. Deleting the copy would miss its variants, and other isolates' memory.
// **Decided: the lease of a second is not shared.** The assumed difference of clocks is longer than that lease, and
// every purge would wait for it.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { COMPILED } from "../../config/runtime/version.ts";
import type { Admitted } from "../request/admit.ts";
import type { DataCentreStore, StoreRecord } from "../store/data-centre-store.ts";
import type { LeaseGrant } from "../tier/wire.ts";
import type { CopyPorts } from "./copy.ts";
import { EdgeLease, RECENT_LEASE_MILLIS, type SharedLease } from "./edge-lease.ts";

/** Pairs of a host and a region whose last record is remembered. For others, every exchange writes one. */
const WRITTEN_LEASES = 256;

/** The shortest time for which the store takes a record. One that withdraws a lease only has to replace it. */
const WITHDRAWN_MILLIS = millis(1_000);

/** A request, and the region whose lease it uses. */
export interface LeaseKey {
  readonly admitted: Admitted;
  readonly region: RegionId;
}

/** What an isolate has last put into the store. Without `version`, it has withdrawn the lease `at` that instant. */
interface Written {
  readonly at: EpochMillis;
  readonly version?: number;
}

export class Leases {
  readonly #now: () => EpochMillis;
  readonly #leases = new Map<RegionId, EdgeLease>();
  /** By host and region, because each host has its own store. */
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

  /** Takes over the lease in the response to a request that was sent at `requestedAt`, and shares it if it is long. */
  take(leaseKey: LeaseKey, grant: LeaseGrant, requestedAt: EpochMillis, { store, waitUntil }: CopyPorts): void {
    const state = this.of(leaseKey.region).take(grant, requestedAt);
    const length = grant.longFor;
    if (state === undefined || length === undefined || store === undefined) return;
    const { purges, changes, version } = state;
    if (!this.#isWorthWriting(leaseKey, { at: requestedAt, version })) return;
    this.#wrote(leaseKey, { at: requestedAt, version });
    waitUntil(store.put(nameOf(leaseKey), recordOf({ requestedAt, length, purges, changes }), length));
  }

  /** Takes over the data centre's lease, if the store has one. */
  async read(leaseKey: LeaseKey, store: DataCentreStore): Promise<void> {
    const lease = this.of(leaseKey.region);
    lease.reading();
    const record = await store.get(nameOf(leaseKey));
    const shared = record && (JSON.parse(record.head) as SharedLease | null);
    if (shared) lease.takeShared(shared);
  }

  /** Removes the data centre's lease. It overwrites the record, because the platform limits the rate of deletions. */
  async withdraw(leaseKey: LeaseKey, store: DataCentreStore): Promise<void> {
    this.#wrote(leaseKey, { at: this.#now() });
    await store.put(nameOf(leaseKey), recordOf(null), WITHDRAWN_MILLIS);
  }

  /** A lease replaces an earlier record if it has other purges or changes, and otherwise once a second. */
  #isWorthWriting(leaseKey: LeaseKey, { at, version }: Written): boolean {
    const last = this.#written.get(storeOf(leaseKey));
    // An instant after now is from a clock that has been set back.
    if (last === undefined || last.at > this.#now()) return true;
    return at >= last.at + (version === last.version ? RECENT_LEASE_MILLIS : 0);
  }

  #wrote(leaseKey: LeaseKey, written: Written): void {
    setLatest(this.#written, storeOf(leaseKey), written, WRITTEN_LEASES);
  }
}

const storeOf = ({ admitted, region }: LeaseKey): string => `${admitted.alias ?? admitted.host} ${region}`;

/** A shard has checked the version of the configuration under which it granted a lease, and no other. */
function nameOf({ admitted, region }: LeaseKey): string {
  // mutant: shared-lease-of-any-version, with COMPILED
  const version = admitted.config.handledUnder?.version ?? COMPILED;
  return `lease\n${version}\n${region}`;
}

/** Only edges of one deployment read it, so it has no version. */
const recordOf = (lease: SharedLease | null): StoreRecord => ({ head: JSON.stringify(lease), body: new Uint8Array() });
