// Reserves ports before anything is started, until their servers bind them, and finds free ones where any will do.
// Invariant: a reserved port is released before its server binds it, and at the latest when the start has failed.

import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { portOwnerHint } from "../../input/shell-word.ts";

export class PortInUse extends Error {
  readonly port: number;

  constructor(port: number, purpose: string) {
    super(
      `port ${port}, which the ${purpose} needs, is in use. Stop the program that uses it (${portOwnerHint(port)}), ` +
        "or move all of Meridian's ports: npx meridian up --port 9787",
    );
    this.port = port;
  }
}

/** Ports reserved for servers that have not started yet. */
export class HeldPorts {
  readonly #held = new Map<number, Server>();

  /** Reserves a port. Throws `PortInUse` if it is unavailable. */
  async hold(port: number, purpose: string): Promise<void> {
    if (!(await this.holdIfFree(port))) throw new PortInUse(port, purpose);
  }

  /** Reserves a port, and returns whether it was available. */
  async holdIfFree(port: number): Promise<boolean> {
    const server = await listenOn(port);
    if (server === undefined) return false;
    // An early client is refused, as if nothing listened.
    server.on("connection", (socket) => socket.resetAndDestroy());
    this.#held.set(port, server);
    return true;
  }

  /** Releases ports for their servers to bind. All of them by default. */
  async release(...ports: readonly number[]): Promise<void> {
    const chosen = ports.length === 0 ? [...this.#held.keys()] : ports;
    await Promise.all(
      chosen.map(async (port) => {
        const server = this.#held.get(port);
        this.#held.delete(port);
        await server?.[Symbol.asyncDispose]();
      }),
    );
  }
}

/** A server on the port; undefined if the port is unavailable. */
async function listenOn(port: number): Promise<Server | undefined> {
  const server = createServer();
  try {
    server.listen(port, "127.0.0.1");
    await once(server, "listening");
    return server;
  } catch {
    // The port is in use, or binding it is not allowed.
    return undefined;
  }
}

/** Binds a port on 127.0.0.1 for a moment. Returns whether that succeeded. */
export async function isFree(port: number): Promise<boolean> {
  const server = await listenOn(port);
  await server?.[Symbol.asyncDispose]();
  return server !== undefined;
}

/** Where free ports are taken from: below the range for outgoing connections (from 32,768). */
const FREE = { first: 28_000, count: 4_000 } as const;

/**
 * Reserves a free port that a stopped region can use again when it is restarted. `taken` prevents the same port from
 * being returned twice. The search begins at the offset `from` in the range `FREE`. Runs whose offsets are far enough
 * apart do not take the ports of each other's stopped regions.
 */
export async function holdFreePort(
  held: HeldPorts,
  taken: Set<number>,
  from = Math.floor(Math.random() * FREE.count),
): Promise<number> {
  for (let attempt = 0; attempt < 200; attempt++) {
    const port = FREE.first + ((from + attempt) % FREE.count);
    if (taken.has(port)) continue;
    taken.add(port);
    if (await held.holdIfFree(port)) return port;
  }
  throw new Error("no free port between 28000 and 32000");
}

/** Waits a short time until a port is free again. Returns whether it is. */
export async function becomesFree(port: number): Promise<boolean> {
  for (let round = 0; round < 50; round++) {
    if (await isFree(port)) return true;
    await sleep(20);
  }
  return false;
}
