// The relay's queue: the purges that it has taken from a site, but that the control API has not accepted yet.
// Invariant: a purge leaves only with the receipt of a batch that was formed after it arrived. So a URL that arrives
// again while its batch is under way is sent again. Failed batches take turns with new ones, and so block nothing. Wide
// purges (a whole host, or everything) go first, and their receipt also removes the purges that they cover. They are
// recognized by their scope, so the journal needs no flag for them.

import { type EpochMillis, epochMillis, KiB, MiB, type Millis, millis } from "../../config/runtime/units.ts";
import type { Scope } from "../purge/event.ts";
import { EVERYTHING, scopeKey } from "../purge/scope.ts";
import type { Purge } from "./purge-forms.ts";
import { isWide, siteOf } from "./sites.ts";

/**
 * The maximum number of purges in the backlog: three minutes' worth at the API's rate limit. Further ones become purges
 * of their whole host, or of everything.
 */
export const RELAY_BACKLOG_PURGES = 100_000;
const BACKLOG_CHARACTERS = 32 * MiB;
/**
 * The reserve beyond `RELAY_BACKLOG_PURGES`. It holds the whole-host purges that replace new ones after an overflow.
 */
const WIDENED_PURGES = 1_000;
/** The maximum number of refused purges that the relay keeps for its next start, which may have a better token. */
export const RELAY_REFUSED_PURGES = 10_000;
/**
 * The maximum number of scopes in a batch. This and `BATCH_CHARACTERS` are at most half of the API's limits, because a
 * scope may expand to two, and JSON adds escapes.
 */
const BATCH_PURGES = 2_500;
const BATCH_CHARACTERS = 400 * KiB;
/** The pause before retrying a single purge that has failed for an unknown reason. */
const SUSPECT_MILLIS = 30_000;
/**
 * Purges of whole hosts or everything go first, but for at most this many consecutive batches: one per kind and
 * severity. An overflowing backlog would otherwise send nothing else.
 */
const WIDE_BATCHES = 4;

/** Purges of one kind and severity, for one request to the API. Never empty. */
export type Batch = readonly Purge[];

export type Added = "added" | "widened" | "full";

/** A text that identifies a purge, without line breaks. */
export const keyOf = ({ scope, severity }: Purge): string => `${severity} ${scopeKey(scope)}`;

const isWideBatch = ([first]: Batch): boolean => first !== undefined && isWide(first.scope);

interface Waiting {
  readonly purge: Purge;
  /** When the purge first arrived. */
  readonly arrivedAt: EpochMillis;
  /** The sequence number of the site's latest request for this purge. */
  readonly arrival: number;
}

/** A batch that is under way or has failed. */
interface Formed {
  /** The earliest time for sending these purges again. */
  readonly dueAt: EpochMillis;
  /** When the batch's oldest purge arrived. */
  readonly arrivedAt: EpochMillis;
  /** The backlog's count of received purges when these ones were grouped for sending. */
  readonly arrival: number;
}

export class Backlog {
  readonly #widen: (scope: Scope) => readonly Scope[];
  /** The purges of whole hosts or everything that are in no batch yet, oldest first. */
  readonly #wide = new Map<string, Waiting>();
  readonly #narrow = new Map<string, Waiting>();
  readonly #formed = new Map<Batch, Formed>();
  readonly #refused = new Map<string, Purge>();
  #turn: "new" | "failed" = "new";
  #wideInARow = 0;
  #arrivals = 0;
  #count = 0;
  #characters = 0;

  /** `stored`: the purges of an earlier run, which have waited since `storedAt`. */
  constructor(
    widen: (scope: Scope) => readonly Scope[],
    stored: readonly Purge[] = [],
    storedAt: EpochMillis = epochMillis(0),
  ) {
    this.#widen = widen;
    for (const purge of stored) this.#put(purge, storedAt);
  }

  /** All purges, including those under way and refused ones. */
  get all(): readonly Purge[] {
    const waiting = [...this.#wide.values(), ...this.#narrow.values()].map(({ purge }) => purge);
    return [...this.#refused.values(), ...[...this.#formed.keys()].flat(), ...waiting];
  }

  /** The total length of all purges as text (`keyOf`). */
  get characters(): number {
    return this.#characters;
  }

  /** How many purges will still be sent in this run. */
  get unsent(): number {
    return this.#count - this.#refused.size;
  }

  /** How many refused purges are retained for the next run. */
  get refusedCount(): number {
    return this.#refused.size;
  }

  /** How long the oldest unsent purge has waited; 0 if there is none. */
  oldestAge(now: EpochMillis): Millis {
    const [[wide], [narrow]] = [this.#wide.values(), this.#narrow.values()];
    const candidates = [wide, narrow, ...this.#formed.values()];
    return millis(candidates.reduce((age, one) => Math.max(age, now - (one?.arrivedAt ?? now)), 0));
  }

  /** Adds a request's purges, or wider ones if there is no room. Returns those that must be written to the journal. */
  add(
    requested: readonly Purge[],
    now: EpochMillis = epochMillis(0),
  ): { readonly kind: Added; readonly purges: readonly Purge[] } {
    const newOf = (purges: readonly Purge[]): number =>
      purges.filter((one) => !this.#lineOf(one).has(keyOf(one))).length;
    const more = newOf(requested);
    const fits = more === 0 || (this.#count + more <= RELAY_BACKLOG_PURGES && this.#characters < BACKLOG_CHARACTERS);
    const purges = fits ? requested : this.#widened(requested);
    if (!fits && this.#count + newOf(purges) > RELAY_BACKLOG_PURGES + WIDENED_PURGES)
      return { kind: "full", purges: [] };
    for (const purge of purges) this.#put(purge, now);
    return { kind: fits ? "added" : "widened", purges };
  }

  /**
   * The batch to send now, if any. Send one batch at a time. A batch whose outcome is not reported is returned again
   * later.
   */
  next(now: EpochMillis): Batch | undefined {
    const due = [...this.#formed].filter(([, { dueAt }]) => dueAt <= now).map(([batch]) => batch);
    const wide = (): Batch | undefined => due.find(isWideBatch) ?? this.#form(this.#wide, now);
    const failed = due.find((batch) => !isWideBatch(batch));
    const narrow = (): Batch | undefined => this.#takeNarrow(failed, now);
    const batch = this.#wideInARow < WIDE_BATCHES ? (wide() ?? narrow()) : (narrow() ?? wide());
    this.#wideInARow = batch !== undefined && isWideBatch(batch) ? this.#wideInARow + 1 : 0;
    return batch;
  }

  /**
   * Whether a purge of a whole host or everything is waiting, and this batch has only narrower ones. The sender then
   * sends the wide purge instead of retrying the batch.
   */
  isOvertaken(batch: Batch): boolean {
    return this.#wide.size > 0 && !isWideBatch(batch);
  }

  /** The API has accepted this batch. Returns how many other purges it covers, which need not be sent any more. */
  delivered(batch: Batch): number {
    const { arrival } = this.#remove(batch);
    for (const purge of batch) this.#account(purge, -1);
    const before = this.#count;
    if (isWideBatch(batch)) this.#removeCovered(batch, arrival);
    return before - this.#count;
  }

  /**
   * Sets aside the purges of a batch that the API has refused. Returns how many older refused ones were dropped to make
   * room.
   */
  refused(batch: Batch, culprits: ReadonlySet<Purge>, now: EpochMillis): number {
    const formed = this.#remove(batch);
    const rest = batch.filter((purge) => !culprits.has(purge));
    if (rest.length > 0) this.#formed.set(rest, { ...formed, dueAt: now });
    for (const purge of culprits) {
      if (this.#refused.has(keyOf(purge))) this.#account(purge, -1);
      else this.#refused.set(keyOf(purge), purge);
    }
    const excess = Math.max(0, this.#refused.size - RELAY_REFUSED_PURGES);
    for (const [key, purge] of this.#refused.entries().take(excess)) {
      this.#refused.delete(key);
      this.#account(purge, -1);
    }
    return excess;
  }

  /** Halves a failed batch, to isolate a purge that may cause the failure. A single purge is postponed instead. */
  split(batch: Batch, now: EpochMillis): void {
    const formed = { ...this.#remove(batch), dueAt: now };
    const half = Math.ceil(batch.length / 2);
    if (batch.length === 1) this.#formed.set(batch, { ...formed, dueAt: epochMillis(now + SUSPECT_MILLIS) });
    else this.#formed.set(batch.slice(0, half), formed).set(batch.slice(half), formed);
  }

  #widened(purges: readonly Purge[]): readonly Purge[] {
    const wide = purges.flatMap(({ scope, severity }) => this.#widen(scope).map((one) => ({ scope: one, severity })));
    return [...new Map(wide.map((purge) => [keyOf(purge), purge])).values()];
  }

  #lineOf({ scope }: Purge): Map<string, Waiting> {
    return isWide(scope) ? this.#wide : this.#narrow;
  }

  #put(purge: Purge, now: EpochMillis): void {
    const [line, key] = [this.#lineOf(purge), keyOf(purge)];
    const earlier = line.get(key);
    this.#arrivals += 1;
    line.set(key, { purge, arrivedAt: earlier?.arrivedAt ?? now, arrival: this.#arrivals });
    if (earlier === undefined) this.#account(purge, 1);
  }

  #remove(batch: Batch): Formed {
    const formed = this.#formed.get(batch);
    if (formed === undefined) throw new Error("The batch is not in the backlog.");
    this.#formed.delete(batch);
    return formed;
  }

  /**
   * Removes the queued purges that are redundant because the API accepted `wide`, a purge of whole hosts or everything.
   * Purges that arrived after number `last` stay, since their pages may have changed later.
   */
  #removeCovered(wide: Batch, last: number): void {
    const keys = new Set(wide.map(keyOf));
    // A soft purge does not replace a hard one.
    const isCovered = ({ scope, severity }: Purge): boolean =>
      [EVERYTHING, siteOf(scope) ?? EVERYTHING].some(
        (one) => keys.has(keyOf({ scope: one, severity: "hard" })) || keys.has(keyOf({ scope: one, severity })),
      );
    for (const line of [this.#wide, this.#narrow]) {
      for (const [key, { purge, arrival }] of line) {
        if (arrival > last || !isCovered(purge)) continue;
        line.delete(key);
        this.#account(purge, -1);
      }
    }
    for (const [batch, formed] of [...this.#formed]) {
      if (formed.arrival > last) continue;
      this.#formed.delete(batch);
      for (const purge of batch.filter(isCovered)) this.#account(purge, -1);
      const rest = batch.filter((purge) => !isCovered(purge));
      if (rest.length > 0) this.#formed.set(rest, formed);
    }
  }

  #account(purge: Purge, sign: 1 | -1): void {
    this.#count += sign;
    this.#characters += sign * keyOf(purge).length;
  }

  /** The next batch of URLs, prefixes or tags, alternating between new batches and `failed`. */
  #takeNarrow(failed: Batch | undefined, now: EpochMillis): Batch | undefined {
    const takesFailed = failed !== undefined && (this.#turn === "failed" || this.#narrow.size === 0);
    this.#turn = takesFailed ? "new" : "failed";
    return takesFailed ? failed : this.#form(this.#narrow, now);
  }

  /**
   * Forms a batch from the oldest waiting purges. It has one kind of scope, because a limited token often may purge
   * URLs but no tags.
   */
  #form(line: Map<string, Waiting>, now: EpochMillis): Batch | undefined {
    const [first] = line.values();
    if (first === undefined) return undefined;
    const batch: Purge[] = [];
    let characters = 0;
    for (const [key, { purge }] of line) {
      if (purge.scope.kind !== first.purge.scope.kind || purge.severity !== first.purge.severity) continue;
      characters += key.length;
      if (batch.length === BATCH_PURGES || characters > BATCH_CHARACTERS) break;
      batch.push(purge);
      line.delete(key);
    }
    this.#formed.set(batch, { dueAt: now, arrivedAt: first.arrivedAt, arrival: this.#arrivals });
    return batch;
  }
}
