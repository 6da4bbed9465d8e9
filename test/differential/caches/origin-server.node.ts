// One HTTP server on 127.0.0.1 for the origins of all sites. A request's host name selects its site.

import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { brotliCompressSync, constants, gzipSync, zstdCompressSync } from "node:zlib";
import { STRANGER_ADDRESS } from "../../../edge/request/forwarded.ts";
import { startServer } from "../../fixtures/local-server.node.ts";
import type { Origin } from "../origin.ts";
import { seedIn } from "../sites/site.ts";
import { headersOf } from "./client.node.ts";

const ENCODERS: Readonly<Record<string, (plain: string) => Buffer>> = {
  // The default quality is meant for files that are compressed once.
  br: (plain) => brotliCompressSync(plain, { params: { [constants.BROTLI_PARAM_QUALITY]: 4 } }),
  gzip: gzipSync,
  zstd: zstdCompressSync,
};

export interface OriginServer {
  readonly port: number;
  stop(): void;
}

/** Serves these origins, which are given by seed. */
export async function serveOrigins(origins: ReadonlyMap<number, Origin>): Promise<OriginServer> {
  // Idle connections stay open, because a POST that meets a closing one cannot be repeated.
  const server = await startServer(
    createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => {
      const origin = origins.get(seedIn(incoming.headers.host ?? ""));
      if (origin === undefined) outgoing.writeHead(421).end();
      else void respond(origin, incoming, outgoing);
    }),
  );
  return { port: server.port, stop: server.stop };
}

async function respond(origin: Origin, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
  const requestHeaders = headersOf(incoming);
  const { status, headers, body } = origin.respond({
    method: incoming.method ?? "",
    target: incoming.url ?? "",
    headers: requestHeaders,
    address: requestHeaders["x-forwarded-for"]?.split(",", 1).find((address) => address !== STRANGER_ADDRESS),
    country: requestHeaders["meridian-country"],
  });
  await sleep(origin.site.delayMillis);
  const encode = ENCODERS[headers["content-encoding"] ?? ""];
  const bytes = encode?.(body) ?? Buffer.from(body);
  const { "content-length": plainLength, ...others } = headers;
  // A server does not compress a body only to tell its length in response to a HEAD.
  const encodedLength = incoming.method === "HEAD" ? undefined : `${bytes.length}`;
  const length = encode === undefined ? plainLength : encodedLength;
  const hasLength = origin.site.framing === "length" && length !== undefined;
  outgoing.writeHead(status, hasLength ? { ...others, "content-length": length } : others);
  outgoing.write(bytes.subarray(0, bytes.length >> 1));
  outgoing.end(bytes.subarray(bytes.length >> 1));
}
