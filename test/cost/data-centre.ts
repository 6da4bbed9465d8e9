// The store of a data centre on virtual time. The platform's Cache API is free, so nothing is counted.

import type { DataCentreStore, StoreRecord } from "../../edge/store/data-centre-store.ts";
import type { Scheduler } from "../sim/scheduler.ts";
import { SITE } from "./visits.ts";

/** A look into the store. */
const READ_MILLIS = 5;
/** Until a record that was put can be read. */
const WRITE_MILLIS = 20;

/** A store that keeps each record for `maxKeptFor` milliseconds at most, by default for an hour. */
export function emulatedStore(
  time: Scheduler,
  maxKeptFor: number = SITE.keptMillis,
  readMillis: number = READ_MILLIS,
): DataCentreStore {
  const records = new Map<string, { readonly record: StoreRecord; readonly from: number; readonly until: number }>();
  return {
    async get(name) {
      const kept = records.get(name);
      const isThere = kept !== undefined && kept.from <= time.now && time.now < kept.until;
      await new Promise<void>((resolve) => time.at(readMillis, resolve));
      return isThere ? kept.record : undefined;
    },
    async put(name, record, keptFor) {
      records.set(name, {
        record,
        from: time.now + WRITE_MILLIS,
        until: time.now + Math.min(keptFor, maxKeptFor),
      });
      return true;
    },
    async delete(name) {
      records.delete(name);
    },
  };
}
