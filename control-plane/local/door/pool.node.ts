// The undici connection pool that a local run's proxies share. A connection returns to the pool after a complete
// response; if its request is aborted, it is reset, so that the target stops working on it.

import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { Agent, buildConnector } from "undici";
import { alsoAccepting } from "../../site/origin-address.node.ts";
import { LOCAL_LIMITS } from "../limits.ts";

/** One pool for all doors, created on first use. Idle connections do not keep the process alive. */
let pool: Agent | undefined;
export const openPool = (): Agent => {
  // The pool sets no timeouts, because the target has its own.
  pool ??= new Agent({
    allowH2: false,
    headersTimeout: 0,
    bodyTimeout: 0,
    maxHeaderSize: LOCAL_LIMITS.doorResponseHeadBytes,
    connect: (options, callback) =>
      connectorFor(options)(options, (...[error, socket]) => {
        // A failed connection has no socket, despite the types.
        if (error) callback(error, null);
        else if (socket) callback(null, resetsWhenDestroyed(socket));
      }),
  });
  return pool;
};

const connector = buildConnector({ allowH2: false });

const connectorFor = ({ protocol, hostname }: buildConnector.Options): buildConnector.connector =>
  protocol === "https:" ? buildConnector({ allowH2: false, checkServerIdentity: alsoAccepting(hostname) }) : connector;

/**
 * Resets, rather than closes, an aborted request's connection: the runtime at the other end would treat a close as the
 * end of the request and continue the work, up to the origin; it notices a reset at once.
 */
function resetsWhenDestroyed<Opened extends Socket>(socket: Opened): Opened {
  const destroy = socket.destroy.bind(socket);
  socket.destroy = (error) => {
    const isAbort = (error as NodeJS.ErrnoException | undefined)?.code === "UND_ERR_INFO";
    if (!isAbort || socket.destroyed || socket instanceof TLSSocket) return destroy(error);
    socket.destroy = destroy;
    // A reset emits no error, and without one undici would treat the response as complete.
    process.nextTick(() => socket.emit("error", error));
    return socket.resetAndDestroy();
  };
  return socket;
}

/** Ends the pooled connections, so that nothing waits for them at the end of a run. */
export function closePool(): void {
  const ended = pool?.destroy();
  pool = undefined;
  // The error is ignored, because pending requests report it themselves.
  ended?.catch(() => undefined);
}
