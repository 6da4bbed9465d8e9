// One isolate with shards, hub and edge of a region, in front of an origin whose responses can hang, and its live heap
// by the runtime's inspector.

import { connect, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare, NoOpLog } from "miniflare";
import { Pool } from "undici";
import { KiB, MiB } from "../../../config/runtime/units.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { COMPATIBILITY } from "../../../control-plane/local/bundle/bundle.node.ts";
import { bundleOnce } from "../../fixtures/bundle-once.node.ts";
import { serveFilm } from "../../fixtures/film-origin.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { startServer } from "../../fixtures/local-server.node.ts";

export interface Isolate {
  /** The `Host` that `get` sends. */
  readonly host: string;
  /** Sends requests for these paths, a few at a time, and returns how many had the status 200. */
  get(paths: readonly string[], onBytes?: (count: number) => void): Promise<number>;
  post(path: string, body: unknown): Promise<number>;
  /** Sends requests and reads only the beginning of their responses. Resolves when all have begun. */
  leaveOpen(paths: readonly string[], headers?: string, host?: string): Promise<unknown>;
  /** Closes the connections of those requests. */
  closeOpen(): void;
  /** Bytes that requests in progress hold, as the isolate counts them. */
  flightBytes(): Promise<number>;
  /** Bytes of the heap without garbage, with buffers outside it. A reading below `enough` saves further collections. */
  liveBytes(enough?: number, maxReadings?: number): Promise<number>;
  stop(): Promise<void>;
}

/** However slow the machine is, requests that hang do not open the breaker. */
const GENEROUS_LIMITS = { maxConcurrent: 256, maxQueued: 10_000, queueTimeoutSeconds: 600, headerTimeoutSeconds: 600 };

/** More than the system buffers for a client that reads nothing. */
const UNFINISHED = Buffer.alloc(8 * MiB);

/**
 * The origin's responses by the first part of the path: `/object/N` has 600 bytes or 60 KB; `/body/N` and `/text/N`
 * stop in the middle; `/nothing/N` never comes; `/film/N` has 40 MiB.
 */
const startOrigin = () =>
  startServer((request, response) => {
    const [, kind, text] = (request.url ?? "").split("/");
    const number = Number(text);
    const headers = { "cache-control": "max-age=600", "cache-tag": `object-${number}, all` };
    if (kind === "object") {
      const body = Buffer.alloc(number % 2 === 0 ? 600 : 60_000, "o");
      response.writeHead(200, { ...headers, "content-type": "image/png", "content-length": body.length }).end(body);
    } else if (kind === "body") {
      response.writeHead(200, { ...headers, "content-length": UNFINISHED.byteLength + 1 }).write(UNFINISHED);
    } else if (kind === "film") {
      serveFilm(request, response);
    } else if (kind === "text") {
      response.writeHead(200, { ...headers, "content-type": "text/html" }).write(Buffer.alloc(256 * KiB, "text "));
    }
  });

export async function startIsolate(shards: number): Promise<Isolate> {
  const origin = await startOrigin();
  const port = await freeFrontDoor();
  const [unused, inspectorPort] = [port + 1, port + 2];
  const script = fileURLToPath(new URL("./full.worker.ts", import.meta.url));
  const config = {
    origins: {
      site: { url: origin.url, shield: "weur", ...GENEROUS_LIMITS },
      // Requests that get no response must not take the places of these.
      bodies: { url: origin.url, shield: "weur", ...GENEROUS_LIMITS },
    },
    regions: { weur: { shards } },
    // Copies would depend on how fast the requests are; `/fill` makes them.
    routes: [
      { name: "bodies", match: { paths: ["/text/*", "/body/*"] }, origin: "bodies", edgeCache: "never" },
      { name: "films", match: { paths: ["/film/*"] }, origin: "site" },
      { name: "all", origin: "site", edgeCache: "never" },
    ],
  };
  // As on the platform, new objects count towards the limit. The local run gives them extra room.
  process.env.MINIFLARE_WORKERD_V8_FLAGS ??= "--max-heap-size=128 --initial-old-space-size=4";
  const miniflare = new Miniflare(
    convertV4MiniflareOptions({
      host: "127.0.0.1",
      port: unused,
      inspectorPort,
      cf: false,
      log: new NoOpLog(),
      workers: [
        {
          name: "full",
          modules: [{ type: "ESModule", path: "worker.js", contents: await bundleOnce(script) }],
          compatibilityDate: COMPATIBILITY.date,
          compatibilityFlags: [...COMPATIBILITY.flags],
          bindings: {
            CLUSTER_KEY: "b".repeat(43),
            API_TOKENS: "[]",
            VERSION: { id: "one" },
            MERIDIAN_CONFIG: compiledText(config),
            // An isolate holds the most if its shards send every request themselves.
            MERIDIAN_CONNECTIONS: "unlimited",
          },
          durableObjects: {
            SHARD: { className: "Shard", useSQLite: true, unsafePreventEviction: true },
            HUB: { className: "Hub", useSQLite: true },
            METER: { className: "Meter", useSQLite: true },
          },
          unsafeDirectSockets: [{ host: "127.0.0.1", port }],
        },
      ],
    }),
  );
  await miniflare.ready;
  const pool = new Pool(`http://127.0.0.1:${port}`, { connections: 16 });
  const open: Socket[] = [];

  const get = async (path: string, onBytes?: (count: number) => void): Promise<number> => {
    const { statusCode, body } = await pool.request({ path, method: "GET" });
    for await (const chunk of body) onBytes?.(chunk.byteLength);
    return statusCode;
  };
  // The runtime responds to its inspector only after the isolate's first request.
  await get("/object/0");
  const inspector = await inspect(inspectorPort);
  const heapBytes = async (): Promise<number> => {
    const { usedSize, embedderHeapUsedSize, backingStorageSize } = await inspector.call("Runtime.getHeapUsage");
    return usedSize + embedderHeapUsedSize + backingStorageSize;
  };
  const flightBytes = async (): Promise<number> => {
    const { body } = await pool.request({ path: "/flights", method: "GET" });
    return Number(await body.text());
  };
  // The runtime collects only after the isolate has next run some code, which an idle isolate never does.
  const collectGarbage = async (): Promise<void> => {
    const collected = inspector.call("HeapProfiler.collectGarbage").then(() => true);
    while (!(await Promise.race([collected, flightBytes().then(() => false)])));
  };
  const closeOpen = (): void => {
    for (const socket of open.splice(0)) socket.resetAndDestroy();
  };
  return {
    host: `127.0.0.1:${port}`,
    closeOpen,
    flightBytes,
    async get(paths, onBytes) {
      const statuses = await Promise.all(paths.map((path) => get(path, onBytes)));
      return statuses.filter((status) => status === 200).length;
    },
    async post(path, body) {
      const response = await pool.request({ path, method: "POST", body: JSON.stringify(body) });
      await response.body.text();
      return response.statusCode;
    },
    leaveOpen: (paths, headers = "", host = "site.test") =>
      Promise.all(
        paths.map((path) => {
          const socket = connect(port, "127.0.0.1");
          socket.on("error", () => undefined);
          socket.write(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`);
          open.push(socket);
          return new Promise<void>((resolve) => socket.once("readable", resolve));
        }),
      ),
    async liveBytes(enough = 0, maxReadings = 5) {
      // A reading includes the garbage that moving bodies leave after the collection: megabytes on a busy machine.
      // Garbage only adds, so the least of several readings is nearest to what the isolate holds.
      const withGarbage = await heapBytes();
      if (withGarbage < enough) return withGarbage;
      let min = Number.POSITIVE_INFINITY;
      for (let readings = 0; readings < maxReadings && min >= enough; readings++) {
        await collectGarbage();
        min = Math.min(min, await heapBytes());
      }
      return min;
    },
    async stop() {
      closeOpen();
      inspector.close();
      await pool.destroy();
      await miniflare.dispose();
      origin.stop();
    },
  };
}

interface HeapUsage {
  readonly usedSize: number;
  readonly embedderHeapUsedSize: number;
  readonly backingStorageSize: number;
}

/** The inspector of the worker's isolate; the runtime has others for its own workers. */
async function inspect(port: number) {
  const targets = (await (await fetch(`http://127.0.0.1:${port}/json/list`)).json()) as {
    readonly webSocketDebuggerUrl: string;
  }[];
  const target = targets.find(({ webSocketDebuggerUrl }) => webSocketDebuggerUrl.endsWith(":full"));
  if (target === undefined) throw new Error("the runtime has no inspector for the worker");
  const socket = new WebSocket(target.webSocketDebuggerUrl);
  await new Promise((resolve, reject) => {
    socket.onopen = resolve;
    socket.onerror = reject;
  });
  const waiting = new Map<number, { resolve(usage: HeapUsage): void; reject(cause: Error): void }>();
  socket.onmessage = ({ data }) => {
    const { id, result } = JSON.parse(String(data)) as { readonly id: number; readonly result: HeapUsage };
    waiting.get(id)?.resolve(result);
  };
  socket.onclose = () => {
    for (const { reject } of waiting.values()) reject(new Error("the runtime has exited"));
  };
  let last = 0;
  return {
    call: (method: string): Promise<HeapUsage> =>
      new Promise((resolve, reject) => {
        last += 1;
        waiting.set(last, { resolve, reject });
        socket.send(JSON.stringify({ id: last, method, params: {} }));
      }),
    close: () => socket.close(),
  };
}
