// A shard's disk in the simulation. It loses rows, and brings back rows that were replaced, evicted or lost: a disk cache
// may do both without any outdated response, because every row carries the purges that it has survived. Only what a
// change by an unsafe method has deleted stays deleted, since no row carries changes.

import type { DiskCacheRow, FoundRow, IdRange } from "../../edge/shard/disk-cache/row.ts";
import { MemoryRows } from "../fixtures/memory-rows.ts";
import type { Chance } from "./chance.ts";

export class Disk extends MemoryRows {
  /** It returns exactly what was written, for runs that check what survives a restart. */
  isFaithful = false;
  readonly #chance: Chance;
  readonly #values = new Map<string, unknown>();
  /** The object's other storage. */
  readonly storage = {
    get: async (name: string) => this.#values.get(name),
    put: async (name: string, value: unknown) => void this.#values.set(name, value),
  };
  /** The same, without waiting. */
  readonly kv = {
    get: (name: string) => this.#values.get(name),
    put: (name: string, value: unknown) => void this.#values.set(name, value),
  };
  readonly #past = new Map<number, Omit<DiskCacheRow, "id">[]>();

  constructor(chance: Chance) {
    super();
    this.#chance = chance;
  }

  override write(rows: readonly DiskCacheRow[]): void {
    super.write(rows);
    for (const { id } of rows) {
      const written = this.rows.get(id);
      if (written !== undefined) this.#past.set(id, [...(this.#past.get(id) ?? []), written]);
    }
  }

  override deleteRange(ids: IdRange): void {
    const { first, last } = ids;
    super.deleteRange(ids);
    for (const id of [...this.#past.keys()]) if (id >= first && id <= last) this.#past.delete(id);
  }

  override rowsIn({ first, last }: IdRange): readonly FoundRow[] {
    if (this.isFaithful) return super.rowsIn({ first, last });
    return [...this.#past].flatMap(([id, past]) => {
      if (id < first || id > last || this.#chance.is(0.1)) return [];
      const row = this.#chance.is(0.3) ? this.#chance.pick(past) : this.rows.get(id);
      return row === undefined ? [] : [{ id, head: row.head, body: () => row.body }];
    });
  }
}
