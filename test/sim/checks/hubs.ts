// Checks the hubs. During the run it records which events each region's hub has, and since when, for comparison with
// its shards. At the end, when all faults are over and everything is idle: all logs and vectors are equal, no accepted
// purge is lost, no log has an event that was never issued, and each shard's purge set, like that of a hub started on
// each disk, invalidates everything that any of those purges does.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { Ledger } from "../../../control-plane/hub/log/ledger.ts";
import type { ControlEvent } from "../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { covers, coversAll, type Dot, formatDot, parseDot, type Vector } from "../../../control-plane/purge/vector.ts";
import { MemoryLog } from "../../control-plane/hub/memory-log.ts";
import type { Findings } from "../findings.ts";
import type { HubNode } from "../hub-node.ts";
import { urlOf } from "../origin.ts";
import type { Scheduler } from "../scheduler.ts";
import type { ObservedShard } from "./observed.ts";
import { allTagsOf, matches, type PurgeChecks } from "./purges.ts";

interface Held {
  readonly dot: Dot;
  readonly at: number;
}

export class HubChecks {
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  readonly #purges: PurgeChecks;
  readonly #held = new Map<RegionId, Held[]>();
  /** For each event, the number of logs that were lost with it. */
  readonly #losses = new Map<string, number>();

  constructor(findings: Findings, scheduler: Scheduler, purges: PurgeChecks) {
    this.#findings = findings;
    this.#scheduler = scheduler;
    this.#purges = purges;
  }

  logged(region: RegionId, events: readonly ControlEvent[]): void {
    const held = this.#held.get(region) ?? [];
    this.#held.set(region, held);
    for (const { dot } of events) held.push({ dot, at: this.#scheduler.now });
    this.#purges.logged(region, events);
  }

  /** Events that this region's hub learned only from a base. */
  taken(region: RegionId, dots: readonly Dot[]): void {
    const held = this.#held.get(region) ?? [];
    this.#held.set(region, held);
    for (const dot of dots) held.push({ dot, at: this.#scheduler.now });
    this.#purges.taken(region, dots);
  }

  /** A region's hub reports these purges as applied, so no shard of the region may respond without them. */
  applied(dots: readonly Dot[], shards: readonly { readonly present: ObservedShard | undefined }[]): void {
    for (const { present } of shards) {
      if (!present?.hasLease) continue;
      const lacked = dots.find(
        (dot) => this.#purges.find(dot) !== undefined && !covers(present.purgeState.vector, dot),
      );
      if (lacked === undefined) continue;
      this.#findings.report("applied-too-early", `${present.life.name} holds a lease without ${formatDot(lacked)}`);
    }
  }

  /** The disk of a region's hub is lost, with all its events. */
  lost(region: RegionId): void {
    const ids = new Set(this.#held.get(region)?.map(({ dot }) => formatDot(dot)));
    for (const id of ids) this.#losses.set(id, (this.#losses.get(id) ?? 0) + 1);
    this.#held.delete(region);
  }

  /** A purge that the region's hub had at `at`, in true time, and that `known` does not cover. */
  missingSince(region: RegionId, known: Vector, at: number): string | undefined {
    for (const { dot, at: since } of this.#held.get(region) ?? []) {
      if (since > at) return undefined;
      if (this.#purges.find(dot) !== undefined && !covers(known, dot)) return `${formatDot(dot)} of ${since}`;
    }
    return undefined;
  }

  /** A region has been back for long enough to have its purges (docs/reference/consistency.md). */
  repaired({ log, site }: HubNode): void {
    const lacked = this.#purges.accepted.find((id) => !covers(log.vector(), parseDot(id) as Dot));
    if (lacked !== undefined) this.#findings.report("not-repaired", `${site.region} still lacks ${lacked}`);
  }

  /** All faults are over, and nothing is pending. */
  atRest(
    hubs: readonly HubNode[],
    shards: readonly { readonly present: ObservedShard | undefined }[],
    objects: number,
  ): void {
    const [first, ...others] = hubs;
    if (first === undefined) return;
    const text = logOf(first);
    for (const other of others) {
      if (logOf(other) === text) continue;
      this.#findings.report("logs-differ", `${first.site.region}: ${text} but ${other.site.region}: ${logOf(other)}`);
    }
    for (const id of this.#purges.accepted) {
      // An accepted purge is durable at two hubs, so it may be lost with both logs (docs/reference/consistency.md#the-promises).
      if ((this.#losses.get(id) ?? 0) >= 2) continue;
      if (!text.includes(` ${id} `)) this.#findings.report("accepted-purge-lost", id);
    }
    for (const hub of hubs) this.#diskAtRest(hub, objects);
    // A shard without requests since its last eviction has no purges, and syncs before it responds.
    for (const { present } of shards) if (present !== undefined) this.#shardAtRest(present, objects);
  }

  /** The purges that a hub started on this disk would send to its shards. */
  #diskAtRest({ log, site }: HubNode, objects: number): void {
    const disk = new MemoryLog();
    disk.restore(log.snapshot());
    const { purges: known, vector } = new Ledger({ log: disk, now: site.now, random: () => 0 }, site.region);
    const purges = new PurgeSet();
    purges.merge({ v: 1, vector, records: known.snapshot() });
    this.#condemns(`the disk of ${site.region}`, purges, objects);
  }

  #shardAtRest({ purgeState, life }: ObservedShard, objects: number): void {
    const { purges } = purgeState;
    // The set may contain purges from a lost disk that were never accepted, because the hub had notified it before
    // other hubs.
    if (!coversAll(this.#purges.issued, purges.vector)) {
      this.#findings.report("knows-what-is-not", `${life.name} knows ${JSON.stringify(purges.vector)}`);
    }
    this.#condemns(life.name, purges, objects);
  }

  #condemns(name: string, purges: PurgeSet, objects: number): void {
    for (const { event } of this.#purges.within(purges.vector)) {
      const { hub, counter } = event.dot;
      // Everything except this purge. The purge must invalidate responses that were fetched then.
      const before = { ...purges.vector, [hub]: counter - 1 };
      for (let object = 0; object < objects; object++) {
        if (!matches(event, object)) continue;
        // If a purge applies to an immutable file, it applies to any response.
        const isImmutable = event.keepImmutable ? undefined : true;
        const verdict = purges.verdict({ ...purgeTarget(urlOf(object), allTagsOf(object)), isImmutable }, before);
        if (verdict === event.severity || verdict === "hard") continue;
        this.#findings.report("purge-forgotten", `${name} finds ${urlOf(object)} ${verdict} despite ${hub}.${counter}`);
      }
    }
  }
}

/** The ids of a hub's events, sorted, each between spaces. */
const logOf = ({ log }: HubNode): string =>
  ` ${Object.entries(log.vector())
    .flatMap(([hub, last]) => Array.from({ length: last }, (_, index) => `${hub}.${index + 1}`))
    .sort()
    .join(" ")} `;
