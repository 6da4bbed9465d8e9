// `Cluster` holds a local run: its regions, the links between them, the example origin, and the *doors*, which are the
// proxies that clients connect to. It tracks whether each region is live, drained or down, and records the run on disk.
// It restarts a process that exits by itself, but not one that was stopped.

import type { IncomingMessage, Server } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { LIMITS } from "../../config/limits.ts";
import { FLUSH_PATH } from "../../config/rpc/reload.ts";
import type { Coordinates, RegionId } from "../../config/runtime/geo/regions.ts";
import type { Waits } from "../../config/runtime/time/waits.ts";
import type { Millis } from "../../config/runtime/units.ts";
import type { Controls, RegionStatus } from "./admin.node.ts";
import { closeDoor } from "./door/door.node.ts";
import type { Door } from "./door/nearest.ts";
import { closePool } from "./door/pool.node.ts";
import type { Handed } from "./door/proxy.node.ts";
import type { LaunchEvent } from "./events.ts";
import type { ExampleOrigin } from "./example-origin.node.ts";
import type { Link } from "./link/link.node.ts";
import { Cables, type LinkEnd, linkName } from "./link/links.node.ts";
import type { OriginWay } from "./link/origin-ways.node.ts";
import type { BindingServer } from "./own-code/binding-server.node.ts";
import { queryBehind, queryDrained, queryHealth, sendClock, sendReload, sendWaits } from "./query-region.node.ts";
import type { LocalRegion } from "./region.node.ts";
import type { RegionRecord, RunRecord, StartedFrom } from "./state/state-files.ts";
import type { StateFolder } from "./state/state-folder.node.ts";
import { isAlive, limitWrites } from "./supervision/processes.node.ts";
import type { SupervisionEvent } from "./supervision/restart-policy.ts";
import { RunWaits } from "./supervision/run-waits.ts";
import { type Child, Supervised } from "./supervision/supervised.node.ts";

/** How long to wait for a started region's hub to join, before clients are admitted anyway. */
const REGION_GREETING_MILLIS = 10_000;
/** How long a stop waits for regions to store their last requests. */
const FLUSH_MILLIS = 2_000;

/** A run's addresses: URLs without a trailing slash. */
export interface Addresses {
  readonly frontDoor: string;
  readonly control: string;
  readonly direct: string;
  readonly admin: string;
}

interface Parts {
  readonly folder: StateFolder;
  readonly token: string;
  readonly waits?: Waits | undefined;
  readonly onEvent: (event: LaunchEvent) => void;
}

interface Member {
  readonly place: Coordinates;
  readonly process: LocalRegion;
  readonly supervised: Supervised;
  /** The faults injected into the region's process. They end with the process. */
  readonly faults: Set<ProcessFault>;
}

type ProcessFault = "frozen" | "disk-full" | "wrong-clock";

/** A local run's processes, links and servers. Every method may be called at any time; after `stop` nothing runs. */
export class Cluster implements Controls {
  readonly #parts: Parts;
  readonly #regions = new Map<RegionId, Member>();
  readonly #supervised = new Map<Child, Supervised>();
  #drained: ReadonlySet<RegionId> = new Set();
  readonly #startedAt = new Date().toISOString();
  #stopped: Promise<void> | undefined;
  #recorded: Promise<void> = Promise.resolve();
  readonly waits: RunWaits;
  cables = new Cables(new Map());
  ways: readonly OriginWay[] = [];
  servers: Server[] = [];
  /** Servers in the launcher that only the regions call, such as the request log's receiver. */
  receivers: Server[] = [];
  startedFrom: StartedFrom | undefined;
  origin: ExampleOrigin | undefined;
  /** The process that stores the data of the team's own bindings, such as KV. It starts and stops with the regions. */
  bindingServer: BindingServer | undefined;
  distantOrigin: RunRecord["distantOrigin"];
  addresses: Addresses = { frontDoor: "", control: "", direct: "", admin: "" };

  constructor(parts: Parts) {
    this.#parts = parts;
    this.waits = new RunWaits({
      fixed: parts.waits,
      hasFault: () => this.#hasFault(),
      listening: () => this.listening().map(({ id }) => id),
      send: (region, waits) => this.#sendWaits(region, waits),
    });
  }

  get token(): string {
    return this.#parts.token;
  }
  get stateFolder(): string {
    return this.#parts.folder.path;
  }
  get frontDoor(): string {
    return this.addresses.frontDoor;
  }
  get control(): string {
    return this.addresses.control;
  }
  get isStopping(): boolean {
    return this.#stopped !== undefined;
  }

  /** The URL of each region's edge, which bypasses the front door. */
  get edges(): Readonly<Partial<Record<RegionId, string>>> {
    return Object.fromEntries(this.regions().map(({ region, edge }) => [region, edge]));
  }

  region(id: RegionId): LocalRegion {
    const found = this.#regions.get(id);
    if (found === undefined) throw new Error(`region ${id} is not in this run`);
    return found.process;
  }

  link(from: RegionId, to: LinkEnd): Link {
    const found = this.cables.links.get(linkName(from, to));
    if (found === undefined) throw new Error(`there is no link from ${from} to ${to} in this run`);
    return found;
  }

  add(place: Coordinates, process: LocalRegion): void {
    const supervised = this.supervise(process, process.id);
    this.#regions.set(process.id, { place, process, supervised, faults: new Set() });
  }

  addBindingServer(bindingServer: BindingServer): void {
    this.bindingServer = bindingServer;
    this.supervise(bindingServer);
  }

  /**
   * Supervises a process: restarts it whenever it exits by itself, until the run stops. The caller still calls `start`.
   */
  supervise(child: Child, region?: RegionId): Supervised {
    const supervised = new Supervised(child, (event) => this.#heard(child.name, region, event));
    this.#supervised.set(child, supervised);
    return supervised;
  }

  /** Must be called when a supervised process has exited by itself, so that it is restarted. */
  lost(child: Child, why: string): void {
    if (!this.isStopping) this.#supervised.get(child)?.lost(why);
  }

  async startRegions(): Promise<void> {
    // The binding server starts first, because Miniflare keeps shared data, such as KV, in the oldest runtime.
    if (this.bindingServer !== undefined) await this.#supervised.get(this.bindingServer)?.start();
    await Promise.all([...this.#regions.values()].map(({ supervised }) => supervised.start()));
  }

  /** Stops all regions and their links, so that others can be added. Their state on disk is preserved. */
  async removeRegions(): Promise<void> {
    await this.#flush();
    const members = [...this.#regions.values()];
    await Promise.all(members.map(({ supervised }) => supervised.stop()));
    for (const { process } of members) this.#supervised.delete(process);
    this.#regions.clear();
    if (this.bindingServer !== undefined) {
      await this.#supervised.get(this.bindingServer)?.stop();
      this.#supervised.delete(this.bindingServer);
      this.bindingServer = undefined;
    }
    await this.#disconnect();
  }

  /** The regions whose processes can respond. */
  listening(): LocalRegion[] {
    return [...this.#regions.values()].filter(isListening).map(({ process }) => process);
  }

  /** Each region's place and state, by which the local proxies choose a region. */
  doors(): Door[] {
    return [...this.#regions].map(([region, { place }]) => ({ region, place, state: this.#doorOf(region) }));
  }

  regions(): RegionStatus[] {
    return [...this.#regions].map(([region, { process }]) => ({
      region,
      state: this.#stateOf(region),
      edge: `http://127.0.0.1:${process.options.ports.edge}`,
      ...(process.pid === undefined ? {} : { pid: process.pid }),
      cut: this.cables.cutFrom(region),
    }));
  }

  /** Stops a region at once, like a power failure, until it is started again. Its state is preserved. */
  stopRegion(region: RegionId): Promise<boolean> {
    this.#regions.get(region)?.faults.clear();
    return this.#change(region, (supervised) => supervised.stop());
  }

  startRegion(region: RegionId): Promise<boolean> {
    return this.#change(region, async (supervised) => {
      await supervised.start();
      await this.greetRegions();
    });
  }

  /** Stops every process of the run, within `FLUSH_MILLIS` and LIMITS.stopMillis. */
  stop(): Promise<void> {
    this.#stopped ??= this.#end();
    return this.#stopped;
  }

  freeze(region: RegionId, signal: "SIGSTOP" | "SIGCONT"): boolean {
    const pid = this.#regions.get(region)?.process.pid;
    if (pid === undefined) return false;
    if (process.platform === "win32") throw new Error("Windows cannot freeze a process: use kill or isolate instead");
    process.kill(pid, signal);
    this.#note(region, "frozen", signal === "SIGSTOP" ? "begun" : "ended");
    return true;
  }

  async limitDisk(region: RegionId, disk: "full" | "free"): Promise<boolean> {
    const pid = this.#regions.get(region)?.process.pid;
    if (pid === undefined) return false;
    await limitWrites(pid, disk === "full" ? "none" : "any");
    this.#note(region, "disk-full", disk === "full" ? "begun" : "ended");
    return true;
  }

  async setClock(region: RegionId, ahead: Millis): Promise<boolean> {
    const found = this.#regions.get(region);
    if (found === undefined) return false;
    const isSet = await sendClock(found.process, ahead);
    if (isSet) this.#note(region, "wrong-clock", ahead === 0 ? "ended" : "begun");
    return isSet;
  }

  #note(region: RegionId, fault: ProcessFault, change: "begun" | "ended"): void {
    const faults = this.#regions.get(region)?.faults;
    if (change === "begun") faults?.add(fault);
    else faults?.delete(fault);
  }

  #hasFault(): boolean {
    const isFaulty = ({ process, faults }: Member): boolean => process.pid === undefined || faults.size > 0;
    const links = [...this.cables.links.values()];
    return [...this.#regions.values()].some(isFaulty) || links.some(({ state }) => state !== "whole");
  }

  async #sendWaits(region: RegionId, waits: Waits): Promise<void> {
    if (this.#regions.has(region)) await sendWaits(this.region(region), waits).catch(() => undefined);
  }

  /** Reports that a process was lost, was restarted or has failed, and updates `run.json`. */
  #heard(name: string, region: RegionId | undefined, event: SupervisionEvent): void {
    if (this.isStopping) return;
    this.#parts.onEvent(supervisionEvent(name, region, event));
    if (region !== undefined) {
      if (event.kind === "lost") this.#regions.get(region)?.faults.clear();
      void (event.kind === "restarted" ? this.greetRegions() : this.waits.announce());
    }
    void this.record();
  }

  /** Called after each request to the control API. After a drain or undrain, it reloads the list of drained regions. */
  hearControl = (request: IncomingMessage, handed: Handed): void => {
    const isDrain = request.method === "POST" && /^\/v1\/regions\/[^/]+\/(un)?drain/.test(request.url ?? "");
    if (isDrain && handed.kind === "responded" && handed.status < 300) void this.#learnDrained();
  };

  /**
   * Checks every region's health, so that its hub runs and has joined before clients arrive. Reports those that are not
   * healthy.
   */
  async greetRegions(): Promise<void> {
    await this.waits.announce();
    const live = [...this.#regions.values()].filter(({ process }) => process.pid !== undefined);
    const deadline = performance.now() + REGION_GREETING_MILLIS;
    await Promise.all(
      live.map(async ({ process }) => {
        const health = async () => queryHealth(process.options.ports.control);
        let state = await health();
        while (state !== "well" && performance.now() < deadline && process.pid !== undefined && !this.isStopping) {
          await sleep(100);
          state = await health();
        }
        if (state === "well" || process.pid === undefined || this.isStopping) return;
        const text = `${process.name} is not healthy: ${state.lacks}; until it is, purges go through the other regions' hubs`;
        this.#parts.onEvent({ kind: "notice", text });
      }),
    );
    await this.#learnDrained();
  }

  /**
   * Waits until every hub has the events of all others. A hub may join with a purge of everything, which would
   * otherwise reach some region after its first visitors, and empty its cache.
   */
  async untilHubsAgree(): Promise<void> {
    const [first] = this.#regions.values();
    const deadline = performance.now() + REGION_GREETING_MILLIS;
    while (first !== undefined && this.#regions.size > 1 && !this.isStopping) {
      const isLast = performance.now() > deadline;
      const behind = await queryBehind(first.process.options.ports.control, this.token);
      if (behind.length === 0) return;
      if (isLast) return this.#parts.onEvent({ kind: "notice", text: `still catching up: ${behind.join(" ")}` });
      await sleep(50);
    }
  }

  /** Rewrites `run.json`. Writes are sequential, so that an older state never overwrites a newer one. */
  record(): Promise<void> {
    const write = (): Promise<void> | undefined => (this.isStopping ? undefined : this.#record());
    const failed = ({ message }: Error): void =>
      this.#parts.onEvent({ kind: "notice", text: `the record of this run could not be written: ${message}` });
    this.#recorded = this.#recorded.then(write).catch(failed);
    return this.#recorded;
  }

  async #record(): Promise<void> {
    const { origin, bindingServer, addresses, distantOrigin, startedFrom } = this;
    const regions = this.regions().map(({ region, edge, pid }): [RegionId, RegionRecord] => {
      const { options, sign } = this.region(region);
      return [region, { edge, control: `http://127.0.0.1:${options.ports.control}`, sign, pid }];
    });
    await this.#parts.folder.writeRun({
      v: 1,
      launcherPid: process.pid,
      startedAt: this.#startedAt,
      frontDoor: addresses.frontDoor,
      control: addresses.control,
      direct: addresses.direct || undefined,
      admin: addresses.admin || undefined,
      distantOrigin,
      startedFrom,
      ...(origin?.pid === undefined ? {} : { exampleOrigin: { url: origin.url, pid: origin.pid } }),
      bindingServer: bindingServer && { sign: bindingServer.sign, pid: bindingServer.pid },
      regions: Object.fromEntries(regions),
    });
  }

  #doorOf(region: RegionId): Door["state"] {
    if (this.#regions.get(region)?.process.pid === undefined) return "down";
    return this.#drained.has(region) ? "drained" : "live";
  }

  /** A region's state as the user sees it, which distinguishes `restarting` and `failed` from `down`. */
  #stateOf(region: RegionId): RegionStatus["state"] {
    const supervision = this.#regions.get(region)?.supervised.state;
    if (supervision === "failed") return "failed";
    if (supervision === "waiting" || supervision === "starting") return "restarting";
    return this.#doorOf(region);
  }

  async #change(region: RegionId, action: (supervised: Supervised) => Promise<void>): Promise<boolean> {
    const found = this.#regions.get(region);
    if (found === undefined) return false;
    await action(found.supervised);
    await this.record();
    return true;
  }

  /** Reads the drained regions from the control API; keeps the previous ones if no region responds. */
  async #learnDrained(): Promise<void> {
    for (const { process } of this.#regions.values()) {
      if (process.pid === undefined) continue;
      const drained = await queryDrained(process.options.ports.control, this.token);
      if (drained === undefined) continue;
      this.#drained = drained;
      return;
    }
  }

  async #disconnect(): Promise<void> {
    const links = [this.cables, ...this.ways].flatMap((part) => [...part.links.values()]);
    await Promise.all([...links.map((link) => link.close()), ...this.receivers.splice(0).map(closeDoor)]);
  }

  /** Lets each region store its last seconds' counts and requests. */
  async #flush(): Promise<void> {
    const flushed = this.listening().map((region) => sendReload(region, FLUSH_PATH, region.id));
    await Promise.race([Promise.all(flushed), sleep(FLUSH_MILLIS, undefined, { ref: false })]);
  }

  async #end(): Promise<void> {
    await this.#flush();
    const processes = [...this.#regions.values()].map(({ process }) => process);
    const pids = [...processes, this.bindingServer].flatMap((runtime) => runtime?.pid ?? []);
    const all = Promise.all([
      ...this.servers.map(closeDoor),
      ...[...this.#supervised.values()].map((supervised) => supervised.stop()),
      this.#disconnect(),
    ]);
    closePool();
    const inTime = await Promise.race([all.then(() => true), sleep(LIMITS.stopMillis, false, { ref: false })]);
    if (!inTime) for (const pid of pids.filter(isAlive)) process.kill(pid, "SIGKILL");
    await this.#recorded;
    await this.#parts.folder.removeRun();
  }
}

const isListening = ({ process, faults }: Member): boolean => process.pid !== undefined && !faults.has("frozen");

/** Turns a process's exit, restart or failure into an event for the user. */
function supervisionEvent(name: string, region: RegionId | undefined, event: SupervisionEvent): LaunchEvent {
  switch (event.kind) {
    case "lost": {
      const text = `${name} is lost: ${event.why}; it is restarted in ${event.pause / 1000} s`;
      return region === undefined
        ? { kind: "process", process: name, state: "lost", text }
        : { kind: "region-lost", region, text };
    }
    case "restarted":
      return { kind: "process", process: name, state: "restarted", text: `${name} is running again` };
    case "failed": {
      const advice =
        region === undefined
          ? "stop Meridian and start it again"
          : `start it again: npx meridian region start ${region}`;
      const text = `${name} was lost ${event.losses} times in a row and stays down: ${event.why}. Once that is fixed, ${advice}`;
      return { kind: "process", process: name, state: "failed", text };
    }
  }
}
