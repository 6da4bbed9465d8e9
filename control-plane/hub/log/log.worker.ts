// A hub's log in the SQLite of its Durable Object. Writes are synchronous; the platform's output gate holds back
// everything that the object sends until they are durable, so no response precedes the write. An append is one
// transaction, and so is a compaction: after a crash the disk has either the old events or the base. Frequently read
// values (vector, identity, size) are cached in memory, and updated only after the tables. What is too long for a row
// is stored in parts (parts.worker.ts).

import { HUB_DATABASE } from "../../../config/runtime/stored/databases.ts";
import { migrateDatabase } from "../../../config/runtime/stored/migrate-database.ts";
import { type EpochMillis, KiB } from "../../../config/runtime/units.ts";
import type { ControlEvent, PurgeEvent } from "../../purge/event.ts";
import { type LogPosition, newestFirst } from "../../purge/log-order.ts";
import { EVERYTHING } from "../../purge/scope.ts";
import { covers, coversAll, type Dot, EMPTY_VECTOR, type HubId, type Vector } from "../../purge/vector.ts";
import type { PurgeRecord } from "../../purge/wire.ts";
import { type AuditedEvent, ENTRY_KINDS, entryKind, isAudited } from "../audit/entry.ts";
import type { HeldBy } from "../gossip/peer-vectors.ts";
import { type PurgeSummary, summaryOf } from "../purge-summary.ts";
import type { Checkpoint, EventLog, LogBase, Remembered } from "./log.ts";
import { TextParts } from "./parts.worker.ts";

/**
 * How many audit entries a hub keeps of each kind: changes other than purges, refused requests, and prefetching. That
 * is years of a team's work, or a week of an attack. They have their own table, so purges cannot displace them.
 */
export const AUDIT_ENTRIES = 10_000;
/** The size of the groups in which purge records are stored. Each group is parsed at once, and billed as one row. */
const GROUP_CHARACTERS = 256 * KiB;
/** The part number of a base's or checkpoint's head, which holds everything except the purge records. */
const HEAD = 0;
/**
 * The names under which the base and the checkpoint are stored in `TextParts`. `CHECKPOINT` also names the stored
 * `LogCounts` of the checkpoint.
 */
const [BASE, CHECKPOINT] = ["base", "checkpoint"];
/** The name under which `TextParts` stores the summaries of a hub's large purges. */
const summariesOf = (hub: HubId): string => `summaries ${hub}`;
/**
 * The placeholder written to a row when the base's text is too large for it. Older Meridian releases reject `v: 2` at
 * startup, instead of misreading the base.
 */
const LATER_BASE = { v: 2 };

interface LogCounts {
  readonly dropped: Vector;
  readonly vector: Vector;
  readonly length: number;
  readonly bytes: number;
}

interface BodyRow extends Record<string, SqlStorageValue> {
  body: string;
}

interface EventRow extends BodyRow {
  hub: HubId;
  counter: number;
}

export class SqlLog implements EventLog {
  readonly #storage: DurableObjectStorage;
  readonly #sql: SqlStorage;
  readonly #trail: Trail;
  readonly #parts: TextParts;
  #vector: Record<HubId, number> = {};
  /** The vector of the events that were dropped from the log. */
  #dropped: Vector = EMPTY_VECTOR;
  #length = 0;
  #bytes = 0;
  readonly #metadata = new Map<string, string>();

  constructor(storage: DurableObjectStorage) {
    this.#storage = storage;
    this.#sql = storage.sql;
    migrateDatabase(storage, HUB_DATABASE);
    this.#trail = new Trail(storage.sql);
    this.#parts = new TextParts(storage.sql);
    for (const { name, value } of this.#sql.exec<{ name: string; value: string }>("SELECT name, value FROM facts")) {
      this.#metadata.set(name, value);
    }
    this.#count();
  }

  identity(): HubId | undefined {
    return this.#metadata.get("identity");
  }

  begin(hub: HubId): void {
    this.#storage.transactionSync(() => {
      this.#sql.exec("DELETE FROM events");
      this.#sql.exec("DELETE FROM completions");
      this.#sql.exec("DELETE FROM peers");
      this.#sql.exec("DELETE FROM facts");
      this.#sql.exec("DELETE FROM base");
      this.#parts.clear();
      this.#sql.exec("INSERT INTO facts (name, value) VALUES ('identity', ?)", hub);
    });
    this.#vector = {};
    this.#dropped = EMPTY_VECTOR;
    this.#length = 0;
    this.#bytes = 0;
    this.#metadata.clear();
    this.#metadata.set("identity", hub);
  }

  vector(): Vector {
    return { ...this.#vector };
  }

  length(): number {
    return this.#length;
  }

  bytes(): number {
    return this.#bytes;
  }

  base(): LogBase | undefined {
    const head = this.#baseHead();
    if (head === undefined) return undefined;
    const query = "SELECT part, body FROM base WHERE part > ? ORDER BY part";
    const rows = this.#sql.exec<BodyRow & { part: number }>(query, HEAD).toArray();
    const records = rows.flatMap(({ part, body }) => parse<PurgeRecord[]>(this.#parts.textOf([BASE, part], body)));
    return { ...head, records };
  }

  checkpoint(): Checkpoint | undefined {
    if (this.#checkpointCounts() === undefined) return undefined;
    const { groups, ...head } = parse<Checkpoint & { groups: number }>(this.#parts.read([CHECKPOINT, HEAD]));
    const group = (index: number): PurgeRecord[] => parse(this.#parts.read([CHECKPOINT, HEAD + 1 + index]));
    return { ...head, records: Array.from({ length: groups }, (_, index) => group(index)).flat() };
  }

  saveCheckpoint({ records, ...head }: Checkpoint): void {
    const counts: LogCounts = {
      dropped: this.#dropped,
      vector: this.#vector,
      length: this.#length,
      bytes: this.#bytes,
    };
    const serialized = JSON.stringify(counts);
    this.#storage.transactionSync(() => {
      this.#parts.delete(CHECKPOINT);
      let groups = 0;
      for (const group of groupsOf(records)) this.#parts.write([CHECKPOINT, HEAD + ++groups], group);
      this.#parts.write([CHECKPOINT, HEAD], JSON.stringify({ ...head, groups }));
      this.#sql.exec("INSERT OR REPLACE INTO facts (name, value) VALUES (?, ?)", CHECKPOINT, serialized);
    });
    this.#metadata.set(CHECKPOINT, serialized);
  }

  compact({ records, ...head }: LogBase): void {
    const texts = [JSON.stringify(head), ...groupsOf(records)];
    this.#storage.transactionSync(() => {
      for (const [hub, counter] of Object.entries(head.vector)) {
        this.#sql.exec("DELETE FROM events WHERE hub = ? AND counter <= ?", hub, counter);
        this.#sql.exec("DELETE FROM completions WHERE hub = ? AND counter <= ?", hub, counter);
        this.#parts.delete(hub, counter);
        this.#parts.delete(summariesOf(hub), counter);
      }
      this.#sql.exec("DELETE FROM base");
      this.#sql.exec("DELETE FROM facts WHERE name = ?", CHECKPOINT);
      for (const name of [BASE, CHECKPOINT]) this.#parts.delete(name);
      for (const [part, text] of texts.entries()) {
        const body = this.#parts.rowFor([BASE, HEAD + part], text, LATER_BASE);
        this.#sql.exec("INSERT INTO base (part, body) VALUES (?, ?)", HEAD + part, body);
      }
    });
    this.#metadata.delete(CHECKPOINT);
    this.#count();
  }

  append(events: readonly ControlEvent[]): void {
    const vector = { ...this.#vector };
    let bytes = 0;
    this.#storage.transactionSync(() => {
      for (const event of events) {
        const { hub, counter } = event.dot;
        if (counter !== (vector[hub] ?? 0) + 1) throw new RangeError(`${hub}.${counter} is not the next event`);
        vector[hub] = counter;
        const [by, key] = event.kind === "purge" ? [event.by, event.idempotencyKey ?? null] : [null, null];
        const text = JSON.stringify(event);
        bytes += text.length;
        // The placeholder for an event that is too long for its row, which only a purge or a version can be. Read
        // without its parts, it purges everything, or is an invalid version.
        const short = event.kind === "version" ? { ...event, settings: "" } : { ...event, scopes: [EVERYTHING] };
        const body = this.#parts.rowFor([hub, counter], text, short);
        // A version is audited without its settings: the audit log never shows them, and has no room for so many.
        const audited = event.kind === "version" ? JSON.stringify(short) : body;
        this.#sql.exec(
          "INSERT INTO events (hub, counter, at, kind, body, by, key) VALUES (?, ?, ?, ?, ?, ?, ?)",
          hub,
          counter,
          event.at,
          event.kind,
          body,
          by,
          key,
        );
        if (!isAudited(event)) continue;
        if (event.kind === "purge") this.#summarize(event);
        else this.#trail.add(event, audited);
      }
    });
    this.#vector = vector;
    this.#length += events.length;
    this.#bytes += bytes;
  }

  read(hub: HubId, after: number, limit: number): readonly ControlEvent[] {
    return this.#events("hub = ? AND counter > ? ORDER BY counter LIMIT ?", hub, after, limit);
  }

  find({ hub, counter }: Dot): ControlEvent | undefined {
    return this.#events("hub = ? AND counter = ?", hub, counter)[0];
  }

  has(dot: Dot): boolean {
    return covers(this.#vector, dot) && !covers(this.#dropped, dot);
  }

  findByKey(by: string, key: string): PurgeEvent | undefined {
    return this.#events<PurgeEvent>("by = ? AND key = ? ORDER BY at, hub, counter LIMIT 1", by, key)[0];
  }

  newestPurges(limit: number, { at, dot }: LogPosition | typeof END = END): readonly PurgeSummary[] {
    // SQLite serves this query from an index, without reading the events.
    const query = `SELECT hub, counter FROM events WHERE kind = 'purge' AND (at, hub, counter) < (?, ?, ?) ${NEWEST_FIRST} LIMIT ?`;
    const dots = this.#sql.exec<{ hub: HubId; counter: number }>(query, at, dot.hub, dot.counter, limit).toArray();
    return dots.map((listed) => {
      const stored = this.#parts.read([summariesOf(listed.hub), listed.counter]);
      // A small purge has no stored summary. Neither has one that release 0.20.0 or earlier has logged.
      return stored === "" ? this.#summarize(this.find(listed) as PurgeEvent) : parse<PurgeSummary>(stored);
    });
  }

  trail(limit: number, position?: LogPosition): readonly AuditedEvent[] {
    return this.#trail.read(limit, position);
  }

  purgeTimeBefore(before: EpochMillis): EpochMillis | undefined {
    const query = "SELECT at FROM events WHERE kind = 'purge' AND at < ? ORDER BY at DESC LIMIT 1";
    return this.#sql.exec<{ at: EpochMillis }>(query, before).toArray()[0]?.at;
  }

  appliedAt(dot: Dot): EpochMillis | undefined {
    const query = "SELECT applied_at AS at FROM events WHERE hub = ? AND counter = ?";
    return this.#sql.exec<{ at: EpochMillis | null }>(query, dot.hub, dot.counter).toArray()[0]?.at ?? undefined;
  }

  markApplied(dots: readonly Dot[], at: EpochMillis): void {
    this.#storage.transactionSync(() => {
      for (const { hub, counter } of dots) {
        const where = "WHERE hub = ? AND counter = ? AND applied_at IS NULL";
        this.#sql.exec(`UPDATE events SET applied_at = ? ${where}`, at, hub, counter);
      }
    });
  }

  completeAt({ hub, counter }: Dot): EpochMillis | undefined {
    const query = "SELECT at FROM completions WHERE hub = ? AND counter = ?";
    return this.#sql.exec<{ at: EpochMillis }>(query, hub, counter).toArray()[0]?.at;
  }

  markComplete(dot: Dot, at: EpochMillis): void {
    if (!this.has(dot)) return;
    this.#sql.exec("INSERT OR IGNORE INTO completions (hub, counter, at) VALUES (?, ?, ?)", dot.hub, dot.counter, at);
  }

  peers(): readonly HeldBy[] {
    // The rows have no `heardAt`, because messages from before a restart do not count as recent.
    return [...this.#sql.exec<BodyRow>("SELECT body FROM peers")].map(({ body }) => parse<HeldBy>(body));
  }

  savePeer({ heardAt: _heardAt, ...peer }: HeldBy): void {
    const body = JSON.stringify(peer);
    this.#sql.exec("INSERT OR REPLACE INTO peers (region, body) VALUES (?, ?)", peer.region, body);
  }

  touch(): void {
    this.#sql.exec("SELECT value FROM facts WHERE name = 'identity'").toArray();
  }

  remembered(name: Remembered): string | undefined {
    return this.#metadata.get(name);
  }

  remember(name: Remembered, value: string): void {
    this.#sql.exec("INSERT OR REPLACE INTO facts (name, value) VALUES (?, ?)", name, value);
    this.#metadata.set(name, value);
  }

  /** Returns a purge's summary, and stores it if the purge is large. */
  #summarize(event: PurgeEvent): PurgeSummary {
    const summary = summaryOf(event);
    if (summary !== event) this.#parts.write([summariesOf(event.dot.hub), event.dot.counter], JSON.stringify(summary));
    return summary;
  }

  #events<Of extends ControlEvent>(where: string, ...bindings: readonly (string | number)[]): Of[] {
    const query = `SELECT hub, counter, body FROM events WHERE ${where}`;
    const rows = this.#sql.exec<EventRow>(query, ...bindings).toArray();
    return rows.map(({ hub, counter, body }) => parse<Of>(this.#parts.textOf([hub, counter], body)));
  }

  #baseHead(): Omit<LogBase, "records"> | undefined {
    const [row] = this.#sql.exec<BodyRow>("SELECT body FROM base WHERE part = ?", HEAD).toArray();
    return row === undefined ? undefined : parse<Omit<LogBase, "records">>(this.#parts.textOf([BASE, HEAD], row.body));
  }

  /**
   * The log's length, size and vectors when the hub last saved its state as a checkpoint. Undefined if events were
   * dropped since: older Meridian releases leave an outdated checkpoint behind.
   */
  #checkpointCounts(): LogCounts | undefined {
    const text = this.#metadata.get(CHECKPOINT);
    const counts = text === undefined ? undefined : parse<LogCounts>(text);
    return counts !== undefined && coversAll(counts.dropped, this.#dropped) ? counts : undefined;
  }

  /** Computes the log's vector, length and size from the tables, reading only the events after the checkpoint. */
  #count(): void {
    this.#dropped = this.#baseHead()?.vector ?? EMPTY_VECTOR;
    const counted = this.#checkpointCounts() ?? { vector: this.#dropped, length: 0, bytes: 0 };
    const vector: Record<HubId, number> = { ...counted.vector };
    let { length, bytes } = counted;
    for (let hub = this.#hubAfter(""); hub !== undefined; hub = this.#hubAfter(hub)) {
      const after = vector[hub] ?? 0;
      const rest = this.#sql.exec<{ count: number; bytes: number }>(
        "SELECT COUNT(*) AS count, TOTAL(LENGTH(body)) AS bytes FROM events WHERE hub = ? AND counter > ?",
        hub,
        after,
      );
      for (const row of rest) {
        vector[hub] = after + row.count;
        length += row.count;
        bytes += row.bytes + this.#parts.bytesAfter([hub, after]);
      }
    }
    [this.#vector, this.#length, this.#bytes] = [vector, length, bytes];
  }

  /** The next hub id after `hub` that has events in the log. `GROUP BY` would read every event. */
  #hubAfter(hub: HubId): HubId | undefined {
    const query = "SELECT hub FROM events WHERE hub > ? ORDER BY hub LIMIT 1";
    return this.#sql.exec<{ hub: HubId }>(query, hub).toArray()[0]?.hub;
  }
}

/** Serialises `records` into JSON arrays of about `GROUP_CHARACTERS` each. */
function* groupsOf(records: readonly PurgeRecord[]): IterableIterator<string> {
  let group: string[] = [];
  let characters = 0;
  for (const record of records) {
    const text = JSON.stringify(record);
    group.push(text);
    characters += text.length;
    if (characters < GROUP_CHARACTERS) continue;
    yield `[${group.join()}]`;
    group = [];
    characters = 0;
  }
  if (group.length > 0) yield `[${group.join()}]`;
}

/** Parses rows that this class wrote. Only validated events are logged. */
const parse = <T>(body: string): T => JSON.parse(body) as T;

// The table of a hub's log that keeps requested events other than purges for the audit log. It outlasts the events
// themselves, which are dropped when the log is long. Each kind of entry is limited by itself, so that nobody can
// displace a change by a flood of other requests.

const NEWEST_FIRST = "ORDER BY at DESC, hub DESC, counter DESC";
/** A position later than every event, where a newest-first list begins. */
const END = { at: Number.MAX_SAFE_INTEGER, dot: { hub: "", counter: 0 } };

class Trail {
  readonly #sql: SqlStorage;

  constructor(sql: SqlStorage) {
    this.#sql = sql;
  }

  /**
   * Adds an event, within the append's transaction. Ignores duplicates, which arrive when a new log fetches old events
   * again.
   */
  add(event: AuditedEvent, body: string): void {
    const kind = entryKind(event);
    const { hub, counter } = event.dot;
    this.#sql.exec("INSERT OR IGNORE INTO audited VALUES (?, ?, ?, ?, ?)", kind, event.at, hub, counter, body);
    const surplus = `SELECT at, hub, counter FROM audited WHERE kind = ? ${NEWEST_FIRST} LIMIT 1 OFFSET ?`;
    this.#sql.exec(
      `DELETE FROM audited WHERE kind = ? AND (at, hub, counter) <= (${surplus})`,
      kind,
      kind,
      AUDIT_ENTRIES,
    );
  }

  read(limit: number, position: LogPosition | typeof END = END): readonly AuditedEvent[] {
    const query = `SELECT body FROM audited WHERE kind = ? AND (at, hub, counter) < (?, ?, ?) ${NEWEST_FIRST} LIMIT ?`;
    const { at, dot } = position;
    const rows = ENTRY_KINDS.flatMap((kind) => [
      ...this.#sql.exec<{ body: string }>(query, kind, at, dot.hub, dot.counter, limit),
    ]);
    return rows
      .map(({ body }) => JSON.parse(body) as AuditedEvent)
      .sort(newestFirst)
      .slice(0, limit);
  }
}
