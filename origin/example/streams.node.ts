// The shop's streamed responses: the large file, event streams, slow and broken responses, and the echo of a request.
// Each handler writes to the response itself, as fast as the client reads, and stops when the client disconnects.

import { createHash } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { MiB } from "../../config/runtime/units.ts";
import { fillBytes } from "./large-file.ts";
import { plainPage } from "./pages.ts";
import { readRange } from "./reply.ts";

/** The maximum size of the large file; a request for more gets this size. */
const MAX_MIB = 1024;
const MAX_SLOW_MILLIS = 60_000;
const MAX_EVENTS = 3600;
const PIECE = 64 * 1024;

/** A number from the query, limited to `max`; `otherwise` if it is absent or invalid. */
function numberOf(url: URL, name: string, otherwise: number, max: number): number {
  const value = Number(url.searchParams.get(name) ?? otherwise);
  return Number.isFinite(value) ? Math.min(max, Math.max(0, value)) : otherwise;
}

/** `/files/large.bin?mib=`: deterministic bytes, whole or one part (RFC 9110 section 14). */
export async function sendLargeFile(url: URL, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const mib = Math.max(1, Math.floor(numberOf(url, "mib", 50, MAX_MIB)));
  const length = mib * MiB;
  const etag = `"large-${mib}"`;
  const headers = {
    "Content-Type": "application/octet-stream",
    "Accept-Ranges": "bytes",
    "Cache-Control": "public, max-age=3600",
    "Surrogate-Key": "files",
    "Last-Modified": "Mon, 05 Jan 2026 08:00:00 GMT",
    ETag: etag,
  };
  if (request.headers["if-none-match"] === etag) {
    response.writeHead(304, headers).end();
    return;
  }
  const range = readRange(request.headers, length, etag);
  if (range === "unsatisfiable") {
    response.writeHead(416, { "Content-Range": `bytes */${length}` }).end();
    return;
  }
  const { first, last } = range === "all" ? { first: 0, last: length - 1 } : range;
  const part = range === "all" ? {} : { "Content-Range": `bytes ${first}-${last}/${length}` };
  response.writeHead(range === "all" ? 200 : 206, { ...headers, ...part, "Content-Length": last - first + 1 });
  if (request.method !== "HEAD") await sendBytes(response, first, last);
  response.end();
}

async function sendBytes(response: ServerResponse, first: number, last: number): Promise<void> {
  const gone = new AbortController();
  response.on("close", () => gone.abort());
  for (let offset = first; offset <= last && !gone.signal.aborted; offset += PIECE) {
    const piece = new Uint8Array(Math.min(PIECE, last + 1 - offset));
    fillBytes(piece, offset);
    if (response.write(piece)) continue;
    // A reader that has disconnected never drains the buffer, so its closing also ends the wait.
    await once(response, "drain", { signal: gone.signal }).catch(() => response.destroy());
  }
}

/** `/slow?ms=`: an ordinary page, late. */
export async function sendSlowly(url: URL, response: ServerResponse): Promise<void> {
  const delay = numberOf(url, "ms", 2000, MAX_SLOW_MILLIS);
  await sleep(delay);
  response.writeHead(200, { "Content-Type": "text/html; charset=utf-8", "Cache-Control": "public, max-age=60" });
  response.end(plainPage("Good things take time", `This response took ${delay} ms, as requested.`));
}

/** `/stream?events=&ms=`: server-sent events, numbered. */
export async function sendEvents(url: URL, response: ServerResponse): Promise<void> {
  const [count, pause] = [numberOf(url, "events", 10, MAX_EVENTS), numberOf(url, "ms", 1000, MAX_SLOW_MILLIS)];
  response.writeHead(200, { "Content-Type": "text/event-stream", "Cache-Control": "no-store" });
  response.flushHeaders();
  for (let number = 1; number <= count && !response.destroyed; number++) {
    response.write(`id: ${number}\ndata: event ${number} of ${count}\n\n`);
    if (number < count) await sleep(pause);
  }
  response.end();
}

/** `/fail?how=reset|truncate`: responses that are aborted, before the headers or in the body. */
export async function breakOff(how: string, response: ServerResponse): Promise<void> {
  if (how === "truncate") {
    response.writeHead(200, {
      "Content-Type": "text/plain",
      "Content-Length": 1000,
      "Cache-Control": "public, max-age=60",
    });
    // The headers and the first half of the body must be sent before the connection is closed, or the client would see
    // neither.
    await new Promise((resolve) => response.write("x".repeat(500), resolve));
  }
  response.socket?.resetAndDestroy();
}

/** `/echo`: the request as the origin saw it. The body is counted and hashed as it arrives, never stored. */
export async function mirror(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const digest = createHash("sha256");
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.byteLength;
    digest.update(chunk);
  }
  const headers: [string, string][] = [];
  for (let index = 0; index + 1 < request.rawHeaders.length; index += 2) {
    headers.push([request.rawHeaders[index] ?? "", request.rawHeaders[index + 1] ?? ""]);
  }
  const seen = {
    method: request.method,
    target: request.url,
    fields: headers,
    bodyBytes: size,
    bodySha256: digest.digest("hex"),
  };
  response.writeHead(200, { "Content-Type": "application/json", "Cache-Control": "no-store" });
  response.end(`${JSON.stringify(seen, null, 2)}\n`);
}
