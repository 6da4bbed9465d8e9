// Sends a visitor's request to a cache on 127.0.0.1. It adds no headers, does not respell the target, and connects from
// the visitor's own loopback address. Linux has all of 127.0.0.0/8; other systems need aliases.

import { once } from "node:events";
import { type IncomingMessage, request as open } from "node:http";
import { buffer } from "node:stream/consumers";
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from "node:zlib";
import type { HeaderRecord, Request, Response } from "../messages.ts";

/** Ends an exchange that hangs, so that it is reported with its site. */
const TIMEOUT_MILLIS = 45_000;

const DECODERS: Readonly<Record<string, (encoded: Buffer) => Buffer>> = {
  br: brotliDecompressSync,
  gzip: gunzipSync,
  zstd: zstdDecompressSync,
};

/** A message's headers. Repeated ones are joined. */
export const headersOf = ({ headers }: IncomingMessage): HeaderRecord =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, String(value)]));

/** The decoded response. If the exchange breaks, the status is 0 and the body is the error. */
export async function send(port: number, request: Request, added: HeaderRecord): Promise<Response> {
  const outgoing = open({
    host: "127.0.0.1",
    port,
    localAddress: request.address,
    agent: false,
    method: request.method,
    path: request.target,
    headers: { ...request.headers, ...added },
    signal: AbortSignal.timeout(TIMEOUT_MILLIS),
  });
  try {
    const [incoming] = (await once(outgoing.end(), "response")) as [IncomingMessage];
    outgoing.on("error", (error) => incoming.destroy(error));
    const headers = headersOf(incoming);
    const bytes = await buffer(incoming);
    const encoding = headers["content-encoding"];
    const isAccepted = encoding !== undefined && request.headers["accept-encoding"]?.includes(encoding);
    const decode = isAccepted && bytes.length > 0 ? DECODERS[encoding] : undefined;
    return { status: incoming.statusCode ?? 0, headers, body: (decode?.(bytes) ?? bytes).toString() };
  } catch (error) {
    return { status: 0, headers: {}, body: String(error) };
  }
}
