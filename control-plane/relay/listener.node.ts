// The relay's socket: it passes each request on as soon as it has arrived, and writes the responses in order. A request
// counts even if its client has already left, because most programs do not care about the response.

import { once } from "node:events";
import { STATUS_CODES } from "node:http";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { PURGE_METHODS } from "./purge-forms.ts";
import { type ReadHead, readHead } from "./request-head.ts";

/** The maximum number of open connections. Each may buffer one request's head. */
const MAX_CONNECTIONS = 1_024;
/** How long a silent connection stays open. */
const IDLE_MILLIS = 60_000;

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** The relay's response: a status, and a body of one line. */
export interface RelayResponse {
  readonly status: number;
  readonly text: string;
  /** The body's media type; plain text if absent. */
  readonly type?: "application/json";
}

/** A parsed request, or the reason why it is unreadable. */
export type Received = Exclude<ReadHead, { kind: "incomplete" }>;

/** Handles a request. It must not reject. */
export type Handler = (received: Received) => Promise<RelayResponse>;

export interface Listener {
  readonly address: ListenAddress;
  close(): void;
}

/** Starts to listen. Rejects with the system's error, such as EADDRINUSE. `onError` gets later ones. */
export async function listen(at: ListenAddress, handle: Handler, onError: (error: Error) => void): Promise<Listener> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    sockets.add(socket.on("close", () => sockets.delete(socket)));
    serve(socket, handle);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(at), "listening");
  server.on("error", onError).on("drop", () => onError(new Error(`more than ${MAX_CONNECTIONS} connections`)));
  const { address: host, port } = server.address() as AddressInfo;
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { address: { host, port }, close };
}

function serve(socket: Socket, handle: Handler): void {
  /** The input that is not parsed yet; undefined after the connection's last request. */
  let received: string | undefined = "";
  let responded = Promise.resolve();
  const end = (): void => {
    received = undefined;
    void responded.then(() => socket.end());
  };
  const take = (request: Received): void => {
    const connection = request.kind === "head" ? request.head.connection : "close";
    responded = Promise.all([handle(request), responded]).then(([response]) => {
      const isHead = request.kind === "head" && request.head.method === "HEAD";
      // Stops reading from a client that reads no responses, so that they do not pile up in memory.
      if (socket.writable && !socket.write(responseOf(response, connection, isHead ? "head" : "whole"))) socket.pause();
    });
    if (connection === "close") end();
  };
  socket.setEncoding("latin1").setTimeout(IDLE_MILLIS, () => socket.destroy());
  socket.on("drain", () => socket.resume()).on("end", end);
  // Socket errors are ignored: a client that resets its connection loses only its response.
  socket.on("error", () => socket.destroy());
  socket.on("data", (text: string) => {
    if (received !== undefined) received += text;
    while (received !== undefined) {
      const read = readHead(received);
      if (read.kind === "incomplete") return;
      if (read.kind === "head") received = received.slice(read.length);
      take(read);
    }
  });
}

function responseOf({ status, text, type }: RelayResponse, connection: string, extent: "head" | "whole"): string {
  return [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    `Content-Type: ${type ?? "text/plain; charset=utf-8"}`,
    "X-Content-Type-Options: nosniff",
    `Content-Length: ${Buffer.byteLength(text) + 1}`,
    `Connection: ${connection}`,
    ...(status === 405 ? [`Allow: ${PURGE_METHODS.join(", ")}`] : []),
    "",
    extent === "head" ? "" : `${text}\n`,
  ].join("\r\n");
}
