// A small setup for trying every order of the race between purges and fills: one shard in one region, its shield in
// another, an origin whose only object changes right before each purge. Time stands still, so leases stay valid; hubs
// are reduced to the purges that have reached each region. Events: a request arrives, a message is delivered, a body
// ends, a purge is issued, a region gets it. Everything in between is production code.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { bytes, epochMillis, MiB, millis } from "../../config/runtime/units.ts";
import { validate } from "../../config/schema/validate.ts";
import type { Scope, Severity } from "../../control-plane/purge/event.ts";
import { PurgeSet } from "../../control-plane/purge/purge-set.ts";
import { covers, type Dot, join, type Vector } from "../../control-plane/purge/vector.ts";
import type { Body } from "../../edge/body/source.ts";
import { CopyList } from "../../edge/changes/copy-list.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { canonicalUrls } from "../../edge/request/cache-key.ts";
import { IsolatePurgeState } from "../../edge/shard/purges/isolate-purge-state.ts";
import { PurgeState } from "../../edge/shard/purges/purge-state.ts";
import { ShardCore } from "../../edge/shard/shard.ts";
import { ShardStore } from "../../edge/shard/store/shard-store.ts";
import { ShieldClient } from "../../edge/shard/upstream/shield-client.ts";
import { digesterWith } from "../../edge/sharing/content.worker.ts";
import { FillAllowance } from "../../edge/sharing/fill-allowance.ts";
import { Predictor } from "../../edge/sharing/predictor.ts";
import { EntryStore } from "../../edge/store/entries.ts";
import type { ShardReply, TierRequest, TierResponse, UpstreamRequest, UpstreamResponse } from "../../edge/tier/tier.ts";
import type { BehindResponse } from "../../edge/tier/wire.ts";
import type { Finding } from "./findings.ts";
import { type Case, Pending } from "./interleavings.ts";
import { EPOCH } from "./origin.ts";
import { settle } from "./scheduler.ts";

/** The events, which may happen in any order. */
export interface RacePlan {
  readonly requests: number;
  readonly purges: readonly { readonly scope: Scope; readonly severity: Severity; readonly from: "shard" | "shield" }[];
  /** Whether both tiers have a stale copy at the beginning, and which validator can confirm it. */
  readonly stored: "nothing" | "stale-by-tag" | "stale-by-date";
  /**
   * Whether the end of a body is an event of its own, so that purges can arrive between a head and the end of its body.
   */
  readonly bodies: "with-head" | "apart";
}

const NOW = epochMillis(EPOCH + 1_000_000);
const URL = "http://site.test/page";
const CONFIG = (() => {
  const checked = validate({
    origins: { shop: { url: "http://origin.test", shield: "enam" } },
    regions: { weur: { shards: 1 }, enam: { shards: 1 } },
    routes: [{ name: "pages", origin: "shop" }],
  });
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  return checked.config;
})();
const encoder = new TextEncoder();

/** Creates a new setup, with pending events. */
export async function race(plan: RacePlan): Promise<Case> {
  const world = new Race(plan);
  await world.begin();
  return world;
}

class Race implements Case {
  readonly pending = new Pending();
  readonly #plan: RacePlan;
  readonly #purges: {
    readonly dot: Dot;
    readonly scope: Scope;
    readonly severity: Severity;
    readonly version: number;
    readonly originRequests: number;
  }[] = [];
  #responses: (TierResponse | undefined)[] = [];
  now = NOW;
  readonly #wrong: Finding[] = [];
  /** The vector that the shard knew when it sent each pending request. */
  readonly #questions = new Set<{ readonly vector: Vector }>();
  readonly #shard = new Tier(this, "weur", "shard");
  readonly #shield = new Tier(this, "enam", "shield");
  #version = 1;
  #originRequests = 0;

  constructor(plan: RacePlan) {
    this.#plan = plan;
  }

  async begin(): Promise<void> {
    if (this.#plan.stored !== "nothing") await this.#storeFirstVersion();
    this.now = NOW;
    for (const tier of [this.#shield, this.#shard]) await tier.purgeState.ensure({});
    this.#responses = Array.from({ length: this.#plan.requests }, () => undefined);
    this.#nextArrival(0);
    this.#nextPurge(0);
  }

  /** Requests are identical, so one order of them is enough. */
  #nextArrival(index: number): void {
    if (index === this.#plan.requests) return;
    this.pending.add("shard", async () => {
      const { vector } = this.#shard.purgeState;
      void this.#request(index);
      this.#nextArrival(index + 1);
      await settle();
      this.#checkCompany(index, vector);
    });
  }

  #nextPurge(index: number): void {
    const purge = this.#plan.purges[index];
    if (purge === undefined) return;
    this.pending.add("origin", () => {
      this.#issue(purge, index + 1);
      this.#nextPurge(index + 1);
    });
  }

  /** Both tiers fetched the object's first version long enough ago for it to be stale. */
  async #storeFirstVersion(): Promise<void> {
    this.now = epochMillis(NOW - 100_000);
    this.#originRequests = 1;
    for (const tier of [this.#shield, this.#shard])
      await tier.store(this.#responseOf(1, 1), this.#requestOf({}, tier.name));
  }

  check(): readonly Finding[] {
    const found = this.#responses.flatMap((response, index): Finding[] => {
      if (response === undefined) return [{ check: "never-answered", detail: `request ${index}` }];
      const detail = `request ${index} got ${response.status} ${response.meta.cacheStatus}`;
      return response.status === 200 ? [] : [{ check: "gave-up-for-nothing", detail }];
    });
    const flights = this.#shard.core.flights + this.#shield.core.flights;
    if (flights > 0) found.push({ check: "flights-left-behind", detail: `${flights} flights` });
    return [...found, ...this.#wrong];
  }

  /** The object changes, and a purge is logged, which then reaches each region. */
  #issue({ scope, severity, from }: RacePlan["purges"][number], counter: number): void {
    this.#version++;
    const dot: Dot = { hub: `${from === "shard" ? "weur" : "enam"}.test${counter}`, counter: 1 };
    this.#purges.push({ dot, scope, severity, version: this.#version, originRequests: this.#originRequests });
    const event = { v: 1, kind: "purge", severity, scopes: [scope], by: "test", requestDigest: "" } as const;
    // Each purge comes from a different hub with its own log, so none waits for another.
    const log = new PurgeSet(canonicalUrls(CONFIG.routes));
    log.apply({ ...event, dot, at: NOW });
    const delta = log.deltaSince({});
    for (const { name, purgeState } of [this.#shard, this.#shield]) {
      // A merge takes maxima, so the order in which two purges arrive does not matter.
      this.pending.add(name, () => void purgeState.apply(delta), "news");
    }
  }

  async #request(index: number): Promise<void> {
    const response = await this.#shard.handle(this.#requestOf({}, "shard"));
    if (!("status" in response)) throw new Error("only a shield says that it is behind");
    this.#responses[index] = response;
  }

  #requestOf(vector: Vector, tier: "shard" | "shield"): TierRequest {
    return {
      method: "GET",
      headers: new HeadersList(),
      context: {
        v: 1,
        tier,
        url: URL,
        route: "pages",
        passes: false,
        ring: "test",
        vector,
        client: { scheme: "http", host: "site.test" },
        requestId: "request",
        budgetMillis: millis(60_000),
        visited: [],
      },
    };
  }

  /**
   * A new request to a shard that knew `known` joins only a request whose shard knew at least as much. Tags are known
   * only from responses, so purges of tags may still apply at release.
   */
  #checkCompany(index: number, known: Vector): void {
    if (this.#responses[index] !== undefined) return;
    for (const { dot, scope } of this.#purges) {
      if (scope.kind === "tag" || !covers(known, dot)) continue;
      if (![...this.#questions].some(({ vector }) => covers(vector, dot))) {
        const detail = `request ${index} waits for a fetch from before a purge that was known when it came`;
        this.#wrong.push({ check: "waits-for-purged", detail });
      }
    }
  }

  /** A shield passes an overtaken response to its shard, which releases one only if a second purge overtakes its repetition. */
  mayBeOvertaken({ context }: TierRequest): boolean {
    return context.tier === "shield" || this.#purges.filter(({ severity }) => severity === "hard").length > 1;
  }

  /** A tier releases `version` from the origin's response number `serial`, while it knows `known`. */
  released(tier: string, known: Vector, version: number, serial: number): void {
    for (const purge of this.#purges) {
      if (purge.severity !== "hard" || !covers(known, purge.dot)) continue;
      if (version < purge.version || serial <= purge.originRequests) {
        const detail = `${tier} releases v${version} though it knows the purge that came with v${purge.version}`;
        this.#wrong.push({ check: "older-than-purge", detail });
      }
    }
  }

  /** From a tier to the origin and back. The origin reads the object when the request arrives. */
  fetchFromOrigin(node: string, request: UpstreamRequest): Promise<UpstreamResponse> {
    return new Promise((resolve) => {
      this.pending.add("origin", () => {
        this.#originRequests++;
        const response = this.#responseOf(this.#version, this.#originRequests);
        const isSame = this.#confirms(request.headers);
        this.pending.add(node, () => {
          const { body, ...head } = response;
          resolve(
            isSame ? { ...head, status: 304, body: { kind: "none" } } : { ...head, body: this.#apart(node, body) },
          );
        });
      });
    });
  }

  /** The shard sends a request to the next tier, and repeats it until it has a response. */
  whileFetching<T>(vector: Vector, send: () => Promise<T>): Promise<T> {
    const question = { vector };
    this.#questions.add(question);
    return send().finally(() => this.#questions.delete(question));
  }

  /** From the shard to its shield and back. */
  fetchFromShield(request: UpstreamRequest): Promise<ShardReply> {
    return new Promise((resolve) => {
      this.pending.add("shield", () => {
        void this.#shield.handle(request).then((response) => {
          this.pending.add("shard", () => resolve(this.#reply(response)));
        });
      });
    });
  }

  tellShield(delta: Parameters<PurgeState["apply"]>[0]): Promise<"applied"> {
    return new Promise((resolve) => {
      this.pending.add("shield", () => {
        this.#shield.purgeState.apply(delta);
        this.pending.add("shard", () => resolve("applied"));
      });
    });
  }

  #reply(response: TierResponse | BehindResponse): ShardReply {
    if (!("status" in response)) return { kind: "behind", vector: response.vector };
    const { status, headers, meta, body } = response;
    const common = { kind: "response", requestAt: this.now, responseAt: this.now, timings: {} } as const;
    return { kind: "response", response: { ...common, status, headers: HeadersList.from(headers), meta, body } };
  }

  /** A body whose end is an event of its own. */
  #apart(node: string, body: Body): Body {
    if (this.#plan.bodies === "with-head" || body.kind !== "stream") return body;
    const source = body.open();
    const read = (): Promise<Uint8Array | undefined> =>
      new Promise((resolve) => {
        this.pending.add(node, () => void source.read().then(resolve));
      });
    return { ...body, open: () => ({ read, cancel: () => source.cancel() }) };
  }

  #confirms(headers: HeadersList): boolean {
    if (this.#plan.stored === "stale-by-date") return headers.has("if-modified-since");
    return headers.get("if-none-match") === `"${this.#version}"`;
  }

  #responseOf(version: number, serial: number): UpstreamResponse {
    const headers = new HeadersList();
    headers.set("date", new Date(this.now).toUTCString());
    headers.set("cache-control", "max-age=60");
    headers.set("cache-tag", "page");
    if (this.#plan.stored === "stale-by-date") headers.set("last-modified", new Date(NOW - 86_400_000).toUTCString());
    else headers.set("etag", `"${version}"`);
    const whole = encoder.encode(`${version} ${serial}`);
    let rest: Uint8Array | undefined = whole;
    const read = async (): Promise<Uint8Array | undefined> => {
      const piece = rest;
      rest = undefined;
      return piece;
    };
    const body: Body = { kind: "stream", length: whole.byteLength, open: () => ({ read, cancel: () => undefined }) };
    return { kind: "response", status: 200, headers, body, requestAt: this.now, responseAt: this.now, timings: {} };
  }
}

/** One shard. Events connect it to the other one and to the origin. */
class Tier {
  readonly name: "shard" | "shield";
  readonly purgeState: PurgeState;
  readonly core: ShardCore;
  readonly #entries = new EntryStore(bytes(MiB));
  readonly #world: Race;
  /** The response that is stored at the beginning. */
  #first: UpstreamResponse | undefined;

  constructor(world: Race, region: RegionId, name: "shard" | "shield") {
    this.name = name;
    this.#world = world;
    const purges = new PurgeSet(canonicalUrls(CONFIG.routes));
    // The region's hub knows the purges that have reached the region, and grants leases.
    const callHub = async () => ({ ...purges.deltaSince(purges.vector), drained: [], leaseMillis: millis(2_000) });
    const now = () => world.now;
    this.purgeState = new PurgeState(callHub, now, new IsolatePurgeState(purges));
    const shieldClient = new ShieldClient({
      config: CONFIG,
      region,
      now,
      deltaSince: (vector) => this.purgeState.purges.deltaSince(vector),
      isAlive: async () => true,
      request: (_to, request) => world.fetchFromShield(request),
      apply: (_to, delta) => world.tellShield(delta),
      origin: (request) => world.fetchFromOrigin(this.name, request),
    });
    this.core = new ShardCore({
      touchStorage: () => undefined,
      predictor: new Predictor(),
      allowance: new FillAllowance().lift(),
      digester: digesterWith(() => undefined),
      config: CONFIG,
      store: new ShardStore(`shard:${region}:0`, this.#entries, this.purgeState),
      purgeState: this.purgeState,
      copyList: new CopyList(),
      upstream: async (request) =>
        this.#first ??
        (name === "shard"
          ? world.whileFetching(request.vector, () => shieldClient.fetch(request))
          : shieldClient.fetch(request)),
      now,
      after: () => () => undefined,
      hold: () => undefined,
      invalidate: async () => "done",
      purgeEverywhere: async () => "failed",
    });
  }

  /** Handles a request, and checks what the shard releases. */
  async handle(request: TierRequest): Promise<TierResponse | BehindResponse> {
    const response = await this.core.handle(request);
    if (!("status" in response) || response.body.kind === "none") return response;
    if (response.meta.overtaken !== undefined && this.#world.mayBeOvertaken(request)) return response;
    const known = join(this.purgeState.vector, request.context.vector);
    const check = (piece: Uint8Array): void => {
      const [version, serial] = new TextDecoder().decode(piece).split(" ").map(Number);
      if (version !== undefined && serial !== undefined) this.#world.released(this.name, known, version, serial);
    };
    const { body } = response;
    if (body.kind === "bytes") {
      check(body.bytes);
      return response;
    }
    const source = body.open();
    const read = async (): Promise<Uint8Array | undefined> => {
      const piece = await source.read();
      if (piece !== undefined) check(piece);
      return piece;
    };
    const watched: Body = {
      kind: "stream",
      length: body.length,
      open: () => ({ read, cancel: () => source.cancel() }),
    };
    // The client reads immediately. A tier reads when it stores or forwards.
    if (this.name === "shard") void drain(watched);
    return { ...response, body: watched };
  }

  /** Stores a response that the origin sent before the first event. */
  async store(response: UpstreamResponse, request: TierRequest): Promise<void> {
    this.#first = response;
    const released = await this.core.handle(request);
    if ("status" in released) await drain(released.body);
    await settle();
    this.#first = undefined;
  }
}

async function drain(body: Body): Promise<void> {
  if (body.kind !== "stream") return;
  const source = body.open();
  while ((await source.read()) !== undefined);
}
