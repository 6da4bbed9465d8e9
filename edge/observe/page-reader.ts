// Reads a few uncached pages on their way to the client, so that the advisor knows which have a form's token, and which
// are fragments. Only the verdict leaves the isolate. The client sets the rate and gets the same bytes, and no hit is
// read.

import { isAdvised } from "../../config/runtime/explain/causes.ts";
import { shortHash } from "../../config/runtime/hash.ts";
import { KiB } from "../../config/runtime/units.ts";
import { hasFormToken } from "../advice/form-token.ts";
import { withoutQuery } from "../advice/miss.ts";
import type { Body, ByteSource } from "../body/source.ts";
import { isFragment } from "../http/page-marks.ts";
import { cookiesOf } from "../request/cookies.ts";
import type { RequestRecord } from "./record.ts";

/** An isolate searches at most `READS_IN_A_PERIOD` pages in this period: under one a second. */
export const PERIOD_MILLIS = 300_000;
export const READS_IN_A_PERIOD = 256;
/**
 * The maximum number of one path's pages that are searched for a form's token in a period, counted separately for
 * visitors with and without cookies.
 */
export const READS_OF_A_PATH = 6;
/** The maximum number of pages that are buffered at once, each up to `PAGE_BYTES` before decoding: 2 MiB in all. */
export const OPEN_READS = 4;
export const PAGE_BYTES = 512 * KiB;

export type PageVerdict = "token" | "fragment" | "plain";

/** The text of a body in this Content-Encoding; undefined if it cannot be decoded. */
type TextOf = (bytes: Uint8Array, encoding: string | undefined) => string | undefined;

export class PageReader {
  readonly #textOf: TextOf;
  #period = 0;
  #reads: string[] = [];
  /**
   * The buffers of the pages being read, by source. They are cleared each period, because the platform may end a
   * request without cleanup.
   */
  readonly #open = new Map<ByteSource, Uint8Array>();

  constructor(textOf: TextOf) {
    this.#textOf = textOf;
  }

  /**
   * Returns the body to send. If the page is sampled and its client reads it, `report` learns whether it has a form's
   * token.
   */
  watch(record: RequestRecord, body: Body, report: (verdict: PageVerdict) => void): Body {
    const { admitted } = record.request;
    const headers = record.response.given?.headers;
    if (body.kind === "none" || admitted.kind === "refused" || !headers || !this.#takes(record)) return body;
    const inspect = (bytes: Uint8Array): void => {
      const text = this.#textOf(bytes, headers.get("content-encoding"));
      if (text === undefined) return;
      if (hasFormToken(text, admitted.route)) report("token");
      // A page that was cut off gets no verdict, because the rest may have a token.
      else if (bytes.length < PAGE_BYTES) report(isFragment(text, headers) ? "fragment" : "plain");
    };
    if (body.kind === "stream")
      return { kind: "stream", length: body.length, open: () => this.#reading(body.open(), body.length, inspect) };
    inspect(body.bytes.subarray(0, PAGE_BYTES));
    return body;
  }

  #takes(record: RequestRecord): boolean {
    const { admitted, received } = record.request;
    const { status, given, respondedAt } = record.response;
    if (status !== 200 || received.method !== "GET" || admitted.kind === "refused") return false;
    if (!/html/i.test(given?.headers.get("content-type") ?? "")) return false;
    const period = Math.floor(respondedAt / PERIOD_MILLIS);
    if (period > this.#period) {
      [this.#period, this.#reads] = [period, []];
      this.#open.clear();
    }
    if (this.#reads.length >= READS_IN_A_PERIOD || this.#open.size >= OPEN_READS) return false;
    if (!isAdvised(record.cause() ?? "")) return false;
    const isGuest = cookiesOf(received.headers, admitted.route).every(({ role }) => role === "ignored");
    const name = shortHash(`${isGuest} ${withoutQuery(admitted.url)}`);
    if (this.#reads.filter((read) => read === name).length >= READS_OF_A_PATH) return false;
    this.#reads.push(name);
    return true;
  }

  #reading(source: ByteSource, length: number | undefined, inspect: (bytes: Uint8Array) => void): ByteSource {
    if (this.#open.size >= OPEN_READS) return source;
    this.#open.set(source, new Uint8Array(Math.min(length ?? PAGE_BYTES, PAGE_BYTES)));
    let filled = 0;
    const take = (chunk: Uint8Array | undefined): Uint8Array | undefined => {
      const buffer = this.#open.get(source);
      if (buffer === undefined) return chunk;
      const part = chunk?.subarray(0, buffer.length - filled) ?? [];
      buffer.set(part, filled);
      filled += part.length;
      if (chunk !== undefined && filled < buffer.length) return chunk;
      this.#open.delete(source);
      inspect(buffer.subarray(0, filled));
      return chunk;
    };
    return {
      read: (max) =>
        source.read(max).then(take, (cause) => {
          this.#open.delete(source);
          throw cause;
        }),
      cancel: () => {
        this.#open.delete(source);
        source.cancel();
      },
    };
  }
}
