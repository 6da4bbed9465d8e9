// One region of the local run, and beside it the floor (floor.worker.ts). A benchmark gives
// both the same work in turns, and compares the processor time that their processes take for it. The origin and the
// clients run in this process, and are not counted.

import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare, NoOpLog } from "miniflare";
import { bundleWorker, COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { closeDoor, openOn } from "../../control-plane/local/door/door.node.ts";
import { listProcesses, type Process } from "../../control-plane/local/supervision/processes.node.ts";
import { freePort } from "../fixtures/free-ports.node.ts";
import { isRuntime, type Placement, startLocalRun } from "./local-run.node.ts";

/** Where requests go, and the processes that work for them. */
export interface Side {
  readonly url: string;
  readonly processes: readonly Process[];
}

export interface Sides {
  readonly floor: Side;
  readonly frontDoor: Side;
  stop(): Promise<void>;
}

/** The origin has N bytes at /bytes/N. */
export async function startSides(placement?: Placement): Promise<Sides> {
  const origin = createServer(({ url = "" }, response) => {
    const body = randomBytes(Number(/^\/bytes\/(\d+)/.exec(url)?.[1] ?? 0));
    response.writeHead(200, {
      "cache-control": "public, max-age=3600",
      "content-type": "image/png",
      "content-length": body.length,
      etag: '"1"',
    });
    response.end(body);
  });
  const address = `127.0.0.1:${await openOn(origin, 0)}`;
  const run = await startLocalRun(
    ["--no-delay"],
    {
      origins: { site: { url: `http://${address}` } },
      regions: { weur: {} },
      routes: [{ name: "all", origin: "site" }],
    },
    "config.json",
    placement,
  );
  const port = await freePort(new Set());
  const script = await bundleWorker(fileURLToPath(new URL("./floor.worker.ts", import.meta.url)));
  const floor = new Miniflare(
    convertV4MiniflareOptions({
      host: "127.0.0.1",
      cf: false,
      log: new NoOpLog(),
      modules: [{ type: "ESModule", path: "worker.js", contents: script }],
      compatibilityDate: COMPATIBILITY.date,
      unsafeDirectSockets: [{ host: "127.0.0.1", port }],
    }),
  );
  await floor.ready;
  const children = (await listProcesses()).filter(({ parent }) => parent === process.pid);
  return {
    floor: { url: `http://127.0.0.1:${port}`, processes: children.filter(isRuntime) },
    frontDoor: { url: `http://127.0.0.1:${run.ports.frontDoor}`, processes: run.processes },
    stop: async () => void (await Promise.all([run.stop(), floor.dispose(), closeDoor(origin)])),
  };
}
