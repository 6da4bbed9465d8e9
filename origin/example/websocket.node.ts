// The example origin's WebSocket: it sends every message back, as text or as bytes like the original. It agrees on no
// subprotocol and no compression.

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocketServer } from "ws";

/** A longer message closes the connection. */
const MAX_BYTES = 1 << 20;

const server = new WebSocketServer({ noServer: true, maxPayload: MAX_BYTES, handleProtocols: () => false });

/** Completes the handshake and echoes messages until either side closes. */
export function echoWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer): void {
  server.handleUpgrade(request, socket, head, (client) => {
    client.on("message", (data, binary) => client.send(data, { binary }));
    // The library has already sent the client the error's code. Without a listener, the error would end the process.
    client.on("error", () => undefined);
  });
}
