// The example origin's server: counts each request, calls its handler, and sends the response. The origin is a small
// shop with everything that a site behind a CDN needs, including slow and failing resources to try.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { conditional, type Reply } from "./reply.ts";
import { Shop } from "./shop.node.ts";
import { MAX_FORM_BYTES } from "./storefront.ts";
import { breakOff, mirror, sendEvents, sendLargeFile, sendSlowly } from "./streams.node.ts";
import { echoWebSocket } from "./websocket.node.ts";

/** How much of a form that is too large is read before the connection is closed. */
const MAX_DROPPED_BYTES = 64 << 20;

/**
 * Creates a server for the shop; `listen` opens it. Several servers may share one shop, and each can fail separately.
 */
export function createExampleOrigin(shop = new Shop()): Server {
  let isDown = false;
  // A WebSocket request for any other path gets the ordinary page (RFC 9110 section 7.8).
  const shouldUpgradeCallback = ({ url = "/" }: IncomingMessage) => /^\/ws(?:[/?]|$)/.test(url);
  const server = createServer({ shouldUpgradeCallback }, async (request, response) => {
    const [, order] = /^\/admin\/(down|up)$/.exec(request.url ?? "") ?? [];
    if (order !== undefined && request.method === "POST") {
      isDown = order === "down";
      return void response.writeHead(204).end();
    }
    if (isDown) return void response.destroy();
    try {
      await serve(shop, request, response);
    } catch (error) {
      // Readers may disconnect at any time; for any other error the closed connection notifies the client.
      if (!response.destroyed) console.error(`${request.method} ${request.url}: ${(error as Error).message}`);
      response.destroy();
    }
  });
  server.on("upgrade", (request: IncomingMessage, socket, head: Buffer) => {
    if (isDown) return void socket.destroy();
    shop.log.count(request.url ?? "/", "UPGRADE");
    echoWebSocket(request, socket, head);
  });
  return server;
}

async function serve(shop: Shop, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const target = request.url ?? "/";
  const method = request.method ?? "GET";
  // A target in absolute form has its own authority, which is ignored here.
  const url = URL.parse(target, "http://origin") ?? new URL("http://origin/");
  if (!url.pathname.startsWith("/admin/")) shop.log.count(target, method);
  switch (url.pathname) {
    case "/files/large.bin":
      return sendLargeFile(url, request, response);
    case "/slow":
      return sendSlowly(url, response);
    case "/stream":
      return sendEvents(url, response);
    case "/echo":
      return mirror(request, response);
  }
  const how = url.pathname === "/fail" ? url.searchParams.get("how") : null;
  if (how !== null) return breakOff(how, response);
  const body = await readForm(request);
  if (body === undefined) {
    write(response, { status: 413, headers: [["Connection", "close"]], body: "" });
    return;
  }
  const reply = shop.respond({ method, url, headers: request.headers, body });
  write(response, method === "GET" || method === "HEAD" ? conditional(reply, request.headers) : reply);
}

/**
 * The whole body as text. Undefined if the body is too large; the rest is then discarded, so that the client gets the
 * error response.
 */
async function readForm(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.byteLength;
    if (size > MAX_DROPPED_BYTES) return undefined;
    if (size <= MAX_FORM_BYTES) chunks.push(chunk);
  }
  if (size > MAX_FORM_BYTES) return undefined;
  return Buffer.concat(chunks).toString("utf8");
}

function write(response: ServerResponse, reply: Reply): void {
  const length = Buffer.byteLength(reply.body);
  const lengthHeader = reply.status === 304 || reply.status === 204 ? [] : ["Content-Length", String(length)];
  response.writeHead(reply.status, [...reply.headers.flat(), ...lengthHeader]);
  response.end(reply.body);
}
