// Searches for a text in everything that regions of a local run have: the memory of their processes, their files, and
// the bytes that have crossed the links between them. The links run in the test's own process, so their sockets can be
// recorded there.

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { type FileHandle, open, readdir, readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Cluster } from "../../../control-plane/local/cluster.node.ts";

/** Where a text was found. A link is directed: `weur>enam` carries requests of weur, and enam's responses. */
export type Place = `memory of ${RegionId}` | `file ${string}` | `link ${string}`;

const CHUNK_BYTES = 8 << 20;

/** Records all bytes that cross sockets accepted by this process, until `stop`. */
export class LinkRecorder {
  readonly #sockets: { readonly port: number; readonly chunks: Buffer[] }[] = [];

  readonly #record = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    const chunks: Buffer[] = [];
    this.#sockets.push({ port: socket.localPort ?? 0, chunks });
    socket.on("data", (chunk: Buffer) => chunks.push(chunk));
    const write = socket.write.bind(socket) as (chunk: Uint8Array | string, ...rest: unknown[]) => boolean;
    socket.write = (chunk: Uint8Array | string, ...rest: unknown[]) => {
      chunks.push(Buffer.from(chunk as Uint8Array));
      return write(chunk, ...rest);
    };
  };

  start(): void {
    subscribe("net.server.socket", this.#record);
  }

  stop(): void {
    unsubscribe("net.server.socket", this.#record);
  }

  /** The links of a run that have carried the text, as `FROM>TO`, where TO may be `origin:NAME`. */
  linksWith(text: string, cluster: Cluster, regions: readonly RegionId[]): string[] {
    const found = new Set<string>();
    for (const from of regions) {
      for (const [binding, port] of Object.entries(cluster.region(from).options.peers)) {
        const carried = this.#sockets
          .filter((socket) => socket.port === port)
          .map(({ chunks }) => Buffer.concat(chunks));
        const to = binding.toLowerCase().replace("peer_", "").replace("origin_", "origin:").replaceAll("_", "-");
        if (carried.some((bytes) => bytes.includes(text))) found.add(`${from}>${to}`);
      }
    }
    return [...found];
  }
}

/**
 * The regions' processes whose memory has the text, in one or two bytes per character. Linux only, as the process's
 * parent.
 */
export async function memoriesWith(text: string, cluster: Cluster, regions: readonly RegionId[]): Promise<Place[]> {
  const places: Place[] = [];
  for (const region of regions) {
    const { pid } = cluster.region(region);
    if (pid !== undefined && (await isInMemory(pid, text))) places.push(`memory of ${region}`);
  }
  return places;
}

async function isInMemory(pid: number, text: string): Promise<boolean> {
  const needles = [Buffer.from(text, "latin1"), Buffer.from(text, "utf16le")];
  const maps = (await readFile(`/proc/${pid}/maps`, "utf8")).split("\n");
  const memory = await open(`/proc/${pid}/mem`, "r");
  try {
    for (const line of maps) {
      const [, from = "", to = "", special] = /^(\w+)-(\w+) r.*?(\[v\w+\])?$/.exec(line) ?? [];
      if (from === "" || special !== undefined) continue;
      if (await isBetween(memory, needles, Number(`0x${from}`), Number(`0x${to}`))) return true;
    }
    return false;
  } finally {
    await memory.close();
  }
}

async function isBetween(memory: FileHandle, needles: readonly Buffer[], from: number, to: number): Promise<boolean> {
  const overlap = Math.max(...needles.map(({ length }) => length));
  const buffer = Buffer.alloc(Math.min(to - from, CHUNK_BYTES));
  for (let at = from; at < to; at += CHUNK_BYTES - overlap) {
    // Pages that were never used, or are gone by now, cannot be read.
    const read = await memory.read(buffer, 0, Math.min(buffer.length, to - at), at).catch(() => ({ bytesRead: 0 }));
    const bytes = buffer.subarray(0, read.bytesRead);
    if (needles.some((needle) => bytes.includes(needle))) return true;
  }
  return false;
}

/** The regions' files that contain the text: databases, their logs, and the process's own log. */
export async function filesWith(text: string, cluster: Cluster, regions: readonly RegionId[]): Promise<Place[]> {
  const files = await readdir(cluster.stateFolder, { recursive: true, withFileTypes: true });
  const places: Place[] = [];
  for (const file of files) {
    const path = join(file.parentPath, file.name);
    if (!file.isFile() || !regions.some((region) => path.includes(region))) continue;
    // A database may delete its log at any time.
    const content = await readFile(path).catch(() => Buffer.alloc(0));
    if (content.includes(text)) places.push(`file ${path.slice(cluster.stateFolder.length + 1)}`);
  }
  return places;
}
