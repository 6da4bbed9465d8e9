// Runs hubs in one process: virtual time; links that delay, lose, repeat and cut messages by a seeded random; disks
// that outlive their hubs; shards that only apply purges. Nothing happens by itself: `run` delivers the next due event,
// lets all its effects settle, and continues. Messages pass through the hubs' schemas, as between processes.

import { createHash } from "node:crypto";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { bytes, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import type { PurgeCommand } from "../../../control-plane/hub/commands.ts";
import { GOSSIP_REPAIR_MAX_MILLIS } from "../../../control-plane/hub/gossip/fan-out.ts";
import { HubCore, type PurgeOutcome } from "../../../control-plane/hub/hub.ts";
import { HUB_LIMITS } from "../../../control-plane/hub/limits.ts";
import type { LogLimits } from "../../../control-plane/hub/log/compaction.ts";
import { messages, responseSchemas } from "../../../control-plane/hub/messages.ts";
import type { HubMemory, HubNote, HubPorts, HubSetup, Timer } from "../../../control-plane/hub/ports.ts";
import type { CountsByRegion } from "../../../control-plane/hub/rollout/canary.ts";
import type { RegionChanges } from "../../../control-plane/purge/changes.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { SyncResponse } from "../../../control-plane/purge/wire.ts";
import { MemoryLog } from "./memory-log.ts";
import { seeded } from "./seeded.ts";

/** The quality of the links: shares of messages, from 0 to 1. */
export interface Faults {
  loss: number;
  repetition: number;
}

interface Due {
  readonly at: number;
  readonly order: number;
  readonly act: () => void;
}

export interface Site {
  hub: HubCore;
  readonly log: MemoryLog;
  /** Of its isolate. */
  memory: HubMemory;
  /** Incremented by every restart. Messages to an earlier life are dropped. */
  life: number;
  up: boolean;
  alarmAt: number | undefined;
  readonly shards: Map<number, FakeShard>;
}

export class FakeShard {
  /** The name of its isolate; another one has another memory. */
  isolate: string;
  purges = new PurgeSet();
  drained: readonly RegionId[] = [];
  changes: RegionChanges | undefined;
  /** How long its edges may still serve responses without the changes that the shard receives. */
  appliesIn: Millis | undefined;
  isResponding = true;

  constructor(isolate: string) {
    this.isolate = isolate;
  }
}

/** Runs every promise that is ready. */
const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export class Network {
  now = 1_000_000;
  readonly faults: Faults = { loss: 0, repetition: 0 };
  readonly sites = new Map<RegionId, Site>();
  /** Messages delivered between hubs so far, by path. */
  readonly delivered = new Map<string, number>();
  /** Events in exchanges that got a response, counted for each transfer. */
  carried = 0;
  /** The hubs' log messages. */
  readonly notes: HubNote[] = [];
  /** The longest log of hubs that start from now on, if it is shorter than usual. */
  logLimits: LogLimits | undefined;
  /** What the regions' meters have counted. */
  counts: CountsByRegion = {};
  /** Why the hubs' release cannot use a version of the configuration; undefined if it can. */
  versionError: string | undefined;
  /** What the deployed routes of hubs that start from now on say, by region. Hubs have no heartbeat unless it is given here. */
  readonly deployed = new Map<RegionId, Partial<HubSetup>>();
  /** Takes the touches of shards by hubs that start from now on. */
  touch: HubPorts["shards"]["touch"];
  /** Links that are cut, as "from>to". */
  readonly cut = new Set<string>();
  /** The clock error of each region, in milliseconds. */
  readonly skew = new Map<RegionId, number>();
  readonly random: () => number;
  /** One-way delay of a link in milliseconds. */
  delay: (from: RegionId, to: RegionId) => number;
  readonly #regions: readonly RegionId[];
  #due: Due[] = [];
  #order = 0;

  constructor(regions: readonly RegionId[], seed = 1, shardsEach = 2, logLimits?: LogLimits) {
    this.logLimits = logLimits;
    this.random = seeded(seed);
    this.delay = () => 5 + this.random() * 45;
    this.#regions = regions;
    for (const region of regions) {
      const shards = new Map(
        Array.from({ length: shardsEach }, (_, index) => [index, new FakeShard(`${region} ${index}`)]),
      );
      const site = { log: new MemoryLog(), memory: {}, life: 0, up: true, alarmAt: undefined, shards };
      this.sites.set(region, { ...site, hub: undefined as unknown as HubCore });
      this.start(region);
    }
  }

  site(region: RegionId): Site {
    return this.sites.get(region) as Site;
  }

  hub(region: RegionId): HubCore {
    return this.site(region).hub;
  }

  /** Starts a hub with its existing disk. */
  start(region: RegionId, regions = this.#regions): void {
    const site = this.site(region);
    site.life++;
    site.up = true;
    const { logLimits } = this;
    const usable = { compiled: "compiled", errorOf: () => this.versionError, guardChangeOf: () => undefined };
    const setup = { region, regions, shards: 2, usable, ...(logLimits === undefined ? {} : { logLimits }) };
    site.hub = new HubCore(
      { ...setup, heartbeatFor: millis(0), ...this.deployed.get(region) },
      this.#ports(region, site),
    );
  }

  /** The platform evicts an idle hub, and starts it again in the same isolate. */
  evict(region: RegionId): void {
    this.site(region).life++;
    this.start(region);
  }

  /** Kills the process. Its disk and its alarm remain. */
  kill(region: RegionId): void {
    const site = this.site(region);
    site.memory = {};
    site.life++;
    site.up = false;
  }

  /** Kills the process, and starts it again with its disk. */
  restart(region: RegionId): void {
    this.kill(region);
    this.start(region);
  }

  /** Restarts a hub with an empty disk. */
  loseDisk(region: RegionId): void {
    this.site(region).log.wipe();
    this.restart(region);
  }

  /** Cuts all links between two groups of regions. */
  split(some: readonly RegionId[], others: readonly RegionId[]): void {
    for (const one of some) {
      for (const other of others) this.cut.add(`${one}>${other}`).add(`${other}>${one}`);
    }
  }

  /** Ends all faults, restores all links and starts the hubs that are down. */
  heal(): void {
    this.faults.loss = 0;
    this.faults.repetition = 0;
    this.cut.clear();
    for (const [region, { up }] of this.sites) if (!up) this.start(region);
  }

  /** Cuts all links of a region, or restores them. */
  isolate(region: RegionId, isCut = true): void {
    for (const other of this.#regions) {
      for (const link of [`${region}>${other}`, `${other}>${region}`]) {
        if (isCut) this.cut.add(link);
        else this.cut.delete(link);
      }
    }
  }

  /** Runs until no event is due before `until`, and every promise has settled. */
  async run(duration: number): Promise<void> {
    const until = this.now + Math.ceil(duration);
    for (;;) {
      await settle();
      const next = this.#due.reduce<Due | undefined>(
        (first, due) => (first === undefined || isBefore(due, first) ? due : first),
        undefined,
      );
      if (next === undefined || next.at > until) break;
      this.#due = this.#due.filter((due) => due !== next);
      this.now = Math.max(this.now, next.at);
      next.act();
    }
    this.now = Math.max(this.now, until);
  }

  /** Runs until a promise has settled, and returns its value. */
  async finish<T>(promise: Promise<T>, within = 120_000): Promise<T> {
    const results: { readonly value: T }[] = [];
    const failures: unknown[] = [];
    promise.then(
      (value) => results.push({ value }),
      (failure) => failures.push(failure),
    );
    const until = this.now + within;
    for (;;) {
      await settle();
      const [result] = results;
      if (result !== undefined) return result.value;
      if (failures.length > 0) throw failures[0];
      const next = Math.min(...this.#due.map((due) => due.at));
      if (next > until) throw new Error("nothing more happens, and it has not finished");
      await this.run(next - this.now);
    }
  }

  /** Whether no event is pending. */
  get isIdle(): boolean {
    return this.#due.length === 0;
  }

  purge(region: RegionId, command: Partial<PurgeCommand> = {}): Promise<PurgeOutcome> {
    return this.finish(this.startPurge(region, command));
  }

  /** Like `purge`, but the caller runs the world. */
  startPurge(region: RegionId, command: Partial<PurgeCommand> = {}): Promise<PurgeOutcome> {
    const scopes = [{ kind: "tag", tag: `t${this.#order++}` }] as const;
    const usual = { v: 1, scopes, severity: "hard", by: "tester", wait: "accepted", timeoutSeconds: 10 } as const;
    return this.hub(region).purge({ ...usual, ...command });
  }

  /** A shard syncs with its hub, as a shard with traffic does, and applies the response. */
  async sync(region: RegionId, index: number, want?: Vector): Promise<SyncResponse> {
    const shard = this.site(region).shards.get(index) as FakeShard;
    const request = {
      v: 1 as const,
      shard: index,
      isolate: shard.isolate,
      vector: shard.purges.vector,
      ...(want === undefined ? {} : { want }),
    };
    const response = await this.finish(this.hub(region).sync(request));
    shard.purges.merge(response);
    shard.drained = response.drained;
    return response;
  }

  /** The vector of each running hub. */
  vectors(): Vector[] {
    return [...this.sites.values()].filter((site) => site.up).map((site) => site.hub.state().vector);
  }

  at(delay: number, act: () => void): void {
    this.#due.push({ at: this.now + Math.ceil(delay), order: this.#order++, act });
  }

  #ports(region: RegionId, site: Site): HubPorts {
    const { life } = site;
    const lives = (): boolean => site.life === life;
    return {
      log: site.log,
      memory: site.memory,
      counts: async () => this.counts,
      peers: {
        exchange: async (to, request) => {
          const message = messages.exchange.parse(copy(request));
          const response = await this.#call(region, to, "exchange", lives, HUB_LIMITS.peerTimeoutMillis, async (hub) =>
            hub.exchange(message),
          );
          this.carried += request.events.length + response.events.length;
          return responseSchemas.exchange.parse(copy(response));
        },
        await: async (to, request) => {
          const message = messages.await.parse(copy(request));
          const within = HUB_LIMITS.peerTimeoutMillis + request.timeoutMillis;
          const response = await this.#call(region, to, "await", lives, within, (hub) => hub.await(message));
          return responseSchemas.await.parse(copy(response));
        },
      },
      shards: {
        touch: this.touch,
        apply: (index, request) =>
          new Promise((resolve, reject) => {
            const shard = site.shards.get(index) as FakeShard;
            if (!shard.isResponding)
              this.at(HUB_LIMITS.applyTimeoutMillis, () => lives() && reject(new Error("no answer")));
            else {
              this.at(1, () => {
                shard.purges.merge(copy(request));
                if (request.drained !== undefined) shard.drained = request.drained;
                shard.changes = request.changes ?? shard.changes;
                const { isolate, purges, appliesIn } = shard;
                const response = { v: 1, isolate, vector: purges.vector, appliesIn } as const;
                this.at(1, () => lives() && resolve(response));
              });
            }
          }),
        dryRun: async (index) => ({ v: 1, entries: index + 1, bytes: bytes(100) }),
      },
      now: () => epochMillis(this.now + (this.skew.get(region) ?? 0)),
      random: () => this.random(),
      timer: (duration) => this.#timer(duration, lives),
      setAlarm: (at) => this.#setAlarm(site, epochMillis(at - (this.skew.get(region) ?? 0))),
      note: (note) => this.notes.push(note),
      sha256: async (text) => createHash("sha256").update(text).digest("hex"),
    };
  }

  /** A request and its response, each over a link that may drop it. Rejects after `within`, like an aborted fetch. */
  #call<T>(
    from: RegionId,
    to: RegionId,
    path: string,
    lives: () => boolean,
    within: number,
    act: (hub: HubCore) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      this.at(within, () => lives() && reject(new Error("no answer")));
      this.#deliver(from, to, () => {
        const target = this.site(to);
        if (!target.up) {
          this.#deliver(to, from, () => lives() && reject(new Error("connection refused")));
          return;
        }
        this.delivered.set(path, (this.delivered.get(path) ?? 0) + 1);
        const { life } = target;
        void act(target.hub).then(
          (response) => {
            if (target.life === life) this.#deliver(to, from, () => lives() && resolve(response));
          },
          // If a hub throws, for example because it cannot write its log, the platform responds with an error.
          (cause: unknown) => this.#deliver(to, from, () => lives() && reject(cause)),
        );
      });
    });
  }

  #deliver(from: RegionId, to: RegionId, act: () => void): void {
    if (this.cut.has(`${from}>${to}`) || this.random() < this.faults.loss) return;
    this.at(this.delay(from, to), act);
    if (this.random() < this.faults.repetition) this.at(this.delay(from, to) * 3, act);
  }

  #timer(duration: Millis, lives: () => boolean): Timer {
    let isCancelled = false;
    const due: { current?: Due } = {};
    const done = new Promise<void>((resolve) => {
      due.current = {
        at: this.now + Math.ceil(duration),
        order: this.#order++,
        act: () => lives() && !isCancelled && resolve(),
      };
      this.#due.push(due.current);
    });
    const cancel = (): void => {
      isCancelled = true;
      this.#due = this.#due.filter((other) => other !== due.current);
    };
    return { done, cancel };
  }

  /** An alarm belongs to the disk: it fires in the hub's current instance, once that runs. */
  #setAlarm(site: Site, at: EpochMillis): void {
    site.alarmAt = at;
    this.at(at - this.now, () => {
      if (site.alarmAt !== at || !site.up) return;
      site.alarmAt = undefined;
      void site.hub.alarm();
    });
  }
}

const isBefore = (one: Due, other: Due): boolean =>
  one.at < other.at || (one.at === other.at && one.order < other.order);
const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;
/** Enough time for everything to settle after the last fault: twice the longest pause before a repair. */
export const SETTLING: Millis = millis(2 * GOSSIP_REPAIR_MAX_MILLIS + 10_000);
