// Sends a command's requests with Node's own HTTP client, without a proxy. Loading undici, or `fetch`, which is a copy
// of it, takes longer than most commands' work. `fetch` also refuses some ports, adds a browser's headers, and hides
// error codes.

import { lookup } from "node:dns";
import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import type { LookupFunction } from "node:net";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type { ReceivedResponse, SentRequest } from "./transport.web.ts";

export const CONNECT_MILLIS = 5_000;
/** How long an idle connection stays open. It is short, so that the server does not close one that is being reused. */
export const IDLE_MILLIS = 1_000;

export interface Connections {
  /** Follows no redirect. Rejects with the signal's reason, or with an error that has a `code`. */
  readonly send: (url: string, request: Omit<SentRequest, "redirect">) => Promise<ReceivedResponse>;
  readonly close: () => Promise<void>;
}

/**
 * Resolves every name under `localhost` to this machine (RFC 6761 section 6.3), as browsers and curl do and many
 * systems do not.
 */
const lookUp: LookupFunction = (hostname, options, callback) =>
  lookup(/\.localhost$/i.test(hostname) ? "localhost" : hostname, options, callback);

/** Connections to the server at `origin`. */
export function directConnections(origin: string): Connections {
  const isSecure = /^https:/i.test(origin);
  // An `import` would read every export of `node:http`, and its `WebSocket` loads Node's copy of undici.
  const http = isSecure ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
  const agent: Agent = new http.Agent({ keepAlive: true, timeout: IDLE_MILLIS, lookup: lookUp });
  return {
    send: (url, { method, headers, body, signal }) =>
      new Promise((resolve, reject) => {
        signal.throwIfAborted();
        const request = http.request(url, { method, headers, agent });
        let open: ClientRequest | IncomingMessage = request;
        limitConnecting(request, isSecure ? "secureConnect" : "connect");
        // Node's own `signal` option would replace the reason, which tells a timeout from other errors.
        signal.addEventListener("abort", () => open.destroy(signal.reason), { once: true });
        request.on("error", reject).on("response", (response) => {
          open = response;
          resolve(receivedResponse(response.statusCode ?? 0, response.headers, response));
        });
        request.end(body);
      }),
    close: async () => agent.destroy(),
  };
}

/** Calls a server on this machine. The global `fetch` would pass the environment's proxy, and show it the token. */
export const fetchLocal = (url: string, init: Partial<SentRequest> = {}): Promise<ReceivedResponse> => {
  const { method = "GET", signal = new AbortController().signal } = init;
  return directConnections(url).send(url, {
    ...init,
    method,
    signal,
    headers: { ...init.headers, connection: "close" },
  });
};

/** The option with which a `MeridianClient` calls this machine. The client uses no more of `fetch` than this has. */
export const DIRECT = { fetch: fetchLocal as unknown as typeof fetch };

/** Fails a request whose connection does not open in time. The code is undici's, as it is behind a proxy. */
function limitConnecting(request: ClientRequest, opened: "connect" | "secureConnect"): void {
  request.once("socket", (socket) => {
    if (request.reusedSocket) return;
    const late = Object.assign(new Error(`no connection within ${CONNECT_MILLIS} ms`), {
      code: "UND_ERR_CONNECT_TIMEOUT",
    });
    const timer = setTimeout(() => request.destroy(late), CONNECT_MILLIS);
    for (const event of [opened, "close"]) socket.once(event, () => clearTimeout(timer));
  });
}

/** Presents a response of Node's or undici's client like one of `fetch`. */
export function receivedResponse(
  status: number,
  headers: Readonly<Record<string, string | string[] | undefined>>,
  body: Readable,
): ReceivedResponse {
  // Ignores the error that the stream reports when a reader stops before the end.
  body.on("error", () => undefined);
  return {
    status,
    headers: { get: (name) => headers[name]?.toString() ?? null },
    text: () => text(body),
    get body() {
      return ReadableStream.from<Uint8Array>(body);
    },
  };
}
