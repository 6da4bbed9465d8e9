// Makes a site's purges at the front door known, although all are refused. Node's parser knows `PURGE`, but not `BAN` or
// `PURGEKEYS`, so those never reach an edge. Nor does a `PURGE` whose sender leaves at once. Invariant: nothing
// here purges, and no such request reaches an origin.

import { type IncomingMessage, request } from "node:http";
import {
  isPurgeMethod,
  RELAY_ADVICE,
  reportedMethod,
  SENT_METHOD_HEADER,
} from "../../../config/runtime/http/purge-methods.ts";

/** Methods that one run reports on the screen, each once. Real senders use two or three. */
const NOTICED_METHODS = 8;
/** How long an edge may take to count a purge, and how many are counted at once. Further ones are only refused. */
const COUNTING_MILLIS = 5_000;
const COUNTED_AT_ONCE = 16;

/** A purge that no edge has seen. */
export interface UnseenPurge {
  readonly method: string;
  readonly target: string;
  readonly host: string | undefined;
}

/** The purge in the bytes that Node's parser rejected; undefined if they are something else. */
export function purgeIn(packet: Buffer | undefined): UnseenPurge | undefined {
  const head = packet?.toString("latin1") ?? "";
  const [, method = "", target = ""] = /^(\S+) ([!-~]+) HTTP\/1\.[01]\r?\n/.exec(head) ?? [];
  return isPurgeMethod(method) ? { method, target, host: /^host: *([!-~]+)/im.exec(head)?.[1] } : undefined;
}

/** The purge in a request whose client has left; undefined if it is none, or was itself sent to be counted. */
export const abandonedPurge = ({ method, url = "/", headers }: IncomingMessage): UnseenPurge | undefined =>
  method === "PURGE" && !(SENT_METHOD_HEADER in headers) ? { method, target: url, host: headers.host } : undefined;

/** Returns a function that has an edge count such a purge, by sending a `PURGE` in its place to the door at `port`. */
export function purgeCounter(): (purge: UnseenPurge, port: number) => void {
  let open = 0;
  return ({ method, target, host }, port) => {
    if (open >= COUNTED_AT_ONCE) return;
    open += 1;
    const headers = { [SENT_METHOD_HEADER]: method, ...(host !== undefined && { host }) };
    const signal = AbortSignal.timeout(COUNTING_MILLIS);
    request({ host: "127.0.0.1", port, method: "PURGE", path: target, headers, agent: false, signal })
      .on("response", (response) => response.resume())
      // The client has its refusal, and the count is an estimate.
      .on("error", () => undefined)
      .on("close", () => {
        open -= 1;
      })
      .end();
  };
}

/** Returns a function for each request at the front door, which reports the first purge with each method. */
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
