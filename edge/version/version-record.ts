// The newest version of the configuration that a data centre has seen, as a record in its store. An isolate that reaches
// no region reads it. Otherwise a new one would know only the deployed configuration, and open what `config apply` has
// closed since. The store may lose a record or return an earlier one, so edges write it again from time to time.

import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, KiB, millis } from "../../config/runtime/units.ts";
import type { VersionContent, VersionId } from "../../config/runtime/version.ts";
import { type DataCentreStore, STORE_RECORD_BYTES } from "../store/data-centre-store.ts";

const NAME = "version";
/**
 * How long a data centre stores its newest version: a year. The alternative, the deployed configuration, is older
 * still.
 */
const RETENTION_MILLIS = millis(365 * 86_400_000);
/**
 * How soon an isolate rewrites a new version to the data centre's store. Short, because another isolate may have
 * overwritten it with the previous version.
 */
const FIRST_PAUSE_MILLIS = 10_000;
const PAUSE_MILLIS = 60_000;
/**
 * The maximum number of hosts for which an isolate remembers when it last wrote the record. Forgetting one costs an
 * extra write.
 */
const MAX_HOSTS = 1_024;
/** The largest configuration that a record holds, leaving room for its metadata. */
const CONTENT_BYTES = STORE_RECORD_BYTES - 4 * KiB;

export interface VersionRecord {
  readonly version: VersionId;
  /** The version's settings. Absent for the compiled version, and for one that is too large for the store. */
  readonly content?: VersionContent | undefined;
  /** The previous version. Of two records seconds apart, it shows which is newer, since isolates' clocks differ. */
  readonly follows?: VersionId | undefined;
  /** When a shard last confirmed the version. */
  readonly confirmedAt: EpochMillis;
}

/** A data centre's store for the host of a request. The platform keeps the records of each host apart. */
export interface HostStore {
  readonly host: string;
  readonly store: DataCentreStore;
}

/** Reads the data centre's record of the newest version; undefined if there is none. Never rejects. */
export async function readRecord({ store }: HostStore): Promise<VersionRecord | undefined> {
  const found = await store.get(NAME);
  if (found === undefined) return undefined;
  const content = found.body.byteLength === 0 ? undefined : JSON.parse(new TextDecoder().decode(found.body));
  return { ...JSON.parse(found.head), content };
}

/** Writes the data centre's version record for one isolate, and limits how often. */
export class RecordWriter {
  readonly #written = new Map<string, { readonly version: VersionId; readonly dueAt: number }>();

  /** Writes `record` to the data centre's store, unless this isolate recently wrote the same version. Never rejects. */
  write({ host, store }: HostStore, record: VersionRecord): Promise<unknown> | undefined {
    const { version, confirmedAt } = record;
    const last = this.#written.get(host);
    if (last?.version === version && confirmedAt < last.dueAt) return undefined;
    const pause = last?.version === version ? PAUSE_MILLIS : FIRST_PAUSE_MILLIS;
    setLatest(this.#written, host, { version, dueAt: confirmedAt + pause }, MAX_HOSTS);
    return put(store, record);
  }
}

function put(store: DataCentreStore, { content, ...head }: VersionRecord): Promise<boolean> {
  const whole = new TextEncoder().encode(content && JSON.stringify(content));
  // Write an oversized version without its content, so that it still replaces the previous record.
  const body = whole.byteLength > CONTENT_BYTES ? new Uint8Array() : whole;
  return store.put(NAME, { head: JSON.stringify(head), body }, RETENTION_MILLIS);
}
