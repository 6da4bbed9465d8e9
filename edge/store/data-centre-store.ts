// The store that the edges of one data centre share. It promises nothing: a record may be lost, may arrive late, and
// may return after it was replaced or deleted. So whoever reads one judges it again. It only guarantees that a record
// is one that an edge of this deployment has put under that name.

import { MiB, type Millis } from "../../config/runtime/units.ts";

/** The largest record, with its head. It is decrypted in one piece. */
export const STORE_RECORD_BYTES = 3 * MiB;

export interface StoreRecord {
  /** What the writer says about the body. */
  readonly head: string;
  readonly body: Uint8Array;
}

/** No function rejects. */
export interface DataCentreStore {
  /** Undefined if there is none, or if the store does not answer soon. */
  get(name: string): Promise<StoreRecord | undefined>;
  /** Keeps a record for at most `storedFor`. False if it is known to be lost. */
  put(name: string, record: StoreRecord, storedFor: Millis): Promise<boolean>;
  delete(name: string): Promise<void>;
}
