// One region of the local run, and beside it the floor (floor.worker.ts), both in front of one origin. A benchmark gives
// both the same work in turns, and compares the processor time that their processes take for it. The origin and the
// clients run in this process, and are not counted.

import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { fileURLToPath } from "node:url";
import Table from "cli-table3";
import { convertV4MiniflareOptions, Miniflare, NoOpLog } from "miniflare";
import { MiB } from "../../config/runtime/units.ts";
import { bundleWorker, COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { closeDoor, openOn } from "../../control-plane/local/door/door.node.ts";
import { listProcesses, type Process } from "../../control-plane/local/supervision/processes.node.ts";
import { freePort } from "../fixtures/free-ports.node.ts";
import { isRuntime, type Placement, startLocalRun } from "./local-run.node.ts";
import { cpuMicrosOf } from "./processor.node.ts";
import { quantile, ratiosTo } from "./ratios.ts";

export const LARGE_MIB = 50;

/** Where requests go, and the processes that work for them. */
export interface Side {
  readonly url: string;
  readonly processes: readonly Process[];
}

export interface Sides {
  readonly floor: Side;
  /** The region's own port. */
  readonly edge: Side;
  readonly frontDoor: Side;
  stop(): Promise<void>;
}

/** The origin has LARGE_MIB below /large/, also as ranges, N bytes at /bytes/N, and 1 KiB everywhere else. */
export async function startSides(placement?: Placement): Promise<Sides> {
  const large = randomBytes(LARGE_MIB * MiB);
  const origin = createServer(({ url = "", headers }, response) => {
    const whole = url.startsWith("/large/")
      ? large
      : large.subarray(0, Number(/^\/bytes\/(\d+)/.exec(url)?.[1] ?? 1024));
    const [range, first = "0", last] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "") ?? [];
    const body = whole.subarray(Number(first), last ? Number(last) + 1 : undefined);
    response.writeHead(range === undefined ? 200 : 206, {
      "cache-control": "public, max-age=3600",
      "content-type": whole === large ? "video/mp4" : "image/png",
      "content-length": body.length,
      etag: '"1"',
      ...(range && { "content-range": `bytes ${first}-${Number(first) + body.length - 1}/${whole.length}` }),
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
      serviceBindings: { ORIGIN: { external: { address, http: {} } } },
      durableObjects: { OWNER: { className: "Owner", useSQLite: true } },
      unsafeDirectSockets: [{ host: "127.0.0.1", port }],
    }),
  );
  await floor.ready;
  const children = (await listProcesses()).filter(({ parent }) => parent === process.pid);
  return {
    floor: { url: `http://127.0.0.1:${port}`, processes: children.filter(isRuntime) },
    edge: { url: `http://127.0.0.1:${run.ports.edges.weur}`, processes: run.processes.filter(isRuntime) },
    frontDoor: { url: `http://127.0.0.1:${run.ports.frontDoor}`, processes: run.processes },
    stop: async () => void (await Promise.all([run.stop(), floor.dispose(), closeDoor(origin)])),
  };
}

/** The processor time of a side for each unit of `work`, which returns how many units it has done. */
export async function microsFor({ url, processes }: Side, work: (url: string) => Promise<number>): Promise<number> {
  const micros = (): number => processes.reduce((sum, { pid }) => sum + (cpuMicrosOf(pid) ?? 0), 0);
  const before = micros();
  const units = await work(url);
  return (micros() - before) / units;
}

/** The processor times of one kind of work, round by round. */
export interface Compared {
  readonly name: string;
  readonly own: number[];
  readonly floor: number[];
}

/** Prints medians, and the middle half of the ratios. */
export function printCompared(unit: string, rows: readonly Compared[]): void {
  const table = new Table({
    head: [`µs of CPU for each ${unit}`, "Meridian", "floor", "times the floor (middle half)"],
    colAligns: ["left", "right", "right", "right"],
    style: { head: [], border: [] },
  });
  for (const { name, own, floor } of rows) {
    const { median, low, high } = ratiosTo(floor, own);
    const ratio = `${median.toFixed(2)} (${low.toFixed(2)} to ${high.toFixed(2)})`;
    table.push([name, quantile(own, 0.5).toFixed(0), quantile(floor, 0.5).toFixed(0), ratio]);
  }
  console.log(table.toString());
}
