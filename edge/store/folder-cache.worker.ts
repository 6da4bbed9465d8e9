// The local run's substitute for the Cache API: a file for each sealed record, in a folder that the runtime serves. The
// folder is empty when the process starts, and this isolate is its only writer. So the index is in memory, and a miss
// costs no call. The runtime replaces a file atomically, so a reader gets a whole record or none.
// **Decided: not Miniflare's Cache API.** That implementation routes each call through two more isolates. It also
// blocks the region's process until each write is durable, although no later process reads the data. test/platform/
// runs the store on the Cache API.

import { MiB } from "../../config/runtime/units.ts";

/** How much a region of the local run stores on disk for its data centres. The oldest records are deleted first. */
export const LOCAL_STORE = { records: 10_000, bytes: 256 * MiB };

/** The header with a record's size. The platform does not promise to return a `Content-Length`. */
export const SIZE_HEADER = "meridian-record-bytes";

/** The part of the Cache API that a store uses. Each response has `SIZE_HEADER` and a `max-age`. */
export interface RecordCache {
  match(url: string): Promise<Response | undefined>;
  put(url: string, response: Response): Promise<void>;
  delete(url: string): Promise<unknown>;
}

interface RecordFile {
  readonly address: string;
  readonly size: number;
  readonly expiresAt: number;
}

/** The records of all data centres of one process. */
export class FolderCache implements RecordCache {
  readonly #folder: Pick<Fetcher, "fetch">;
  readonly #now: () => number;
  /** The records' files by URL, oldest first. */
  readonly #files = new Map<string, RecordFile>();
  #bytes = 0;
  #named = 0;

  /** `now` returns the time in milliseconds. */
  constructor(folder: Pick<Fetcher, "fetch">, now: () => number) {
    this.#folder = folder;
    this.#now = now;
  }

  async match(url: string): Promise<Response | undefined> {
    const file = this.#files.get(url);
    if (file === undefined || file.expiresAt <= this.#now()) return undefined;
    const { ok, body, headers } = await this.#folder.fetch(file.address);
    // A listed file may be missing, during its write or after a failed write.
    if (ok) return new Response(body, { headers: { [SIZE_HEADER]: headers.get("content-length") ?? "" } });
    await body?.cancel();
    return undefined;
  }

  /** Rejects if the file cannot be written. */
  async put(url: string, { body, headers }: Response): Promise<void> {
    const size = Number(headers.get(SIZE_HEADER));
    const seconds = Number(headers.get("cache-control")?.replace("max-age=", ""));
    const address = this.#forget(url)?.address ?? `http://folder/${this.#named++}`;
    this.#files.set(url, { address, size, expiresAt: this.#now() + 1_000 * seconds });
    this.#bytes += size;
    for (const oldest of this.#files.keys()) {
      if (this.#files.size <= LOCAL_STORE.records && this.#bytes <= LOCAL_STORE.bytes) break;
      await this.delete(oldest);
    }
    const { ok, status } = await this.#folder.fetch(address, { method: "PUT", body });
    // A record that was deleted meanwhile must leave no file, because nothing would count that file.
    if (this.#files.get(url)?.address !== address) await this.#remove(address);
    if (!ok) throw new Error(`the store's folder responded with ${status}`);
  }

  async delete(url: string): Promise<void> {
    const file = this.#forget(url);
    if (file !== undefined) await this.#remove(file.address);
  }

  async #remove(address: string): Promise<void> {
    const { body } = await this.#folder.fetch(address, { method: "DELETE" });
    await body?.cancel();
  }

  #forget(url: string): RecordFile | undefined {
    const file = this.#files.get(url);
    this.#files.delete(url);
    this.#bytes -= file?.size ?? 0;
    return file;
  }
}
