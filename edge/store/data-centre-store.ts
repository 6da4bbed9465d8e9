// The store that the edges of one data centre share. It is unreliable: a record may be lost, may arrive late, and may
// reappear after it was replaced or deleted. So a reader must check each record again before using it. The only
// guarantee is that an edge of this deployment has put the record under that name.

import { MiB, type Millis } from "../../config/runtime/units.ts";

/** The size of the largest record, including its head. A record is decrypted in one piece. */
export const STORE_RECORD_BYTES = 3 * MiB;

export interface StoreRecord {
  /** The writer's metadata about the body. */
  readonly head: string;
  readonly body: Uint8Array;
}

/** A data centre's store of named records. None of its methods rejects. */
export interface DataCentreStore {
  /** Returns the record with this name. Undefined if there is none, or if the store does not respond soon. */
  get(name: string): Promise<StoreRecord | undefined>;
  /** Stores a record for at most `storedFor`. Returns false if the write failed or was skipped. */
  put(name: string, record: StoreRecord, storedFor: Millis): Promise<boolean>;
  delete(name: string): Promise<void>;
}
