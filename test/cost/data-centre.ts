// The store of a data centre on virtual time. The platform's Cache API is free, so nothing is counted.

import type { DataCentreStore, StoreRecord } from "../../edge/store/data-centre-store.ts";
import type { Scheduler } from "../sim/scheduler.ts";
import { SITE } from "./visits.ts";

/** A look into the store. */
const READ_MILLIS = 5;
/** Until a record that was put can be read. */
const WRITE_MILLIS = 20;

/** A store that keeps each record for `maxStoredFor` milliseconds at most, by default for an hour. */
export function emulatedStore(
  time: Scheduler,
  maxStoredFor: number = SITE.storedMillis,
  readMillis: number = READ_MILLIS,
): DataCentreStore {
  const records = new Map<string, { readonly record: StoreRecord; readonly from: number; readonly until: number }>();
  return {
    async get(name) {
      const stored = records.get(name);
      const isThere = stored !== undefined && stored.from <= time.now && time.now < stored.until;
      await new Promise<void>((resolve) => time.at(readMillis, resolve));
      return isThere ? stored.record : undefined;
    },
    async put(name, record, storedFor) {
      records.set(name, {
        record,
        from: time.now + WRITE_MILLIS,
        until: time.now + Math.min(storedFor, maxStoredFor),
      });
      return true;
    },
    async delete(name) {
      records.delete(name);
    },
  };
}
