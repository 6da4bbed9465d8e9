// A small setup for trying every order of events around leases: a region with its hub, one shard and an edge; other
// regions' hubs, one of which receives a purge; and time, which advances in steps that are events like all others. So a
// message can be in flight for any time. All decisions are production code: hubs with their receipts and timers, the
// shard and its lease, the edge. The link from the hub to its shard only carries responses, since there would be no
// race otherwise.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { bytes, epochMillis, MiB, type Millis } from "../../config/runtime/units.ts";
import { validate } from "../../config/schema/validate.ts";
import { HubCore } from "../../control-plane/hub/hub.ts";
import type { HubPorts, Timer } from "../../control-plane/hub/ports.ts";
import { PurgeSet } from "../../control-plane/purge/purge-set.ts";
import type { ExchangeRequest } from "../../control-plane/purge/wire.ts";
import type { Body } from "../../edge/body/source.ts";
import { CopyList } from "../../edge/changes/copy-list.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { SHARD_LIMITS } from "../../edge/limits.ts";
import { canonicalUrls } from "../../edge/request/cache-key.ts";
import { EdgeIsolate } from "../../edge/serve/edge-isolate.ts";
import { IsolatePurgeState } from "../../edge/shard/purges/isolate-purge-state.ts";
import { PurgeState } from "../../edge/shard/purges/purge-state.ts";
import { ShardCore } from "../../edge/shard/shard.ts";
import { ShardStore } from "../../edge/shard/store/shard-store.ts";
import { digesterWith } from "../../edge/sharing/content.worker.ts";
import { FillAllowance } from "../../edge/sharing/fill-allowance.ts";
import { Predictor } from "../../edge/sharing/predictor.ts";
import { EntryStore } from "../../edge/store/entries.ts";
import type { TierRequest, UpstreamResponse } from "../../edge/tier/tier.ts";
import type { EdgeLeaseRequest, EdgeLeaseResponse } from "../../edge/tier/wire.ts";
import { MemoryLog } from "../control-plane/hub/memory-log.ts";
import { edgePorts, serveAt } from "../fixtures/edge-ports.ts";
import type { Finding } from "./findings.ts";
import { type Case, EVERYWHERE, Pending } from "./interleavings.ts";
import { EPOCH } from "./origin.ts";
import { settle, VirtualTime } from "./scheduler.ts";

/** The possible events, and the messages with a delay. All other messages arrive at once. */
export interface LeasePlan {
  readonly requests: number;
  /** The instants at which the clock can stop, in milliseconds. Each step from one to the next is one event. */
  readonly instants: readonly number[];
  /** Whether the object is stored before anything happens. */
  readonly stored: boolean;
  readonly slow: readonly ("lease" | "fill" | "reply")[];
  /** The object was requested at the beginning, so the shard has a lease, and the edge has a lease and a copy. */
  readonly copied?: true;
  /**
   * The region is cut off at the beginning, right after its hub heard the others. Messages sent before may arrive late.
   */
  readonly cutOff?: true;
  /** The hub loses everything that it has not stored, at some moment. */
  readonly restarts?: true;
}

const NEAR: RegionId = "enam";
const REGIONS: readonly RegionId[] = ["enam", "weur", "apac"];
const URL = "http://site.test/page";
const CONFIG = (() => {
  const checked = validate({
    origins: { shop: { url: "http://origin.test", shield: NEAR } },
    regions: Object.fromEntries(REGIONS.map((region) => [region, { shards: 1 }])),
    routes: [{ name: "pages", origin: "shop", whenCutOff: "refuse", edgeCache: "auto" }],
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  return checked.config;
})();
/** Long enough for the lease from the setup to expire. */
const BEGINS = 10_000;

/** Creates a new setup, with the object stored if the plan says so, and without a lease. */
export async function leaseRace(plan: LeasePlan): Promise<Case> {
  const world = new LeaseRace(plan);
  await world.begin();
  return world;
}

class LeaseRace implements Case {
  readonly pending = new Pending();
  readonly #plan: LeasePlan;
  readonly #time = new VirtualTime();
  readonly #hubs = new Map<RegionId, { readonly log: MemoryLog; core: HubCore }>();
  readonly #entries = new EntryStore(bytes(MiB));
  readonly #purges = new PurgeSet(canonicalUrls(CONFIG.routes));
  readonly #shard: ShardCore;
  readonly #edge: EdgeIsolate;
  readonly #open = new Set<number>();
  /** Delays and cuts begin after the setup. */
  #isSetUp = false;
  #isDeaf = false;
  #version = 1;
  #isComplete = false;
  #late: ExchangeRequest[] = [];
  readonly #wrong: Finding[] = [];

  constructor(plan: LeasePlan) {
    this.#plan = plan;
    for (const region of REGIONS) {
      const log = new MemoryLog();
      this.#hubs.set(region, { log, core: this.#hub(region, log) });
    }
    const purgeState = new PurgeState(
      (vector, want) => this.#sync(vector, want),
      this.#now,
      new IsolatePurgeState(this.#purges),
    );
    this.#shard = new ShardCore({
      touchStorage: () => undefined,
      predictor: new Predictor(),
      allowance: new FillAllowance().lift(),
      digester: digesterWith(() => undefined),
      config: CONFIG,
      store: new ShardStore("shard:enam:0", this.#entries, purgeState),
      purgeState,
      copyList: new CopyList(),
      upstream: () => this.#fetchFromOrigin(),
      now: this.#now,
      after: (delay, act) => this.#time.at(delay, act),
      hold: () => undefined,
      invalidate: async () => "done",
      purgeEverywhere: async () => "failed",
    });
    this.#edge = new EdgeIsolate(this.#now);
  }

  readonly #now = () => epochMillis(EPOCH + this.#time.now);

  async begin(): Promise<void> {
    for (const { core } of this.#hubs.values()) core.state();
    await this.#time.run(2_000);
    if (this.#plan.stored) void this.#request(-1);
    await this.#time.run(BEGINS);
    // A hub that has just heard the others, and a shard without a lease.
    if (this.#plan.cutOff) await this.#hubOf(NEAR).sync({ v: 1, shard: 0, isolate: "a", vector: {} });
    if (this.#plan.copied) await this.#request(-1).then(settle);
    this.#isSetUp = true;
    this.#isDeaf = true;
    for (let index = 0; index < this.#plan.requests; index++) this.#open.add(index);
    this.#nextRequest(0);
    this.#nextInstant(0);
    if (this.#plan.restarts) this.pending.add(EVERYWHERE, () => this.#restart());
    if (this.#plan.cutOff) {
      void this.#purge();
      await settle();
      this.pending.add(EVERYWHERE, () => this.#deliverLate());
    } else this.pending.add(EVERYWHERE, () => void this.#purge());
  }

  check(): readonly Finding[] {
    const open = [...this.#open].map((index): Finding => ({ check: "never-answered", detail: `request ${index}` }));
    return [...open, ...this.#wrong];
  }

  #nextRequest(index: number): void {
    if (index === this.#plan.requests) return;
    this.pending.add(EVERYWHERE, () => {
      void this.#request(index);
      this.#nextRequest(index + 1);
    });
  }

  /** Runs all timers that are due. The last instant is later than every timeout. */
  #nextInstant(index: number): void {
    const { instants } = this.#plan;
    if (index > instants.length) return;
    const at = instants[index] ?? (instants.at(-1) ?? 0) + 4 * SHARD_LIMITS.syncTimeoutMillis;
    this.pending.add(EVERYWHERE, async () => {
      await this.#time.run(BEGINS + at);
      this.#nextInstant(index + 1);
    });
  }

  #hubOf(region: RegionId): HubCore {
    const hub = this.#hubs.get(region);
    if (hub === undefined) throw new Error(`no hub in ${region}`);
    return hub.core;
  }

  #restart(): void {
    const hub = this.#hubs.get(NEAR);
    if (hub !== undefined) hub.core = this.#hub(NEAR, hub.log);
  }

  /** The object changes, and a distant hub accepts a purge. */
  async #purge(): Promise<void> {
    this.#version++;
    const scopes = [{ kind: "url", url: URL }] as const;
    const common = { v: 1, scopes, severity: "hard", by: "test", wait: "complete", timeoutSeconds: 60 } as const;
    let outcome = await this.#hubOf("weur").purge(common);
    while (outcome.kind === "receipt" && outcome.receipt.state !== "complete") {
      const [hub = "", counter] = outcome.receipt.id.split(/\.(?=\d+$)/);
      outcome = await this.#hubOf("weur").receipt({ hub, counter: Number(counter) }, common);
    }
    this.#isComplete = outcome.kind === "receipt";
  }

  async #request(index: number): Promise<void> {
    const ports = edgePorts(CONFIG, NEAR, {
      fetchFromShard: (_to, request) => this.#reply(request),
      renewLease: (_to, request) => this.#leaseEdge(request),
    });
    const received = { method: "GET", url: URL, headers: new HeadersList() };
    const served = await serveAt(this.#edge, ports, received, { requestId: `${index}` });
    this.#open.delete(index);
    if (served.kind === "refused" || served.response.status !== 200) return;
    const { body } = served.response;
    const piece = body.kind === "bytes" ? body.bytes : body.kind === "stream" ? await body.open().read() : undefined;
    const version = Number(new TextDecoder().decode(piece));
    if (this.#isComplete && version < this.#version) {
      const detail = `request ${index} gets version ${version} at ${this.#time.now - BEGINS} ms, when the purge is complete`;
      this.#wrong.push({ check: "old-after-complete", detail });
    }
  }

  async #leaseEdge(request: EdgeLeaseRequest): Promise<EdgeLeaseResponse> {
    const response = { v: 1, lease: await this.#shard.leaseEdge(request, CONFIG) } as const;
    if (this.#plan.copied) await this.#takesTime("reply");
    return response;
  }

  /** From the edge to the shard at once, and back. */
  async #reply(request: TierRequest) {
    const requestAt = this.#now();
    const response = await this.#shard.handle(request);
    if (!("status" in response)) return { kind: "lost" } as const;
    const { status, meta } = response;
    const body: Body = response.body.kind === "bytes" ? streamOf(response.body.bytes) : response.body;
    await this.#takesTime("reply");
    const common = { kind: "response", requestAt, responseAt: this.#now(), timings: {} } as const;
    return {
      kind: "response",
      response: { ...common, status, headers: HeadersList.from(response.headers), meta, body },
    } as const;
  }

  /** The hub responds at once, with what it knows then. The response may be delayed. */
  async #sync(vector: Parameters<HubCore["sync"]>[0]["vector"], want: Parameters<HubCore["sync"]>[0]["want"]) {
    const message = { v: 1, shard: 0, isolate: "a", vector, ...(want === undefined ? {} : { want }) } as const;
    const synced = this.#hubOf(NEAR).sync(message);
    const delayed = synced.then(async (told) => {
      await this.#takesTime("lease");
      return told;
    });
    const late = new Promise<never>((_, reject) => {
      this.#time.at(SHARD_LIMITS.syncTimeoutMillis, () => reject(new Error("no answer")));
    });
    return Promise.race([delayed, late]);
  }

  async #fetchFromOrigin(): Promise<UpstreamResponse> {
    const requestAt = this.#now();
    const headers = HeadersList.from([
      ["date", new Date(requestAt).toUTCString()],
      ["cache-control", "max-age=600"],
    ]);
    const body = streamOf(new TextEncoder().encode(`${this.#version}`));
    await this.#takesTime("fill");
    return { kind: "response", status: 200, headers, body, requestAt, responseAt: this.#now(), timings: {} };
  }

  #takesTime(what: LeasePlan["slow"][number]): Promise<void> {
    if (!this.#isSetUp || !this.#plan.slow.includes(what)) return Promise.resolve();
    return new Promise((resolve) => this.pending.add(EVERYWHERE, resolve));
  }

  /** Messages that others sent before the cut, and before the purge, arrive now. */
  #deliverLate(): void {
    for (const message of this.#late) this.#hubOf(NEAR).exchange(message);
  }

  #hub(region: RegionId, log: MemoryLog): HubCore {
    let seed = REGIONS.indexOf(region) + 1;
    const isCut = (to: RegionId): boolean =>
      this.#isSetUp && this.#plan.cutOff === true && (region === NEAR || to === NEAR);
    const reach = (to: RegionId): HubCore => {
      if (isCut(to)) throw new Error("cut off");
      return this.#hubOf(to);
    };
    const ports: HubPorts = {
      log,
      memory: {},
      peers: {
        exchange: async (to, request) => {
          if (to === NEAR && !this.#isSetUp)
            this.#late = [...this.#late.filter((one) => one.from !== request.from), request];
          return reach(to).exchange(request);
        },
        await: async (to, request) => reach(to).await(request),
      },
      shards: {
        apply: async (_index, request) => {
          if (this.#isDeaf || region !== NEAR) throw new Error("the line is dead");
          this.#purges.merge(request, this.#now());
          return { v: 1, isolate: "a", vector: this.#purges.vector };
        },
        dryRun: async () => ({ v: 1, entries: 0, bytes: bytes(0) }),
      },
      now: this.#now,
      random: () => {
        seed = (seed * 16_807) % 2_147_483_647;
        return seed / 2_147_483_647;
      },
      timer: (duration) => this.#timer(duration),
      // Nothing is lost in these cases, so no repair is needed.
      setAlarm: () => undefined,
      sha256: async (text) => text,
      note: () => undefined,
    };
    return new HubCore({ region, regions: REGIONS, shards: 1 }, ports);
  }

  #timer(duration: Millis): Timer {
    let cancel = (): void => undefined;
    const done = new Promise<void>((resolve) => {
      cancel = this.#time.at(duration, resolve);
    });
    return { done, cancel: () => cancel() };
  }
}

function streamOf(whole: Uint8Array): Body {
  let rest: Uint8Array | undefined = whole;
  const read = async (): Promise<Uint8Array | undefined> => {
    const piece = rest;
    rest = undefined;
    return piece;
  };
  return { kind: "stream", length: whole.byteLength, open: () => ({ read, cancel: () => undefined }) };
}
