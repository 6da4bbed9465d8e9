// A log on disk that never waits for a write or fails its caller: lines that cannot be written (a full disk, a missing
// folder) are counted and dropped, and their number is written once writing works again. A full `NAME.log` becomes
// `NAME.1.log`, which replaces the one before.

import { createWriteStream, openSync, renameSync, rmSync, statSync, type WriteStream } from "node:fs";
import { MiB } from "../../../config/runtime/units.ts";

/** A log is full at this size: tens of thousands of lines. */
export const LOG_BYTES = 4 * MiB;

/**
 * Opens a log for appending, readable by its owner only, and rotates it if it is full. Undefined on failure. `written`
 * is its size including the caller's pending writes.
 */
export function openLog(path: string, written = 0) {
  try {
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    const isFull = Math.max(size, written) >= LOG_BYTES;
    // A log this large was written without the size limit, so it is deleted instead of rotated.
    if (size > 2 * LOG_BYTES) rmSync(path);
    else if (isFull) renameSync(path, path.replace(/(\.log)?$/, ".1$1"));
    return { descriptor: openSync(path, "a", 0o600), size: isFull ? 0 : size };
  } catch {
    return undefined;
  }
}

export class LogFile {
  readonly #path: string;
  #stream: WriteStream | undefined;
  #size = 0;
  #dropped = 0;

  constructor(path: string) {
    this.#path = path;
  }

  line(text: string): void {
    const stream = this.#stream ?? this.#open();
    if (stream === undefined) {
      this.#dropped += 1;
      return;
    }
    const lost = this.#dropped === 0 ? "" : `--- ${this.#dropped} lines before this one could not be written\n`;
    const lines = Buffer.from(`${lost}${text}\n`);
    this.#size += lines.byteLength;
    stream.write(lines, (error) => {
      if (error) this.#dropped += 1;
      else if (lost !== "") this.#dropped = 0;
    });
    if (this.#size >= LOG_BYTES) this.close();
  }

  close(): void {
    this.#stream?.end();
    this.#stream = undefined;
  }

  #open(): WriteStream | undefined {
    const log = openLog(this.#path, this.#size);
    this.#size = log?.size ?? 0;
    if (log === undefined) return undefined;
    const stream = createWriteStream(this.#path, { fd: log.descriptor });
    // The write's own callback counts lost lines; the next line opens a new stream.
    stream.on("error", () => {
      if (this.#stream === stream) this.#stream = undefined;
    });
    this.#stream = stream;
    return stream;
  }
}
