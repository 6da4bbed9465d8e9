// The memory of the predictor: tables of plain data that share one limit in bytes. The least recently used hint is
// forgotten first.

import { LRUCache } from "lru-cache";
import { ownCopy } from "../../../config/runtime/own-copy.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { Knowledge } from "../purges/purge-knowledge.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/** A hint's objects and its place in the LRU. */
const HINT_BYTES = 400;

export type Predicted = Pick<ShardRequest, "key" | "url" | "route" | "request" | "visitor" | "hasWaited">;

/** What a node knows now. */
export interface Present {
  readonly purges: PurgeSet;
  readonly now: EpochMillis;
}

export const presentOf = (node: {
  readonly knowledge: Pick<Knowledge, "purges">;
  readonly now: () => EpochMillis;
}): Present => ({
  purges: node.knowledge.purges,
  now: node.now(),
});

/** The response that a hint was learned from, and when. A purge of that response ends the hint. */
export interface Evidence {
  readonly seen: Vector;
  readonly tags: readonly string[];
  readonly at: EpochMillis;
}

export const isUnpurged = ({ seen, tags }: Evidence, url: string, purges: PurgeSet): boolean =>
  purges.verdict(purgeTarget(url, tags), seen) === "alive";

export interface HintTable<Hint> {
  get(id: string): Hint | undefined;
  set(id: string, hint: Hint): void;
  delete(id: string): void;
}

export class Hints {
  readonly #all: LRUCache<string, object>;

  constructor(bytes: number) {
    this.#all = new LRUCache({ maxSize: bytes });
  }

  get held(): number {
    return this.#all.calculatedSize;
  }

  clear(): void {
    this.#all.clear();
  }

  /** It stores copies: a piece of a request's text would keep the whole text in memory, uncounted. */
  table<Hint extends object>(name: string): HintTable<Hint> {
    return {
      get: (id) => this.#all.get(`${name} ${id}`) as Hint | undefined,
      set: (id, hint) => {
        const text = JSON.stringify(hint);
        const size = HINT_BYTES + 2 * id.length + 4 * text.length;
        this.#all.set(ownCopy(`${name} ${id}`), JSON.parse(text) as Hint, { size });
      },
      delete: (id) => void this.#all.delete(`${name} ${id}`),
    };
  }
}
