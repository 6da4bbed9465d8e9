// A data centre's store in the simulation. It does all that its port allows (edge/store/data-centre-store.ts): writes
// and deletions are lost, late or repeated, reads fail, and records return after they were replaced or deleted. No
// record ever expires.

import type { DataCentreStore, StoreRecord } from "../../edge/store/data-centre-store.ts";
import type { Chance } from "./chance.ts";
import type { Scheduler } from "./scheduler.ts";

/** Shares of a store's operations. */
export interface StorePlan {
  readonly loss: number;
  /** Writes and deletions that take seconds, and reads that take as long as the adapter waits. */
  readonly slow: number;
  /** Writes and deletions that happen again seconds later. */
  readonly repetition: number;
  /** Reads that get any record which the name has ever had. */
  readonly resurrection: number;
}

export class UnreliableStore implements DataCentreStore {
  readonly #plan: StorePlan;
  readonly #chance: Chance;
  readonly #scheduler: Scheduler;
  readonly #written: (name: string, record: StoreRecord) => void;
  readonly #present = new Map<string, StoreRecord | undefined>();
  readonly #past = new Map<string, readonly StoreRecord[]>();

  /** `written` is called for each record that an edge puts. */
  constructor(
    plan: StorePlan,
    chance: Chance,
    scheduler: Scheduler,
    written: (name: string, record: StoreRecord) => void,
  ) {
    this.#plan = plan;
    this.#chance = chance;
    this.#scheduler = scheduler;
    this.#written = written;
  }

  async get(name: string): Promise<StoreRecord | undefined> {
    const chance = this.#chance;
    const past = this.#past.get(name);
    const isResurrected = chance.is(this.#plan.resurrection) && past !== undefined;
    const record = isResurrected ? chance.pick(past) : this.#present.get(name);
    // The record is read first, so it may be outdated on arrival. Most reads take less than the clock can tell.
    if (chance.is(this.#plan.slow)) await this.#pause(chance.between(1, 300));
    return chance.is(this.#plan.loss) ? undefined : record;
  }

  put(name: string, { head, body }: StoreRecord): Promise<boolean> {
    const record = { head, body: body.slice() };
    this.#written(name, record);
    this.#past.set(name, [...(this.#past.get(name) ?? []), record]);
    return this.#set(name, record).then(() => true);
  }

  delete(name: string): Promise<void> {
    return this.#set(name, undefined);
  }

  async #set(name: string, record: StoreRecord | undefined): Promise<void> {
    const chance = this.#chance;
    const set = (): void => void this.#present.set(name, record);
    if (chance.is(this.#plan.repetition)) this.#scheduler.at(chance.between(1, 8_000), set);
    if (chance.is(this.#plan.slow)) await this.#pause(chance.between(1, 4_000));
    if (!chance.is(this.#plan.loss)) set();
  }

  #pause(duration: number): Promise<void> {
    return new Promise((resolve) => this.#scheduler.at(duration, resolve));
  }
}
