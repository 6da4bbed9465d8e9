// Reports the purge requests that a site sends to the front door, all of which are refused. Node's parser knows
// `PURGE`, but not `BAN` or `PURGEKEYS`, so those never reach an edge. Nor does a `PURGE` whose sender leaves at once.
// Invariant: nothing here purges, and no such request reaches an origin.

import { type IncomingMessage, request } from "node:http";
import {
  isPurgeMethod,
  RELAY_ADVICE,
  reportedMethod,
  SENT_METHOD_HEADER,
} from "../../../config/runtime/http/purge-methods.ts";

/** How many different purge methods, such as `BAN`, one run reports on the screen. Real senders use two or three. */
const NOTICED_METHODS = 8;
/**
 * The timeout for reporting a refused purge to an edge, which counts it. At most `COUNTED_AT_ONCE` reports run at a
 * time; further purges go uncounted.
 */
const COUNTING_MILLIS = 5_000;
const COUNTED_AT_ONCE = 16;

/** A site's purge request, such as `BAN`, that arrived at the front door but reached no edge. */
export interface UnseenPurge {
  readonly method: string;
  readonly target: string;
  readonly host: string | undefined;
}

/** Parses a purge request from bytes that Node's parser rejected; undefined if they are something else. */
export function purgeIn(packet: Buffer | undefined): UnseenPurge | undefined {
  const head = packet?.toString("latin1") ?? "";
  const [, method = "", target = ""] = /^(\S+) ([!-~]+) HTTP\/1\.[01]\r?\n/.exec(head) ?? [];
  return isPurgeMethod(method) ? { method, target, host: /^host: *([!-~]+)/im.exec(head)?.[1] } : undefined;
}

/**
 * Describes a `PURGE` request whose client has disconnected. Undefined for other methods, and for the requests of
 * `purgeCounter`.
 */
export const abandonedPurge = ({ method, url = "/", headers }: IncomingMessage): UnseenPurge | undefined =>
  method === "PURGE" && !(SENT_METHOD_HEADER in headers) ? { method, target: url, host: headers.host } : undefined;

/**
 * Returns a function that makes an edge count a purge request which never reached it. The function sends a `PURGE` in
 * its place to the door at `port`.
 */
export function purgeCounter(): (purge: UnseenPurge, port: number) => void {
  let open = 0;
  return ({ method, target, host }, port) => {
    if (open >= COUNTED_AT_ONCE) return;
    open += 1;
    const headers = { [SENT_METHOD_HEADER]: method, ...(host !== undefined && { host }) };
    const signal = AbortSignal.timeout(COUNTING_MILLIS);
    request({ host: "127.0.0.1", port, method: "PURGE", path: target, headers, agent: false, signal })
      .on("response", (response) => response.resume())
      // A failure is harmless: the client was already refused, and the count is only an estimate.
      .on("error", () => undefined)
      .on("close", () => {
        open -= 1;
      })
      .end();
  };
}

/**
 * Returns a function to call with each request at the front door. It reports the first purge request of each method.
 */
export function purgeNotices(
  onNotice: (text: string) => void,
): (request: Pick<IncomingMessage, "method" | "url" | "headers">) => void {
  const noticed = new Set<string>();
  return ({ method, url = "/", headers }) => {
    if (method !== "PURGE") return;
    const sent = reportedMethod(method, headers[SENT_METHOD_HEADER]?.toString());
    if (noticed.has(sent) || noticed.size >= NOTICED_METHODS) return;
    noticed.add(sent);
    onNotice(`${sent} ${url.split("?", 1)[0]} was refused, so nothing was purged. ${RELAY_ADVICE}`);
  };
}
