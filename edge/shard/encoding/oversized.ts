// Makes large compressed files cacheable. When nginx gzips a 50 MB /data.json, it drops Content-Length and weakens the
// ETag. The file then fits no single entry, and cannot be stored in segments either. So the file's next fill sends
// `Accept-Encoding: identity`. If that response cannot be segmented either, fills accept encodings again for a while.
//
// **Decided: no request is repeated for this.** The size is known only when the body has ended, and smaller responses
// are better stored compressed.

import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { addMillis, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import { lengthOf } from "../../body/body-parts.ts";
import { type ByteSource, unsized } from "../../body/source.ts";
import { plainMeta } from "../../http/compression.ts";
import type { HeadersList } from "../../http/headers-list.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import { segmentSetOf } from "../../segments/segments.ts";
import type { UpstreamRequest, UpstreamResponse } from "../../tier/tier.ts";

/**
 * How many oversized responses a shard remembers, by the hash of their key. A wrong or missing record never changes the
 * content that is served.
 */
const REMEMBERED_RESPONSES = 1_024;
/**
 * A large file is fetched uncompressed in order to store it in segments. If that fails, it is not tried again for this
 * long.
 */
export const UNSEGMENTED_MILLIS = 3_600_000;

/**
 * What is known about an oversized response. `coded`: it was compressed, and the plain file may be storable in
 * segments. `unsegmented`: the plain file cannot be segmented, or the origin sends no plain file.
 */
type Sighting = { readonly kind: "coded" } | { readonly kind: "unsegmented"; readonly until: EpochMillis };

export class OversizedResponses {
  readonly #now: () => EpochMillis;
  readonly #sightings = new Map<number, Sighting>();

  constructor(now: () => EpochMillis) {
    this.#now = now;
  }

  /**
   * Whether the fetch must send `Accept-Encoding: identity`, so that a large file can be stored in segments. A client's
   * whole request keeps its encodings.
   */
  needsPlain({ context, keyed, isOwn }: UpstreamRequest): boolean {
    // Request a plain segment unencoded: a server that compresses would send the whole file, under another ETag.
    if (context.segment !== undefined) return context.segment.isEncoded !== true;
    return !isOwn && this.#sightings.size > 0 && this.#sightings.get(hash32(keyed.key))?.kind === "coded";
  }

  /**
   * Records whether a response is too large for an entry. A response of unknown length is returned with `wasTooLarge`
   * if its predecessor was too large.
   */
  watch(request: UpstreamRequest, response: UpstreamResponse, requestedAs: "plain" | "as-given"): UpstreamResponse {
    const { status, headers, body, madeOf } = response;
    if (request.method !== "GET" || status !== 200 || madeOf === "stored") return response;
    const mayHavePlainFile = requestedAs === "as-given" && isCodedFile(headers);
    // A client's own response may differ from the shared one. So it is recorded only if it suggests a fill with
    // `identity`.
    if (request.isOwn && !mayHavePlainFile) return response;
    const id = hash32(request.keyed.key);
    const forget = (): void => void (request.isOwn || this.#sightings.delete(id));
    const length = lengthOf(body);
    if (length !== undefined && length <= EDGE_LIMITS.entryBytes) forget();
    else if (length !== undefined) {
      if (!hasSegments(headers, length)) this.#note(id, mayHavePlainFile);
    } else if (body.kind === "stream") {
      const measured = measuring(body.open(), { fits: forget, exceeds: () => this.#note(id, mayHavePlainFile) });
      return { ...response, body: unsized(measured), ...(this.#sightings.has(id) && { wasTooLarge: true }) };
    }
    return response;
  }

  #note(id: number, mayHavePlainFile: boolean): void {
    const known = this.#sightings.get(id);
    if (known?.kind === "unsegmented" && known.until > this.#now()) return;
    const until = addMillis(this.#now(), millis(UNSEGMENTED_MILLIS));
    const sighting: Sighting = mayHavePlainFile ? { kind: "coded" } : { kind: "unsegmented", until };
    setLatest(this.#sightings, id, sighting, REMEMBERED_RESPONSES);
  }
}

/** Whether a response has an entity tag, and an encoding that is not Meridian's own. */
const isCodedFile = (headers: HeadersList): boolean =>
  headers.has("etag") && headers.has("content-encoding") && plainMeta(headers) === undefined;

const hasSegments = (headers: HeadersList, length: number): boolean =>
  segmentSetOf(headers, length, EDGE_LIMITS.entryBytes, { variant: "", tags: [] }) !== undefined;

/**
 * Wraps a source, and reports once whether its body fits an entry. Reports nothing if reading stops before that is
 * known.
 */
function measuring(source: ByteSource, report: Readonly<Record<"fits" | "exceeds", () => void>>): ByteSource {
  let length = 0;
  return {
    async read(max) {
      const chunk = await source.read(max);
      if (length > EDGE_LIMITS.entryBytes) return chunk;
      length += chunk?.byteLength ?? 0;
      if (chunk === undefined) report.fits();
      else if (length > EDGE_LIMITS.entryBytes) report.exceeds();
      return chunk;
    },
    cancel: () => source.cancel(),
  };
}
