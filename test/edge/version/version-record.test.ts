// The record of the newest version in a data centre's store.

import { expect, test } from "vitest";
import { STORE_RECORD_BYTES } from "../../../edge/store/data-centre-store.ts";
import { RecordWriter, readRecord } from "../../../edge/version/version-record.ts";
import { MemoryStore } from "../../fixtures/memory-store.ts";

const recordOf = (version, content, at = 0) => ({ version, content, confirmedAt: at, checkedAt: at });

test("a failed write leaves the record with its rules", async () => {
  const [writer, place] = [new RecordWriter(), { host: "site.test", store: new MemoryStore() }];
  await writer.write(place, recordOf("one", { routes: ["closed"] }));
  place.store.put = async () => {
    delete place.store.put;
    return false;
  };
  await writer.write(place, recordOf("one", { routes: ["closed"] }, 60_000));
  expect(await readRecord(place)).toEqual(recordOf("one", { routes: ["closed"] }));
});

test("a version that is too large for the store still replaces the one before", async () => {
  const [writer, place] = [new RecordWriter(), { host: "site.test", store: new MemoryStore() }];
  await writer.write(place, recordOf("one", { routes: ["open"] }));
  await writer.write(place, recordOf("two", { routes: ["x".repeat(STORE_RECORD_BYTES)] }));
  expect(await readRecord(place)).toEqual(recordOf("two", undefined));
});
