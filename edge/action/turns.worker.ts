// Both sides of the call for a waiting room's turn (turns.ts): the shard that assigns it, and the edge that requests
// it. **Decided: each visitor's request makes its own call.** One call for several visitors would be lost for all of
// them if the first one disconnects.

import { tryNode } from "../../config/rpc/call-node.worker.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { nodesOf } from "../../config/rpc/nodes.worker.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Config } from "../../config/schema/schema.ts";
import { shieldRegions } from "../../config/schema/shields.ts";
import { ringOf } from "../hashing/ring.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { giveTurn, type TurnGiven, type TurnRequest } from "./turns.ts";
import type { RoomOwner } from "./waiting-room.ts";

/**
 * Assigns entry times in the waiting rooms of one shard. While visitors wait, the next free time is stored after every
 * call, so that a restart lets nobody in early. Writing every few seconds would not do: all visitors may arrive between
 * two writes, and the platform may stop a shard that gets no request for a minute.
 */
export class TurnsShell {
  readonly #storage: DurableObjectStorage;
  readonly #next = new Map<string, EpochMillis | undefined>();

  constructor(storage: DurableObjectStorage) {
    this.#storage = storage;
  }

  async give({ room, perMinute }: TurnRequest): Promise<TurnGiven> {
    const name = `turn ${room}`;
    if (!this.#next.has(name)) {
      const stored = await this.#storage.get<EpochMillis>(name);
      if (!this.#next.has(name)) this.#next.set(name, stored);
    }
    const { next, ...given } = giveTurn(this.#next.get(name), perMinute, now());
    this.#next.set(name, next);
    if (next > now()) void this.#storage.put(name, next, { allowUnconfirmed: true });
    return given;
  }
}

/**
 * Requests a new visitor's entry time from the waiting room's shard. Undefined if that shard does not respond in time.
 */
export async function takeTurn(
  env: Environment,
  config: Config,
  route: RoomOwner,
  perMinute: number,
): Promise<TurnGiven | undefined> {
  const origin = config.origins[route.origin];
  const [region] = origin === undefined ? [] : shieldRegions(origin, config, route.residency);
  if (region === undefined) return undefined;
  // Use the configured ring, not the current one: all isolates must call the same shard, even while shards are added.
  const shard = ringOf(config, region).owner(`waiting room ${route.name}`);
  const message: TurnRequest = { room: route.name, perMinute };
  const call = { path: "/turns", message, timeoutMillis: EDGE_LIMITS.turnTimeoutMillis, after };
  // Without a response, the visitor waits and tries again: letting everybody in would overload the origin.
  return tryNode<TurnGiven>(() => nodesOf(env).shard(region, shard), call);
}
