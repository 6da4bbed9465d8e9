// Sends a test's request to the front door, as a browser would. It avoids `fetch`, which cannot set `Host`, adds the
// headers of a script, and is often mocked in tests. Like `fetch`, it decodes the body. It follows no redirect.

import { once } from "node:events";
import { type IncomingMessage, request as sendHttp } from "node:http";
import { pipeline, Readable, type Transform } from "node:stream";
import { createBrotliDecompress, createUnzip } from "node:zlib";
import { SCHEME_HEADER } from "../../config/rpc/client-assertion.ts";
import { BROWSER_LANGUAGE } from "../../config/runtime/http/browser-headers.ts";
import { MiB } from "../../config/runtime/units.ts";

/**
 * The default headers of a test's request. Users' tests depend on them, so they are not updated with Chrome.
 */
export const BROWSER_HEADERS: Readonly<Record<string, string>> = {
  accept:
    "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7",
  "accept-encoding": "gzip, deflate, br",
  "accept-language": BROWSER_LANGUAGE,
  "user-agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
};

const DECODERS: ReadonlyMap<string, () => Transform> = new Map([
  ["br", createBrotliDecompress],
  ["gzip", createUnzip],
  ["deflate", createUnzip],
]);

/**
 * Sends a request to the front door at `door`. The request's URL gives the scheme, the host, the path and the query.
 */
export async function send(door: string, request: Request): Promise<Response> {
  const { method, signal } = request;
  const { origin, protocol, host, pathname, search } = new URL(request.url);
  const body = request.body === null ? undefined : Buffer.from(await request.arrayBuffer());
  const headers = {
    ...BROWSER_HEADERS,
    // Browsers request ranges without an encoding (Fetch Standard, "HTTP-network-or-cache fetch").
    ...(request.headers.has("range") && { "accept-encoding": "identity" }),
    ...(body !== undefined && { "content-length": body.byteLength }),
    // A request for the front door's own address claims no scheme. Otherwise a route might redirect it to https, which
    // that address lacks.
    ...(origin !== door && { [SCHEME_HEADER]: protocol.slice(0, -1) }),
    host,
    ...Object.fromEntries(request.headers),
  };
  const sent = sendHttp(door, { method, path: pathname + search, headers, signal, agent: false, maxHeaderSize: MiB });
  // Errors after the response's headers are reported by the body's stream instead.
  sent.on("error", () => undefined).end(body);
  const [incoming] = (await once(sent, "response")) as [IncomingMessage];
  const { statusCode: status = 0, headersDistinct } = incoming;
  const lines = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): [string, string] => [name, value]),
  );
  const hasBody = method !== "HEAD" && ![204, 205, 304].includes(status);
  if (!hasBody) incoming.resume();
  const response = new Response(hasBody ? bodyOf(incoming) : null, { status, headers: lines });
  return Object.defineProperty(response, "url", { value: request.url });
}

function bodyOf(incoming: IncomingMessage): ReadableStream<Uint8Array> {
  const decoder = incoming.statusCode === 206 ? undefined : DECODERS.get(incoming.headers["content-encoding"] ?? "");
  // The callback ignores errors, because the decoder's stream passes them to its reader.
  const decoded = decoder === undefined ? incoming : pipeline(incoming, decoder(), () => undefined);
  return Readable.toWeb(decoded) as ReadableStream<Uint8Array>;
}
