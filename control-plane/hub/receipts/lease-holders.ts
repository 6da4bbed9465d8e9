// Tracks the *holders*: the isolates that may have a lease from this hub, and the purges that each has acknowledged. A
// region's shards in one isolate share a lease. One of them syncs for all, and is sent new purges. A purge is applied
// in the region once every holder has acknowledged it, or its lease has expired, with a margin.
// An acknowledgement counts only for the isolate that it names: a shard may have moved, while its old isolate still
// serves under its lease. It takes effect once edges can no longer release the responses that the isolate sent before
// it knew the purge. Even a shard without a lease may release what it has just fetched. So if it does not acknowledge,
// the hub waits as if it had synced when the purge was logged.
// The list is in memory. A restarted hub therefore waits until all earlier leases have expired, unless its log shows no
// recent leases or purges.
// **Decided: acknowledgements only end the wait early.** Without leases, they would be wrong as soon as a node restarts
// or does not respond.

import { addMillis, type EpochMillis, epochMillis, millis } from "../../../config/runtime/units.ts";
import type { PurgeSet } from "../../purge/purge-set.ts";
import { covers, coversAll, type Dot, join, type Vector } from "../../purge/vector.ts";
import type { ApplyRequest, ApplyResponse, SyncRequest } from "../../purge/wire.ts";
import { LEASES_EXPIRE_AFTER } from "../leases/lease-times.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { EventLog } from "../log/log.ts";
import type { HubPorts } from "../ports.ts";
import { PurgedEntryCounts } from "./purged-entry-counts.ts";

/** The hub stops sending purges to a shard after this many messages without progress. */
const APPLY_ROUNDS = 4;
/**
 * An isolate's acknowledgement of a purge counts only once edges can no longer release its earlier responses. At most
 * this many wait per isolate; further ones are merged into the last.
 */
const MAX_ACKNOWLEDGEMENTS = 16;

interface Acknowledgement {
  vector: Vector;
  at: EpochMillis;
}

interface Holder {
  /** The isolate's shard that synced last, to which new purges are sent. */
  shard: number;
  /**
   * Whether this entry stands for a shard that has not synced recently. Such a shard has no lease, but may still
   * release a response that it is fetching. It gets older purges at its next sync.
   */
  readonly isIdle: boolean;
  /** The events that need not be pushed to the isolate: it has them, or gets them with its lease. */
  known: Vector;
  /**
   * The purges that are fully applied: neither this lease holder nor its edges can release a response that ignores
   * them.
   */
  applied: Vector;
  /**
   * Acknowledged events that are not yet in effect at the edges, each with the time when they will be, oldest first.
   */
  coming: Acknowledgement[];
  /**
   * When one of the isolate's shards last synced. An idle shard is treated as having synced at the latest purge, so
   * that the purge waits for it.
   */
  syncedAt: EpochMillis;
  /** The value of `#drainsVersion` when the isolate was last sent the drained regions. */
  drains: number;
}

/** A lease that `isolate` holds. The hub contacts that isolate by calling `shard`. */
export interface HeldLease {
  readonly isolate: string;
  readonly shard: number;
  readonly until: EpochMillis;
}

export interface LeaseHoldersContext extends Pick<HubPorts, "memory" | "shards" | "now" | "timer"> {
  readonly log: Pick<EventLog, "remembered" | "remember">;
  /** How many shards of the region may have stored responses. */
  shardCount(): number;
  purges(): PurgeSet;
  /** What shards must know besides purges. */
  regionState(): Pick<ApplyRequest, "drained" | "versions">;
  /** Called when an isolate has acknowledged purges. */
  acknowledged(): void;
}

export class LeaseHolders {
  readonly #context: LeaseHoldersContext;
  /** The isolates that may have a lease, by name. An idle shard is listed under the key from `idleShard`. */
  readonly #holders = new Map<string, Holder>();
  readonly entryCounts: PurgedEntryCounts;
  /** The lease holders to which a message is in flight. */
  readonly #sending = new Set<Holder>();
  /** When all leases from before this hub started have expired. */
  earlierLeasesUntil: EpochMillis;
  #drainsVersion = 0;
  #purgedAt = epochMillis(0);
  /**
   * For each recent purge, the hub's vector at that time, and when the hub stops waiting for idle shards to acknowledge
   * it.
   */
  #deadlines: Acknowledgement[] = [];

  constructor(context: LeaseHoldersContext) {
    this.#context = context;
    this.entryCounts = new PurgedEntryCounts(() => context.shardCount(), context.log);
    this.earlierLeasesUntil = this.#endOfEarlierLeases();
  }

  /**
   * Records a syncing shard's isolate as a lease holder. Call this before responding to the sync, since the response
   * may grant a lease.
   */
  hold(request: Pick<SyncRequest, "shard" | "isolate" | "vector" | "appliesIn">): void {
    const { shard, isolate } = request;
    const syncedAt = this.#context.now();
    const before = this.#live().get(isolate);
    // An isolate without a lease serves nothing stored until this response brings it all purges, so they count as
    // applied. One that renews its lease keeps serving meanwhile, so only the purges that it reports count.
    if (before === undefined) {
      const { vector } = this.#context.purges();
      const common = { shard, syncedAt, drains: this.#drainsVersion };
      this.#holders.set(isolate, { ...common, isIdle: false, known: vector, applied: vector, coming: [] });
    } else {
      Object.assign(before, { shard, syncedAt, drains: this.#drainsVersion });
      this.#acknowledged(before, request);
    }
    this.#noteLeases(syncedAt);
    this.#context.acknowledged();
  }

  /** Shards that synced recently, by index. */
  list(): readonly number[] {
    return this.#shardsOf([...this.#live().values()].filter(({ isIdle }) => !isIdle));
  }

  /** The leases that may still be valid, except those granted before the hub restarted. */
  get leases(): readonly HeldLease[] {
    return [...this.#live()]
      .filter(([, { isIdle }]) => !isIdle)
      .map(([isolate, { shard, syncedAt }]) => ({ isolate, shard, until: addMillis(syncedAt, LEASES_EXPIRE_AFTER) }));
  }

  /** Sends newly logged purges to every isolate with a lease, and to every idle shard. */
  notify(dots: readonly Dot[], entries: "counted" | "uncounted" = "uncounted"): void {
    if (entries === "counted") this.entryCounts.begin(dots, this.#context.now());
    else this.entryCounts.skip(dots);
    this.#purgedAt = this.#context.now();
    this.#deadlines.push({ vector: this.#context.purges().vector, at: addMillis(this.#purgedAt, LEASES_EXPIRE_AFTER) });
    // A purge is logged like a new lease, because shards without one may still release a response. A restarted hub then
    // waits for them too.
    this.#noteLeases(this.#purgedAt);
    this.#holdIdle(dots);
    for (const holder of this.#live().values()) void this.#send(holder);
  }

  /** The purges among `dots` that every holder has applied. */
  applied(dots: Iterable<Dot>): readonly Dot[] {
    const live = [...this.#live().values()];
    return [...dots].filter((dot) => live.every(({ applied }) => covers(applied, dot)));
  }

  /**
   * The next time at which a purge may become applied without any message, for example because a lease expires.
   * Infinity if there is none.
   */
  get nextChangeAt(): EpochMillis {
    const ends = [...this.#live().values()].flatMap(({ syncedAt, coming }) => [
      syncedAt + LEASES_EXPIRE_AFTER,
      ...coming.map(({ at }) => at),
    ]);
    return epochMillis(Math.min(this.#deadlines[0]?.at ?? Number.POSITIVE_INFINITY, ...ends));
  }

  /**
   * Shards whose isolates have not acknowledged the purge at `dot`; all of them while leases from before a restart may
   * remain.
   */
  waitingFor(dot: Dot): readonly number[] {
    if (this.#context.now() < this.earlierLeasesUntil) return this.#allShards();
    return this.#shardsOf([...this.#live().values()].filter(({ applied }) => !covers(applied, dot)));
  }

  /** Whether all leases granted before `at` have expired. Without `at`: all leases from before this hub started. */
  areLeasesOver(at?: EpochMillis): boolean {
    const now = this.#context.now();
    return now >= this.earlierLeasesUntil && (at === undefined || now - at >= LEASES_EXPIRE_AFTER);
  }

  /** Forgets all holders. Called when the hub abandons its log. */
  clear(): void {
    this.#holders.clear();
    this.#deadlines = [];
    this.earlierLeasesUntil = this.#endOfEarlierLeases();
  }

  /** Tells every isolate with a lease that a region was drained of clients, or undrained. */
  notifyDrains(): void {
    this.#drainsVersion++;
    for (const holder of this.#live().values()) void this.#send(holder);
  }

  /** Makes the purges at `dots` also wait for the shards that have not synced recently. */
  #holdIdle(dots: readonly Dot[]): void {
    const inUse = this.list();
    const known = { ...this.#context.purges().vector };
    for (const { hub, counter } of dots) known[hub] = Math.min(known[hub] ?? 0, counter - 1);
    for (const shard of this.#allShards().filter((shard) => !inUse.includes(shard))) {
      this.#holdAsIdle({ shard, known, applied: known, coming: [], drains: this.#drainsVersion });
    }
  }

  #holdAsIdle(holder: Omit<Holder, "isIdle" | "syncedAt">): void {
    const before = this.#holders.get(idleShard(holder.shard));
    if (before !== undefined) before.syncedAt = this.#purgedAt;
    else this.#holders.set(idleShard(holder.shard), { ...holder, isIdle: true, syncedAt: this.#purgedAt });
  }

  /**
   * Computes when all leases from before this hub's start will have expired, since a restart loses the list of holders.
   * Uses the exact expiry if the isolate's memory has it, or else the logged `leasesUntil`. Logs that value if missing,
   * so that an idle region need not wait at every start.
   */
  #endOfEarlierLeases(): EpochMillis {
    const { log, memory, now } = this.#context;
    const startedAt = now();
    const latestEnd = addMillis(startedAt, LEASES_EXPIRE_AFTER);
    const logged = log.remembered("leasesUntil");
    if (logged === undefined) log.remember("leasesUntil", `${latestEnd}`);
    if (memory.leases !== undefined && memory.leases.noted === logged) {
      return epochMillis(Math.min(latestEnd, Math.max(startedAt, memory.leases.until)));
    }
    // mutant: every-hub-was-idle
    const isOver = logged !== undefined && Number(logged) + HUB_LIMITS.restartSkewMillis <= startedAt;
    return isOver ? startedAt : latestEnd;
  }

  /**
   * Logs a time by which all leases will have expired, padded by ten seconds so that a busy hub rarely writes. After
   * the hub moves to another isolate, it always changes the value, which invalidates the old isolate's `memory.leases`.
   */
  #noteLeases(syncedAt: EpochMillis): void {
    const { log, memory } = this.#context;
    const until = addMillis(syncedAt, LEASES_EXPIRE_AFTER);
    let noted = log.remembered("leasesUntil") ?? "0";
    if (noted !== memory.leases?.noted || until > Number(noted)) {
      noted = `${Math.max(until + HUB_LIMITS.leasesNotedMillis, Number(noted) + 1)}`;
      log.remember("leasesUntil", noted);
    }
    memory.leases = { until, noted };
  }

  /** The holders whose leases may still be valid. */
  #live(): ReadonlyMap<string, Holder> {
    const oldest = this.#context.now() - LEASES_EXPIRE_AFTER;
    for (const [isolate, holder] of this.#holders) {
      while (holder.coming[0] !== undefined && holder.coming[0].at <= this.#context.now()) {
        holder.applied = join(holder.applied, (holder.coming.shift() as Acknowledgement).vector);
      }
      if (holder.syncedAt > oldest) continue;
      this.#holders.delete(isolate);
      if (this.#purgedAt > oldest && !coversAll(holder.applied, this.#context.purges().vector))
        this.#holdAsIdle(holder);
    }
    while (this.#deadlines[0] !== undefined && this.#deadlines[0].at <= this.#context.now()) {
      const { vector } = this.#deadlines.shift() as Acknowledgement;
      for (const holder of this.#holders.values()) if (holder.isIdle) holder.applied = join(holder.applied, vector);
    }
    return this.#holders;
  }

  /**
   * Records that an isolate has the events of `vector`. They take effect after `appliesIn`, when edges can no longer
   * release its earlier responses.
   */
  #acknowledged(holder: Holder, { vector, appliesIn = millis(0) }: Pick<ApplyResponse, "vector" | "appliesIn">): void {
    if (coversAll(holder.applied, vector)) return;
    holder.known = join(holder.known, vector);
    // mutant: sent-responses-are-over
    const wait = appliesIn === 0 ? 0 : appliesIn + HUB_LIMITS.sentMarginMillis;
    const at = addMillis(this.#context.now(), millis(wait));
    const sooner = holder.coming.filter((other) => other.at <= at || !coversAll(vector, other.vector));
    const last = sooner.at(-1);
    if (last !== undefined && sooner.length >= MAX_ACKNOWLEDGEMENTS) Object.assign(last, { vector, at });
    else if (last === undefined || !coversAll(last.vector, vector)) sooner.push({ vector, at });
    holder.coming = sooner;
    if (wait > 0) void this.#context.timer(millis(wait)).done.then(() => this.#context.acknowledged());
  }

  #shardsOf(holders: Iterable<Holder>): readonly number[] {
    return [...new Set([...holders].map(({ shard }) => shard))].sort((a, b) => a - b);
  }

  #allShards(): readonly number[] {
    return Array.from({ length: this.#context.shardCount() }, (_, index) => index);
  }

  /** Sends one holder the purges that it lacks, one message at a time. Those logged meanwhile go with the next. */
  async #send(holder: Holder): Promise<void> {
    if (this.#sending.has(holder)) return;
    this.#sending.add(holder);
    try {
      let idleRounds = 0;
      while (this.#lacks(holder) && idleRounds < APPLY_ROUNDS) {
        if (!(await this.#sendOnce(holder))) idleRounds++;
      }
    } finally {
      this.#sending.delete(holder);
    }
  }

  /** Sends a lease holder one message with the purges that it lacks. Returns whether it acknowledged any. */
  async #sendOnce(holder: Holder): Promise<boolean> {
    const before = holder.known;
    const drains = this.#drainsVersion;
    const delta = this.#context.purges().deltaSince(before);
    const counted = this.entryCounts.counted(before, delta.vector);
    try {
      const count = counted === undefined ? {} : ({ count: true } as const);
      const { shard } = holder;
      const response = await this.#context.shards.apply(shard, { ...delta, ...this.#context.regionState(), ...count });
      if (counted !== undefined) this.entryCounts.note(counted, response.counts ?? {}, response.spared);
      const responder = this.#holders.get(response.isolate);
      if (responder !== undefined) this.#acknowledged(responder, response);
      if (holder.isIdle) this.#acknowledged(holder, { ...response, vector: join(delta.vector, response.vector) });
      for (const told of [responder, holder]) if (told !== undefined) told.drains = drains;
      this.#context.acknowledged();
      return !coversAll(before, holder.known);
    } catch {
      // Expected if the shard is unreachable. Its purges stay unacknowledged until its lease expires; `waitingFor`
      // reports it.
      return false;
    }
  }

  #lacks(holder: Holder): boolean {
    const isLive = [...this.#live().values()].includes(holder);
    return isLive && (holder.drains < this.#drainsVersion || !coversAll(holder.known, this.#context.purges().vector));
  }
}

/**
 * An idle shard's key among the lease holders. Other keys are isolates' names, but an idle shard's isolate is unknown.
 */
const idleShard = (shard: number): string => `of shard ${shard}`;
