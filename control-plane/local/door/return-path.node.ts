// Returns a response to the client: its head and its body, over the emulated distance. Headers are forwarded unchanged,
// as Latin-1 strings with one character per byte (RFC 9110 section 5.5), in their order and spelling. Decided: only the
// return path emulates a client's distance, by the whole round trip.

import type { ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { MEASURING_AGENT, ROUND_TRIP_HEADER } from "../../../config/runtime/metrics/measuring-agent.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { DelayStream } from "../link/delay-stream.node.ts";
import { endToEnd } from "./end-to-end-headers.ts";

export interface ResponseSource {
  /** The emulated round-trip time between the client and the responding server. */
  readonly roundTrip: Millis;
}

/** Returns a stream that writes to `client` after the emulated round trip. Destroying it aborts the response. */
export function wayBack(client: Writable, { roundTrip }: ResponseSource): Writable {
  if (roundTrip <= 0) return client;
  const way = new DelayStream(roundTrip);
  way.on("error", () => way.destroy());
  way.on("close", () => way.readableEnded || client.destroy());
  way.pipe(client);
  return way;
}

export interface ResponseHead {
  readonly status: number;
  readonly message: string | undefined;
  /** A flat list: name, value, name, value. */
  readonly headers: readonly string[];
}

/**
 * Begins a response. Returns the stream for its body; destroying that aborts the response. Throws, before anything is
 * sent, if Node cannot write the head.
 */
export function begin(response: ServerResponse, from: ResponseSource, head: ResponseHead): Writable {
  response.sendDate = false;
  const named = head.headers.findIndex((name, index) => index % 2 === 0 && name.toLowerCase() === "connection");
  const headers = lengthLast(endToEnd(head.headers, named < 0 ? undefined : head.headers[named + 1], []));
  // A reason phrase has no meaning (RFC 9112 section 4), so one that is not plain text is dropped.
  const message = /^[\t\x20-\x7e]+$/.test(head.message ?? "") ? head.message : "";
  const measured =
    response.req.headers["user-agent"] === MEASURING_AGENT ? [ROUND_TRIP_HEADER, `${from.roundTrip}`] : [];
  response.writeHead(head.status, message, [...measured, ...headers]);
  // Send the head together with an available body, but do not wait for a late one.
  setTimeout(() => response.writableEnded || response.destroyed || response.flushHeaders(), from.roundTrip);
  return wayBack(response, from);
}

/**
 * Moves `Content-Length` to the end: if `Content-Disposition` follows it, Node decodes that header and then refuses the
 * result. The order of different headers has no meaning (RFC 9110 section 5.3).
 */
export function lengthLast(headers: readonly string[]): string[] {
  const others: string[] = [];
  const lengths: string[] = [];
  for (let index = 0; index + 1 < headers.length; index += 2) {
    const name = headers[index] ?? "";
    (name.toLowerCase() === "content-length" ? lengths : others).push(name, headers[index + 1] ?? "");
  }
  return [...others, ...lengths];
}
