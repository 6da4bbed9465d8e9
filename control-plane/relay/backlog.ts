// The purges that the relay has accepted and the control API has not, and the order in which they are sent.
// Invariant: a purge leaves only with a receipt for a batch that was formed after it arrived. So a URL that arrives again
// while its batch is under way is sent again. Batches that have failed take turns with new ones, and so block none.

import { type EpochMillis, epochMillis, KiB, MiB } from "../../config/runtime/units.ts";
import type { Scope } from "../purge/event.ts";
import { scopeKey } from "../purge/scope.ts";
import type { Purge } from "./purge-forms.ts";

/** Unsent purges, and their characters: three minutes of the API's rate. Further ones are widened. */
export const RELAY_BACKLOG_PURGES = 100_000;
const BACKLOG_CHARACTERS = 32 * MiB;
/** Room beyond that for widened purges, of which each host has one. */
const WIDENED_PURGES = 1_000;
/** Purges that the API has refused. They are kept for the next start, which may have a better token. */
export const RELAY_REFUSED_PURGES = 10_000;
/** Scopes of a batch, and their characters. The API takes twice as much: a scope may stand for two, and JSON escapes. */
const BATCH_PURGES = 2_500;
const BATCH_CHARACTERS = 400 * KiB;
/** The pause before a single purge is repeated that has failed for an unknown reason. */
const SUSPECT_MILLIS = 30_000;

/** Purges of one kind and severity, for one request to the API. Never empty. */
export type Batch = readonly Purge[];

export type Added = "added" | "widened" | "full";

/** A text that identifies a purge, without line breaks. */
export const keyOf = ({ scope, severity }: Purge): string => `${severity} ${scopeKey(scope)}`;

export class Backlog {
  readonly #widen: (scope: Scope) => readonly Scope[];
  readonly #waiting = new Map<string, Purge>();
  /** Batches that are under way or have failed, and when each may be sent again. */
  readonly #formed = new Map<Batch, EpochMillis>();
  readonly #refused = new Map<string, Purge>();
  #turn: "new" | "failed" = "new";
  #count = 0;
  #characters = 0;

  /** `kept`: the purges of an earlier run. */
  constructor(widen: (scope: Scope) => readonly Scope[], kept: readonly Purge[] = []) {
    this.#widen = widen;
    for (const purge of kept) this.#put(purge);
  }

  /** All purges, including those under way and refused ones. */
  get all(): readonly Purge[] {
    return [...this.#refused.values(), ...[...this.#formed.keys()].flat(), ...this.#waiting.values()];
  }

  /** The characters of the keys of `all`. */
  get characters(): number {
    return this.#characters;
  }

  /** How many purges will still be sent in this run. */
  get unsent(): number {
    return this.#count - this.#refused.size;
  }

  /** Adds a request's purges, or wider ones if there is no room. `purges` is what has to be stored for the request. */
  add(asked: readonly Purge[]): { readonly kind: Added; readonly purges: readonly Purge[] } {
    const newOf = (purges: readonly Purge[]): number => purges.filter((one) => !this.#waiting.has(keyOf(one))).length;
    const more = newOf(asked);
    const fits = more === 0 || (this.#count + more <= RELAY_BACKLOG_PURGES && this.#characters < BACKLOG_CHARACTERS);
    const purges = fits ? asked : this.#widened(asked);
    if (!fits && this.#count + newOf(purges) > RELAY_BACKLOG_PURGES + WIDENED_PURGES)
      return { kind: "full", purges: [] };
    for (const purge of purges) this.#put(purge);
    return { kind: fits ? "added" : "widened", purges };
  }

  /** The batch to send now, if any. The caller reports its outcome before it asks for another. */
  next(now: EpochMillis): Batch | undefined {
    const failed = [...this.#formed].find(([, dueAt]) => dueAt <= now)?.[0];
    const takesFailed = failed !== undefined && (this.#turn === "failed" || this.#waiting.size === 0);
    this.#turn = takesFailed ? "new" : "failed";
    return takesFailed ? failed : this.#form(now);
  }

  /** The API has accepted this batch. */
  delivered(batch: Batch): void {
    this.#formed.delete(batch);
    for (const purge of batch) this.#account(purge, -1);
  }

  /** The API has refused these purges of a batch. Returns how many older refused ones were dropped for them. */
  refused(batch: Batch, culprits: ReadonlySet<Purge>, now: EpochMillis): number {
    this.#formed.delete(batch);
    const rest = batch.filter((purge) => !culprits.has(purge));
    if (rest.length > 0) this.#formed.set(rest, now);
    for (const purge of culprits) {
      if (this.#refused.has(keyOf(purge))) this.#account(purge, -1);
      else this.#refused.set(keyOf(purge), purge);
    }
    const excess = Math.max(0, this.#refused.size - RELAY_REFUSED_PURGES);
    for (const [key, purge] of this.#refused) {
      if (this.#refused.size <= RELAY_REFUSED_PURGES) break;
      this.#refused.delete(key);
      this.#account(purge, -1);
    }
    return excess;
  }

  /** The batch has failed, perhaps because of one of its purges. Its halves are sent apart. */
  split(batch: Batch, now: EpochMillis): void {
    this.#formed.delete(batch);
    const half = Math.ceil(batch.length / 2);
    if (batch.length === 1) this.#formed.set(batch, epochMillis(now + SUSPECT_MILLIS));
    else this.#formed.set(batch.slice(0, half), now).set(batch.slice(half), now);
  }

  #widened(purges: readonly Purge[]): readonly Purge[] {
    const wide = purges.flatMap(({ scope, severity }) => this.#widen(scope).map((one) => ({ scope: one, severity })));
    return [...new Map(wide.map((purge) => [keyOf(purge), purge])).values()];
  }

  #put(purge: Purge): void {
    if (this.#waiting.has(keyOf(purge))) return;
    this.#waiting.set(keyOf(purge), purge);
    this.#account(purge, 1);
  }

  #account(purge: Purge, sign: 1 | -1): void {
    this.#count += sign;
    this.#characters += sign * keyOf(purge).length;
  }

  /** A batch has one kind of scope, because a limited token often may purge URLs but no tags. */
  #form(now: EpochMillis): Batch | undefined {
    const batch: Purge[] = [];
    let characters = 0;
    for (const [key, purge] of this.#waiting) {
      const [first = purge] = batch;
      if (purge.scope.kind !== first.scope.kind || purge.severity !== first.severity) continue;
      characters += key.length;
      if (batch.length === BATCH_PURGES || characters > BATCH_CHARACTERS) break;
      batch.push(purge);
      this.#waiting.delete(key);
    }
    if (batch.length === 0) return undefined;
    this.#formed.set(batch, now);
    return batch;
  }
}
