// Records the requests that reach origins, from a copy of the bytes on their links. So an origin keeps its address and
// gets exactly what it gets without a test. Node's HTTP server parses the copy, and its responses go nowhere.

import { createServer, type IncomingMessage } from "node:http";
import { Duplex } from "node:stream";
import { MiB } from "../../config/runtime/units.ts";
import type { Cluster } from "../local/cluster.node.ts";
import type { Tap } from "../local/link/link.node.ts";
import type { OriginRequest } from "./messages.ts";

/** The maximum number of requests that a run records. They take about 100 MB. */
const RECORDED_REQUESTS = 100_000;

/** Begins to record. The returned function lists all requests so far, and throws if there were too many. */
export function recordOriginRequests({ cables }: Cluster): () => readonly OriginRequest[] {
  const requests: OriginRequest[] = [];
  for (const [name, link] of cables.links) {
    const [, origin] = name.split(">origin:");
    if (origin === undefined) continue;
    link.tap = tapFor(({ method = "", url: path = "", headers }) => {
      const joined = Object.entries(headers).map(([header, value]) => [header, [value].flat().join(", ")]);
      if (requests.length <= RECORDED_REQUESTS)
        requests.push({ origin, method, path, headers: Object.fromEntries(joined) });
    });
  }
  return () => {
    if (requests.length <= RECORDED_REQUESTS) return requests;
    throw new Error(`A CDN for tests records at most ${RECORDED_REQUESTS} origin requests, and this one had more.`);
  };
}

function tapFor(record: (request: IncomingMessage) => void): Tap {
  // Parsing stops after a WebSocket's handshake, because its frames are not requests.
  const parser = createServer({ maxHeaderSize: MiB, keepAliveTimeout: 0 }, (request, response) => {
    record(request);
    request.resume().once("end", () => response.end());
  }).on("upgrade", (request, copy) => {
    record(request);
    copy.destroy();
  });
  parser.on("checkExpectation", (request, response) => parser.emit("request", request, response));
  return (sent) => {
    const copy = new Duplex({ read: () => undefined, write: (_response, _encoding, done) => done() });
    parser.emit("connection", copy);
    sent.on("data", (bytes) => copy.destroyed || copy.push(bytes)).once("close", () => copy.destroy());
  };
}
