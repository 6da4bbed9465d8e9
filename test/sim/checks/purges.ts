// The true purges of a run: when each was logged, which versions the origin had then, and whether a client was told
// that it is accepted. Matching is implemented again, as simply as possible, so that it shares no mistake with the code
// under test. Checks: no dot identifies two events; an accepted purge is stored by two hubs at that moment, and most
// hubs know the accepting one.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Receipt } from "../../../control-plane/hub/commands.ts";
import type { ControlEvent, PurgeEvent, Scope, Severity } from "../../../control-plane/purge/event.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { covers, type Dot, formatDot, join, parseDot, type Vector } from "../../../control-plane/purge/vector.ts";
import type { Findings } from "../findings.ts";
import { type Fetch, SITE, tagsOf, urlOf } from "../origin.ts";
import type { Scheduler } from "../scheduler.ts";
import type { ObservedShard } from "./observed.ts";

/** A purge, with the state of the world when it was first logged. */
export interface KnownPurge {
  readonly event: PurgeEvent;
  readonly issuedAt: number;
  /** The newest version of each object at that time. */
  readonly versions: readonly number[];
  /** When a client was first told that it is complete. */
  completeAt?: number;
}

export class PurgeChecks {
  /** By hub and then by counter, less one. */
  readonly #byHub = new Map<string, (KnownPurge | undefined)[]>();
  /** Every event that was ever logged anywhere. */
  issued: Vector = {};
  /** When a hub last logged events, or took a base for them. */
  changedAt = 0;
  readonly #events = new Map<string, string>();
  /** For each event, the regions whose hubs have ever stored it. */
  readonly #holders = new Map<string, Set<RegionId>>();
  /** Dots of purges that were reported as accepted, in order. */
  readonly accepted: string[] = [];
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  readonly #versions: () => readonly number[];

  constructor(findings: Findings, scheduler: Scheduler, versions: () => readonly number[]) {
    this.#findings = findings;
    this.#scheduler = scheduler;
    this.#versions = versions;
  }

  /** These events are durable in a hub's log now. */
  logged(region: RegionId, events: readonly ControlEvent[]): void {
    this.changedAt = this.#scheduler.now;
    for (const event of events) {
      const id = formatDot(event.dot);
      const text = JSON.stringify(inOrder(event));
      const known = this.#events.get(id);
      if (known !== undefined && known !== text) {
        this.#findings.report("dot-used-twice", `${id} names ${known} and ${text}`);
      }
      this.#holders.set(id, (this.#holders.get(id) ?? new Set()).add(region));
      this.#findings.trace(() => `hub:${region} logs ${id} ${describe(event)}`);
      if (known !== undefined) continue;
      this.#events.set(id, text);
      this.issued = join(this.issued, { [event.dot.hub]: event.dot.counter });
      if (event.kind !== "purge") continue;
      const ofHub = this.#byHub.get(event.dot.hub) ?? [];
      this.#byHub.set(event.dot.hub, ofHub);
      ofHub[event.dot.counter - 1] = { event, issuedAt: this.#scheduler.now, versions: this.#versions() };
    }
  }

  /** A region's hub has a base that covers these events. */
  taken(region: RegionId, dots: readonly Dot[]): void {
    this.changedAt = this.#scheduler.now;
    for (const dot of dots) {
      const id = formatDot(dot);
      if (!this.#events.has(id)) this.#findings.report("base-of-nothing", `${region} took ${id}, which never was`);
      this.#holders.set(id, (this.#holders.get(id) ?? new Set()).add(region));
    }
  }

  /** A client was told that a purge is accepted. */
  reportedAccepted(id: string, regions: number): void {
    this.accepted.push(id);
    // Both disks may be lost immediately afterwards, so two hubs must have stored the purge before. With one region, one
    // is enough (docs/reference/consistency.md#the-promises).
    const holders = this.#holders.get(id) ?? new Set();
    if (holders.size < Math.min(2, regions)) {
      this.#findings.report("accepted-before-durable", `${id} was held by ${[...holders].join(", ") || "nobody"}`);
    }
    // A log begins with its hub's join.
    const { hub = "" } = parseDot(id) ?? {};
    const met = this.#holders.get(formatDot({ hub, counter: 1 }))?.size ?? 0;
    if (met <= regions / 2) {
      this.#findings.report(
        "accepted-before-joined",
        `${id} was accepted when ${met} of ${regions} hubs knew of ${hub}`,
      );
    }
  }

  /** A client was told that a purge is complete. */
  reportedComplete(dot: Dot): void {
    const purge = this.find(dot);
    if (purge !== undefined) purge.completeAt ??= this.#scheduler.now;
  }

  /**
   * A client got a list of purges. A purge that was ever reported as complete is complete on every list. No run queries
   * a hub for which docs/reference/consistency.md#why-it-stays-complete makes an exception.
   */
  listed(region: RegionId, receipts: readonly Pick<Receipt, "id" | "state">[]): void {
    for (const { id, state } of receipts) {
      const dot = parseDot(id) as Dot;
      const completeAt = this.find(dot)?.completeAt;
      if (state === "complete") this.reportedComplete(dot);
      else if (completeAt !== undefined) {
        this.#findings.report("complete-no-more", `${region} lists ${id} as ${state}; complete since ${completeAt}`);
      }
    }
  }

  find(dot: Dot): KnownPurge | undefined {
    return this.#byHub.get(dot.hub)?.[dot.counter - 1];
  }

  /** All purges that `vector` covers. */
  *within(vector: Vector): IterableIterator<KnownPurge> {
    for (const [hub, purges] of this.#byHub) {
      const last = vector[hub] ?? 0;
      for (let index = 0; index < last && index < purges.length; index++) {
        const purge = purges[index];
        if (purge !== undefined) yield purge;
      }
    }
  }

  /**
   * How many purges beyond `vector` a shard has heard of that may have invalidated `object` there; soft ones too, unless
   * `severity` is given. Once the shard has purged more than was named, every event counts: purges are widened
   * (docs/reference/limits.md#purges), and new hubs purge everything (docs/reference/consistency.md#why-it-holds).
   */
  countSince(vector: Vector, { purgeState: { purges } }: ObservedShard, object: number, severity?: Severity): number {
    const { heard } = purges;
    if (purges.verdict(ELSEWHERE, vector) !== "alive") {
      return Object.entries(heard).reduce((sum, [hub, last]) => sum + Math.max(0, last - (vector[hub] ?? 0)), 0);
    }
    return [...this.within(heard)].filter(
      ({ event }) =>
        !covers(vector, event.dot) && matches(event, object) && event.severity === (severity ?? event.severity),
    ).length;
  }

  /** Whether `vector` covers a purge that has not reached every hub, as when it was lost with the only log that had it. */
  coversStray(vector: Vector): boolean {
    const regions = Math.max(...[...this.#holders.values()].map(({ size }) => size));
    return [...this.within(vector)].some(({ event }) => this.#holders.get(formatDot(event.dot))?.size !== regions);
  }

  *all(): IterableIterator<KnownPurge> {
    for (const purges of this.#byHub.values()) for (const purge of purges) if (purge !== undefined) yield purge;
  }
}

/** A target that only purges of its host, its tag's stem or everything match, into which a set folds older ones. */
const ELSEWHERE = purgeTarget("http://site.test/elsewhere/", ["object-elsewhere"]);

/** Sorts members, so that events can be compared. */
const inOrder = (event: ControlEvent): unknown =>
  Object.fromEntries(Object.entries(event).sort(([a], [b]) => (a < b ? -1 : 1)));

export const matches = (event: PurgeEvent, object: number): boolean =>
  event.scopes.some((scope) => matchesScope(scope, object));

/** Whether a purge applies to the response of a fetch. It may spare files (docs/reference/purging.md#keeping-immutable-files). */
export const applies = (event: PurgeEvent, { object, isImmutable }: Fetch): boolean =>
  matches(event, object) && !(event.keepImmutable && isImmutable);

/** With the tag of pages, which only runs purge whose objects are all pages. */
export const allTagsOf = (object: number): readonly string[] => [...tagsOf(object), `meridian-pages:${SITE}`];

function matchesScope(scope: Scope, object: number): boolean {
  const url = urlOf(object);
  const bare = url.slice(url.indexOf("//"));
  switch (scope.kind) {
    case "everything":
      return true;
    case "host":
      return bare.startsWith(`//${scope.host}/`);
    case "tag":
      return allTagsOf(object).includes(scope.tag);
    case "url":
      return scope.url === url || scope.url === bare;
    case "prefix":
      return url.startsWith(scope.prefix) || bare.startsWith(scope.prefix);
  }
}

function describe(event: ControlEvent): string {
  if (event.kind !== "purge") return event.kind;
  return `${event.severity} purge of ${event.scopes.map((scope) => Object.values(scope).join(" ")).join(", ")}`;
}
