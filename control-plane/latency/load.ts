// Sends requests at a fixed rate, however long their responses take (an open loop), and lends connections to them.
//
// A client that waits for one response before it sends the next request stops sending while a server stalls, so a stall
// of ten seconds becomes a single slow time: coordinated omission. Here each request has a time at which it is due,
// which no response moves, and its latency counts from then, including any wait for a free connection.

import { type Millis, millis } from "../../config/runtime/units.ts";

export interface LoadClock {
  readonly now: () => Millis;
  /** Resolves at this time or as soon as possible after it. */
  readonly until: (at: Millis) => Promise<void>;
}

/** Calls `send` for each item when it is due, `perSecond` times a second, and waits for all of them at the end. */
export async function sendAtRate<Item>(
  items: readonly Item[],
  perSecond: number,
  clock: LoadClock,
  send: (item: Item, dueAt: Millis) => Promise<void>,
): Promise<void> {
  const startedAt = clock.now();
  const sent: Promise<void>[] = [];
  for (const [index, item] of items.entries()) {
    const dueAt = millis(startedAt + (index * 1000) / perSecond);
    await clock.until(dueAt);
    sent.push(send(item, dueAt));
  }
  await Promise.all(sent);
}

/**
 * Lends each connection to one request at a time. The one that has been idle longest goes first, so that servers close
 * none as idle.
 */
export class ConnectionPool<Connection> {
  readonly #idle: Connection[];
  readonly #waiting: ((connection: Connection) => void)[] = [];

  constructor(connections: readonly Connection[]) {
    this.#idle = [...connections];
  }

  /** Resolves with the result of `use`. Requests get a connection in the order in which they call this method. */
  async lend<Result>(use: (connection: Connection) => Promise<Result>): Promise<Result> {
    const connection = this.#idle.shift() ?? (await new Promise<Connection>((resolve) => this.#waiting.push(resolve)));
    try {
      return await use(connection);
    } finally {
      const next = this.#waiting.shift();
      if (next) next(connection);
      else this.#idle.push(connection);
    }
  }
}
