// A hub's log in memory, simple enough to verify by reading: every search is linear. It passes the same suite as the
// one in SQLite; tests and the simulator run hubs on it. Like a disk, it outlives the hub that uses it; `snapshot`
// makes a backup, and `restore` restores it.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import { type AuditedEvent, ENTRY_KINDS, entryKind, isAudited } from "../../../control-plane/hub/audit/entry.ts";
import type { HeldBy } from "../../../control-plane/hub/gossip/peer-vectors.ts";
import type { Checkpoint, EventLog, LogBase, Remembered } from "../../../control-plane/hub/log/log.ts";
import { AUDIT_ENTRIES } from "../../../control-plane/hub/log/log.worker.ts";
import { type PurgeSummary, summaryOf } from "../../../control-plane/hub/purge-summary.ts";
import type { ControlEvent, PurgeEvent } from "../../../control-plane/purge/event.ts";
import { type LogPosition, newestFirst } from "../../../control-plane/purge/log-order.ts";
import { covers, type Dot, formatDot, type HubId, type Vector } from "../../../control-plane/purge/vector.ts";

interface Content {
  identity: HubId | undefined;
  events: ControlEvent[];
  bytes: number;
  base: LogBase | undefined;
  checkpoint: Checkpoint | undefined;
  applied: Map<string, EpochMillis>;
  completions: Map<string, EpochMillis>;
  peers: Map<string, HeldBy>;
  metadata: Map<Remembered, string>;
  trail: AuditedEvent[];
}

const empty = (identity: HubId | undefined): Content => ({
  identity,
  events: [],
  bytes: 0,
  base: undefined,
  checkpoint: undefined,
  applied: new Map(),
  completions: new Map(),
  peers: new Map(),
  metadata: new Map(),
  trail: [],
});

export class MemoryLog implements EventLog {
  #content = empty(undefined);
  /** The number of writes. An idle hub makes none. */
  writes = 0;
  /** The error of a full disk, which appending throws. */
  error: Error | undefined;

  identity(): HubId | undefined {
    return this.#content.identity;
  }

  begin(hub: HubId): void {
    this.writes++;
    this.#content = { ...empty(hub), trail: this.#content.trail };
  }

  vector(): Vector {
    const vector: Record<HubId, number> = { ...this.#content.base?.vector };
    for (const { dot } of this.#content.events) vector[dot.hub] = Math.max(vector[dot.hub] ?? 0, dot.counter);
    return vector;
  }

  length(): number {
    return this.#content.events.length;
  }

  bytes(): number {
    return this.#content.bytes;
  }

  base(): LogBase | undefined {
    return structuredClone(this.#content.base);
  }

  checkpoint(): Checkpoint | undefined {
    return structuredClone(this.#content.checkpoint);
  }

  saveCheckpoint(checkpoint: Checkpoint): void {
    if (this.error !== undefined) throw this.error;
    this.writes++;
    this.#content.checkpoint = JSON.parse(JSON.stringify(checkpoint)) as Checkpoint;
  }

  compact(base: LogBase): void {
    this.writes++;
    this.#content.checkpoint = undefined;
    this.#content.base = JSON.parse(JSON.stringify(base)) as LogBase;
    this.#content.events = this.#content.events.filter(({ dot }) => !covers(base.vector, dot));
    this.#content.bytes = sizeOf(this.#content.events);
    const held = new Set(this.#content.events.map(({ dot }) => formatDot(dot)));
    this.#content.applied = new Map([...this.#content.applied].filter(([dot]) => held.has(dot)));
    this.#content.completions = new Map([...this.#content.completions].filter(([dot]) => held.has(dot)));
  }

  append(events: readonly ControlEvent[]): void {
    if (this.error !== undefined) throw this.error;
    this.writes++;
    const vector: Record<HubId, number> = { ...this.vector() };
    for (const { dot } of events) {
      if (dot.counter !== (vector[dot.hub] ?? 0) + 1) throw new RangeError(`${formatDot(dot)} is not the next event`);
      vector[dot.hub] = dot.counter;
    }
    this.#content.bytes += sizeOf(events);
    // Stored as JSON, as on a disk, so that nothing else survives a restart.
    const stored = JSON.parse(JSON.stringify(events)) as ControlEvent[];
    this.#content.events.push(...stored);
    const audited = stored.filter((event) => event.kind !== "purge" && isAudited(event)) as AuditedEvent[];
    const known = new Set(this.#content.trail.map(({ dot }) => formatDot(dot)));
    const trail = [...this.#content.trail, ...audited.filter(({ dot }) => !known.has(formatDot(dot)))].sort(
      newestFirst,
    );
    this.#content.trail = ENTRY_KINDS.flatMap((kind) =>
      trail.filter((event) => entryKind(event) === kind).slice(0, AUDIT_ENTRIES),
    ).sort(newestFirst);
  }

  read(hub: HubId, after: number, limit: number): readonly ControlEvent[] {
    const ofHub = this.#content.events.filter(({ dot }) => dot.hub === hub && dot.counter > after);
    return ofHub.sort((one, other) => one.dot.counter - other.dot.counter).slice(0, limit);
  }

  find(dot: Dot): ControlEvent | undefined {
    return this.#content.events.find((event) => formatDot(event.dot) === formatDot(dot));
  }

  has(dot: Dot): boolean {
    return this.find(dot) !== undefined;
  }

  findByKey(by: string, key: string): PurgeEvent | undefined {
    return this.#purges().findLast((event) => event.by === by && event.idempotencyKey === key);
  }

  newestPurges(limit: number, position?: LogPosition): readonly PurgeSummary[] {
    const purges = this.#purges();
    return purges
      .filter((event) => position === undefined || newestFirst(event, position) > 0)
      .slice(0, limit)
      .map(summaryOf);
  }

  trail(limit: number, position?: LogPosition): readonly AuditedEvent[] {
    return this.#content.trail
      .filter((event) => position === undefined || newestFirst(event, position) > 0)
      .slice(0, limit);
  }

  purgeTimeBefore(before: EpochMillis): EpochMillis | undefined {
    return this.#purges().find(({ at }) => at < before)?.at;
  }

  appliedAt(dot: Dot): EpochMillis | undefined {
    return this.#content.applied.get(formatDot(dot));
  }

  markApplied(dots: readonly Dot[], at: EpochMillis): void {
    this.writes++;
    for (const dot of dots) {
      const isKnown = this.find(dot) !== undefined && this.appliedAt(dot) === undefined;
      if (isKnown) this.#content.applied.set(formatDot(dot), at);
    }
  }

  completeAt(dot: Dot): EpochMillis | undefined {
    return this.#content.completions.get(formatDot(dot));
  }

  markComplete(dot: Dot, at: EpochMillis): void {
    this.writes++;
    const isKnown = this.find(dot) !== undefined && this.completeAt(dot) === undefined;
    if (isKnown) this.#content.completions.set(formatDot(dot), at);
  }

  peers(): readonly HeldBy[] {
    return [...this.#content.peers.values()];
  }

  savePeer({ heardAt: _heardAt, ...peer }: HeldBy): void {
    this.writes++;
    this.#content.peers.set(peer.region, peer);
  }

  touch(): void {
    // This log is never replaced.
  }

  remembered(name: Remembered): string | undefined {
    return this.#content.metadata.get(name);
  }

  remember(name: Remembered, value: string): void {
    this.writes++;
    this.#content.metadata.set(name, value);
  }

  snapshot(): Content {
    return structuredClone(this.#content);
  }

  restore(copy: Content): void {
    this.#content = structuredClone(copy);
  }

  /** The disk is lost. */
  wipe(): void {
    this.#content = empty(undefined);
  }

  /** Newest first. */
  #purges(): PurgeEvent[] {
    return this.#content.events.filter((event) => event.kind === "purge").sort(newestFirst);
  }
}

const sizeOf = (events: readonly ControlEvent[]): number =>
  events.reduce((sum, event) => sum + JSON.stringify(event).length, 0);
