// Reads every file that a user brings, and standard input. decode-text.web.ts decides what their bytes mean.

import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { KiB, MiB } from "../../config/runtime/units.ts";
import { decodeLeniently, decodeText } from "./decode-text.web.ts";

/** The maximum file size, enough for the longest list or configuration in UTF-16. */
export const TEXT_FILE_BYTES = 64 * MiB;

export type ReadText =
  | { readonly kind: "text"; readonly text: string }
  /**
   * A failure. `detail` begins with the file's name, and says what to do. `code` is a system error code such as
   * `ENOENT`.
   */
  | { readonly kind: "unreadable"; readonly detail: string; readonly code?: string | undefined };

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file",
  EISDIR: "it is a folder",
  EACCES: "you may not read it",
};

/** Whether a gzipped file is unpacked or refused. */
export type Gzip = "unpack" | "refuse";

/** Layers of gzip that are unpacked: servers compress a `.gz` file once more. */
const GZIP_LAYERS = 2;

/** The text of a file, which may be a pipe. Never throws. */
export function readText(path: string, gzip: Gzip = "refuse"): ReadText {
  const pieces = new Pieces(path, gzip);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    const buffer = Buffer.allocUnsafe(64 * KiB);
    for (let length = readSync(descriptor, buffer); length > 0; length = readSync(descriptor, buffer)) {
      if (!pieces.add(Buffer.from(buffer.subarray(0, length)))) break;
    }
    return pieces.text;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { kind: "unreadable", detail: `${path} cannot be read: ${REASONS[code ?? ""] ?? message}`, code };
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** The text of a stream. One that is too long is not read to its end. */
export async function readTextFrom(
  stream: AsyncIterable<Uint8Array>,
  name: string,
  gzip: Gzip = "refuse",
): Promise<ReadText> {
  const pieces = new Pieces(name, gzip);
  for await (const piece of stream) if (!pieces.add(piece)) break;
  return pieces.text;
}

/** The bytes of a file that is to be edited. Throws the system's error. */
export const readBytes = (path: string): Uint8Array => readFileSync(path);

/**
 * Reads a file without refusing invalid bytes, for callers that only search for an ASCII word, or report damage
 * themselves. Throws the system's error.
 */
export const readTextLeniently = (path: string): string => decodeLeniently(readFileSync(path));

class Pieces {
  readonly #name: string;
  readonly #layers: number;
  readonly #pieces: Uint8Array[] = [];
  #length = 0;

  constructor(name: string, gzip: Gzip) {
    this.#layers = gzip === "unpack" ? GZIP_LAYERS : 0;
    this.#name = name;
  }

  /** Appends a chunk, and returns whether the size limit still holds. */
  add(piece: Uint8Array): boolean {
    this.#pieces.push(piece);
    this.#length += piece.byteLength;
    return this.#length <= TEXT_FILE_BYTES;
  }

  get text(): ReadText {
    if (this.#length > TEXT_FILE_BYTES) {
      return { kind: "unreadable", detail: `${this.#name} has more than ${TEXT_FILE_BYTES / MiB} MiB: split it` };
    }
    let bytes: Uint8Array = Buffer.concat(this.#pieces);
    try {
      for (let layer = 0; layer < this.#layers && bytes[0] === 0x1f && bytes[1] === 0x8b; layer += 1)
        bytes = gunzipSync(bytes, { maxOutputLength: TEXT_FILE_BYTES });
    } catch (error) {
      const why = error instanceof RangeError ? `it has more than ${TEXT_FILE_BYTES / MiB} MiB` : "it is damaged";
      return { kind: "unreadable", detail: `${this.#name} cannot be unpacked: ${why}` };
    }
    const decoded = decodeText(bytes);
    if (decoded.kind === "text") return decoded;
    return { kind: "unreadable", detail: `${this.#name}, line ${decoded.line} ${decoded.detail}` };
  }
}
