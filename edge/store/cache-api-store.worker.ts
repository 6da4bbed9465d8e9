// Implements a data centre's store on the platform's Cache API. A record is an opaque 200 in a named cache, which
// neither `fetch` nor a client's request reads, at a secret address on the request's host (record-seal.worker.ts). So
// the platform acts on none of a stored response's headers. Whatever the cache does, a call to the store ends by its
// deadline and never rejects.
// A call to the Cache API cannot be aborted, and occupies one of its request's six connections until the cache
// responds. So a request waits for the head of only one read, and for only one write, at a time. While a read or write
// hangs, the request starts no other call of that kind.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { LABEL_VALUES } from "../../config/runtime/metrics/metric-catalogue.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import { type EpochMillis, KiB, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { flightMemory } from "../body/flight-memory.ts";
import { MemoryPool } from "../body/memory-pool.ts";
import { waitFor } from "../coalescing/in-flight.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { type DataCentreStore, STORE_RECORD_BYTES, type StoreRecord } from "./data-centre-store.ts";
import { FolderCache, type RecordCache, SIZE_HEADER } from "./folder-cache.worker.ts";
import { type Seal, sealed, sealedSize, sealOf, unsealed } from "./record-seal.worker.ts";
import { StoreHealth } from "./store-health.ts";

/**
 * The memory limit for an isolate's concurrent reads from the store, and separately for its writes. Both count towards
 * the flights' memory. Calls that do not fit are skipped.
 */
export const STORE_TRANSIT_BYTES = 8 * MiB;
/** How much of `STORE_TRANSIT_BYTES` a call takes besides its record. This limits concurrent calls to about 500. */
const STORE_CALL_BYTES = 16 * KiB;
/**
 * The maximum number of Cache API calls for one response. The platform allows 1,000, and background checks need a few.
 */
export const STORE_CALLS = 980;

/** How a call to the store ended. */
export type StoreOutcome = (typeof LABEL_VALUES.result)[number];

/** Selects the store that a request uses. */
export interface StoreSetup {
  /** The host of the client's request. The platform advises against cache keys on other hosts. */
  readonly host: string;
  /** Keeps the records of emulated data centres apart. Only set in the local run. */
  readonly dataCentre?: string | undefined;
  readonly count?: (outcome: StoreOutcome) => void;
}

/** The state and effects that all requests of an isolate share when they use the store. */
export interface StoreIsolate {
  readonly open: (env: Environment) => Promise<RecordCache>;
  readonly now: () => EpochMillis;
  readonly after: After;
  readonly health: StoreHealth;
  /**
   * The memory for records that are being read. Writes have their own pool, so that they cannot keep clients from
   * reading.
   */
  readonly reading: MemoryPool;
  readonly writing: MemoryPool;
}

const transitMemory = (): MemoryPool =>
  new MemoryPool(STORE_TRANSIT_BYTES, millis(2 * EDGE_LIMITS.storeWriteMillis), flightMemory.hold);

let folderCache: FolderCache | undefined;

const isolate: StoreIsolate = {
  async open({ MERIDIAN_STORE: folder }) {
    if (folder === undefined) return caches.open("meridian-store");
    folderCache ??= new FolderCache(folder, () => performance.now());
    return folderCache;
  },
  now,
  after,
  health: new StoreHealth(),
  reading: transitMemory(),
  writing: transitMemory(),
};

/**
 * Returns the store for one request. Other requests must not use that instance. Undefined if the script does not know
 * its version, because it could then mistake the records of another deployment for its own.
 */
export function dataCentreStore(env: Environment, setup: StoreSetup, state = isolate): DataCentreStore | undefined {
  const deployment = env.VERSION?.id || env.MERIDIAN_STARTED_AT;
  return deployment === undefined ? undefined : new CacheApiStore(env, deployment, setup, state);
}

/** Runs one request's calls to the cache one after another. */
class Lane {
  #last: Promise<unknown> = Promise.resolve();
  #isStuck = false;

  /** Runs `call` after the earlier calls. It is skipped if an earlier call has timed out and is still running. */
  run<Result>(call: () => Promise<Result>, timeout: number, after: After): Promise<Result | "late" | "skipped"> {
    const result = this.#last.then(async () => {
      if (this.#isStuck) return "skipped";
      this.#isStuck = true;
      const ended = call().finally(() => {
        this.#isStuck = false;
      });
      const boxed = ended.then((value) => ({ value }));
      const inTime = await waitFor(boxed, millis(timeout), after);
      return inTime === undefined ? "late" : inTime.value;
    });
    this.#last = Promise.allSettled([result]);
    return result;
  }
}

class CacheApiStore implements DataCentreStore {
  readonly #env: Environment;
  readonly #deployment: string;
  readonly #setup: StoreSetup;
  readonly #isolate: StoreIsolate;
  #reads: Lane | undefined;
  #writes: Lane | undefined;
  #calls = 0;

  constructor(env: Environment, deployment: string, setup: StoreSetup, state: StoreIsolate) {
    this.#env = env;
    this.#deployment = deployment;
    this.#setup = setup;
    this.#isolate = state;
  }

  async get(name: string): Promise<StoreRecord | undefined> {
    const { health, now } = this.#isolate;
    const isWanted = this.#takeCall() && health.admits(now());
    const result = isWanted ? await this.#read(name).catch(() => "failed" as const) : "skipped";
    const outcome = typeof result === "string" ? result : "found";
    if (outcome === "found" || outcome === "absent") health.succeeded();
    this.#ended(outcome);
    return typeof result === "string" ? undefined : result;
  }

  async put(name: string, record: StoreRecord, storedFor: Millis): Promise<boolean> {
    const { health, writing, now } = this.#isolate;
    const [size, seconds] = [sealedSize(record), Math.floor(storedFor / 1000)];
    const isWanted = !health.isFailing && seconds > 0 && size <= STORE_RECORD_BYTES && this.#takeCall();
    // The record is held as plain text and as cipher text.
    const held = isWanted ? writing.reserve(2 * size + STORE_CALL_BYTES, now()) : undefined;
    if (held === undefined) {
      this.#ended("skipped");
      return false;
    }
    const outcome = await this.#write(async (cache) => {
      const seal = await this.#sealOf(name);
      const [url, bytes] = [this.#urlOf(seal), await sealed(seal, record)];
      const headers = { "cache-control": `max-age=${seconds}`, [SIZE_HEADER]: `${bytes.byteLength}` };
      await cache.put(url, new Response(bytes, { headers }));
    });
    held.end();
    this.#ended(outcome);
    return outcome === "written";
  }

  async delete(name: string): Promise<void> {
    if (this.#isolate.health.isFailing || !this.#takeCall()) return;
    // A failed deletion does not count against the store's health, because the platform limits the rate of deletions.
    await this.#write(async (cache) => cache.delete(this.#urlOf(await this.#sealOf(name))));
  }

  /**
   * Counts a call, and returns whether the request may still make it. Calls beyond the platform's limit would throw,
   * and their failures would pause the store for the whole isolate.
   */
  #takeCall(): boolean {
    this.#calls += 1;
    return this.#calls <= STORE_CALLS;
  }

  #sealOf(name: string): Promise<Seal> {
    return sealOf(this.#env.CLUSTER_KEY, [this.#deployment, this.#setup.dataCentre ?? "", name]);
  }

  #urlOf({ address }: Seal): string {
    return `https://${this.#setup.host}/.meridian-store/${address}`;
  }

  #ended(outcome: StoreOutcome): void {
    const { health, now } = this.#isolate;
    if (outcome === "late" || outcome === "invalid" || outcome === "failed") health.failed(now());
    this.#setup.count?.(outcome);
  }

  async #read(name: string): Promise<StoreRecord | Exclude<StoreOutcome, "found">> {
    const { open, after } = this.#isolate;
    const seal = await this.#sealOf(name);
    this.#reads ??= new Lane();
    const matching = async (): Promise<Response | undefined> => (await open(this.#env)).match(this.#urlOf(seal));
    let matched: Promise<Response | undefined> | undefined;
    const response = await this.#reads.run(() => (matched = matching()), EDGE_LIMITS.storeReadMillis, after);
    if (response === "late") void matched?.then((late) => late?.body?.cancel()).catch(noLongerNeeded);
    if (response === undefined || typeof response === "string") return response ?? "absent";
    const reader = response.body?.getReader({ mode: "byob" });
    try {
      return reader === undefined || response.status !== 200 ? "invalid" : await this.#open(seal, response, reader);
    } finally {
      void reader?.cancel().catch(noLongerNeeded);
    }
  }

  async #open(
    seal: Seal,
    { headers }: Response,
    reader: ReadableStreamBYOBReader,
  ): Promise<StoreRecord | "invalid" | "skipped" | "late"> {
    const { reading, now, after } = this.#isolate;
    const size = Number(headers.get(SIZE_HEADER));
    if (!(Number.isInteger(size) && size > 0 && size <= STORE_RECORD_BYTES)) return "invalid";
    const held = reading.reserve(size + STORE_CALL_BYTES, now());
    if (held === undefined) return "skipped";
    try {
      const bytes = await waitFor(
        readUpTo(reader, size),
        millis(EDGE_LIMITS.storeReadMillis * (1 + size / MiB)),
        after,
      );
      return bytes === undefined ? "late" : ((await unsealed(seal, bytes)) ?? "invalid");
    } finally {
      held.end();
    }
  }

  #write(call: (cache: RecordCache) => Promise<unknown>): Promise<StoreOutcome> {
    const { open, after } = this.#isolate;
    const writing = async (): Promise<"written"> => call(await open(this.#env)).then(() => "written");
    this.#writes ??= new Lane();
    return this.#writes.run(writing, EDGE_LIMITS.storeWriteMillis, after).catch(() => "failed");
  }
}

const noLongerNeeded = (): void => undefined;

/** Reads the first `size` bytes of a body, or the whole body if it is shorter. */
async function readUpTo(reader: ReadableStreamBYOBReader, size: number): Promise<Uint8Array> {
  let buffer: ArrayBufferLike = new ArrayBuffer(size);
  for (let length = 0; length < size;) {
    const rest: Uint8Array = new Uint8Array(buffer, length);
    const { value, done } = await reader.read(rest);
    if (value === undefined) return new Uint8Array();
    buffer = value.buffer;
    length += value.byteLength;
    if (done) return new Uint8Array(buffer, 0, length);
  }
  return new Uint8Array(buffer);
}
