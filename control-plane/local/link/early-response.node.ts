// Prevents the loss of a response that arrives before the end of its upload, such as a 413. A server that closes a
// connection with unread bytes resets it, and a sender that gives up at its first failed write never reads the response
// (RFC 9112 sections 9.5, 9.6). So senders read on, and servers close in stages. On Windows a reset also discards a
// response that has arrived but is unread, so reading on cannot always save it there.
// The front door responds to `Expect: 100-continue` itself, so a client sends even an upload that will be refused.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** How long the rest of an upload is read and discarded after its response has been sent. */
const LINGERING_MILLIS = 30_000;

/** Makes a socket discard what it cannot write. Its reader still gets what has arrived, and then the end or the error. */
export function readOnAfterFailedWrite(socket: Socket): Socket {
  const { _write: write, _writev: writev } = socket;
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, () => done());
  if (writev !== undefined) socket._writev = (chunks, done) => writev.call(socket, chunks, () => done());
  return socket;
}

/**
 * Lets a client finish its upload after the response was sent, for a limited time. Many clients read only after
 * uploading everything.
 */
export function lingerAfterResponse(request: IncomingMessage, response: ServerResponse): void {
  const { socket } = request;
  // Node's own listener closes a connection that is not kept alive, so this one has to come first.
  response.prependOnceListener("finish", () => {
    if (request.complete) return;
    const timer = setTimeout(() => socket.destroy(), LINGERING_MILLIS).unref();
    const stopTimer = (): void => {
      clearTimeout(timer);
      socket.off("close", stopTimer);
    };
    socket.once("close", stopTimer);
    request.once("end", () => socket.writableEnded || stopTimer());
    socket.destroySoon = () => void socket.end();
    request.unpipe().resume();
  });
}
