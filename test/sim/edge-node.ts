// The data centre of a region's clients in the simulation: isolates that come and go, and their store. An isolate admits
// a client's request like production, queries regions through the production module, and sends the body to a client that
// may disconnect. It follows a referral to the origin, and counts the outcomes.

import { hash32 } from "../../config/runtime/hash.ts";
import type { Millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import { longLeaseOf } from "../../config/schema/edge-lease.ts";
import type { Config, Origin as OriginConfig } from "../../config/schema/schema.ts";
import { Cancellation } from "../../edge/body/in-flight.ts";
import { type ChangeReport, changeOf } from "../../edge/changes/invalidation.ts";
import type { ReportOutcome } from "../../edge/changes/report-change.ts";
import { Fields } from "../../edge/http/fields.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../edge/limits.ts";
import { RegionAsker, type RegionPorts, type ReportPorts } from "../../edge/regions/ask-regions.ts";
import { type Admitted, type AdmittedRequest, type Arrival, admit } from "../../edge/request/admit.ts";
import type { ShardPlace } from "../../edge/ring/known-rings.ts";
import { shieldRegions } from "../../edge/route/shields.ts";
import { reportOf } from "../../edge/sharing/referral.ts";
import type { RegionReply, TierRequest, UpstreamAnswer } from "../../edge/tier/tier.ts";
import type { EdgeLeaseRequest, EdgeLeaseResponse, VersionAsked } from "../../edge/tier/wire.ts";
import type { Chance } from "./chance.ts";
import type { ChangeChecks } from "./checks/changes.ts";
import type { CopyChecks } from "./checks/copies.ts";
import type { ReleaseChecks } from "./checks/releases.ts";
import type { SharingChecks, Visit } from "./checks/sharing.ts";
import type { Accepted } from "./codings.ts";
import { fieldsOf, placeOf, type Selector } from "./customers.ts";
import { UnreliableStore } from "./data-centre.ts";
import { Life } from "./links.ts";
import { FORMS, type Origin, urlOf } from "./origin.ts";
import type { EdgesPlan, Step } from "./plan.ts";
import { asWhole, letGo, received } from "./sent.ts";
import type { ShardNode } from "./shard-node.ts";
import type { NodeClock, Site } from "./site.ts";
import { EdgeVersion } from "./versions.ts";
import { type HttpRequest, requestOf, type VisitorKind } from "./visitors.ts";

/** A client's request. */
export interface Wish {
  readonly object: number;
  /** A browser with analytics cookies if absent. */
  readonly visitor?: VisitorKind;
  readonly language: "en" | "de" | undefined;
  /** See `Step`. */
  readonly accepts?: Accepted;
  readonly customer?: number;
  /** The id of a purge that the response must include. */
  readonly minPurge: string | undefined;
  readonly leavesAfter: number | undefined;
}

/** The result of the request. */
export interface Client {
  readonly id: string;
  readonly askedAt: number;
  outcome: "waiting" | "answered" | "refused" | "broken" | "left";
  status: number | undefined;
  detail: string | undefined;
}

export interface EdgeSurroundings {
  /** The share of requests for which a shard answers that does not own the key. */
  readonly spread?: number | undefined;
  readonly edges?: EdgesPlan | undefined;
  /** See `Plan`. */
  readonly coalesces?: boolean | undefined;
  readonly keepsWrites?: boolean | undefined;
  readonly selector?: Selector | undefined;
  config(): Config;
  /** Whether versions of the configuration are applied in this run. */
  readonly hasVersions?: boolean;
  readonly releases: ReleaseChecks;
  readonly changes: ChangeChecks;
  readonly sharing: SharingChecks;
  readonly copies: CopyChecks;
  readonly origin: Origin;
  shard(region: RegionId, index: number): ShardNode;
}

/** What one isolate remembers. One that is replaced still finishes its requests. */
interface EdgeIsolate {
  readonly name: string;
  readonly asker: RegionAsker;
  readonly version: EdgeVersion;
}

const NOWHERE = { address: undefined, country: undefined };

export class EdgeNode {
  readonly site: Site;
  readonly clients: Client[] = [];
  /** The region that it prefers. */
  prefers: RegionId;
  readonly #around: EdgeSurroundings;
  readonly #life: Life;
  /** One for all requests, so the timers of each hold back the others' readings, too. */
  readonly #clock: NodeClock;
  readonly #isolates: EdgeIsolate[] = [];
  #started = 0;
  readonly #store: UnreliableStore | undefined;
  readonly #chance: Chance;
  readonly #ports: RegionPorts = {
    request: (to, request, patience) => this.#askShard(to, request, patience),
    isAlive: async () => true,
  };

  constructor(site: Site, around: EdgeSurroundings) {
    this.site = site;
    this.#around = around;
    this.#life = new Life(site.region, `edge:${site.region}`);
    this.#clock = site.clockOf(this.#life);
    this.prefers = site.region;
    this.#chance = site.around.chances.of(`spread ${site.region}`);
    const { chances, scheduler } = site.around;
    const plan = around.edges?.store;
    this.#store =
      plan &&
      new UnreliableStore(plan, chances.of(`store ${site.region}`), scheduler, (...put) =>
        around.copies.written(...put),
      );
  }

  /** The isolate at which a request arrives. */
  #anyIsolate(): EdgeIsolate {
    const { isolates = 1, churn = 0 } = this.#around.edges ?? {};
    const chance = this.site.around.chances.of(`isolates ${this.site.region}`);
    const place = chance.between(0, isolates - 1);
    const running = chance.is(churn) ? undefined : this.#isolates[place];
    if (running !== undefined) return running;
    this.#started += 1;
    const name = `isolate ${this.#started}`;
    const isolate = { name, asker: new RegionAsker(this.#clock.now), version: new EdgeVersion(this.site, this.#life) };
    this.#isolates[place] = isolate;
    return isolate;
  }

  /** Sends a client's request. The returned object is updated with the result. */
  ask(wish: Wish): Client {
    const { scheduler } = this.site.around;
    const id = `${this.site.region}${this.clients.length + 1}`;
    const client: Client = { id, askedAt: scheduler.now, outcome: "waiting", status: undefined, detail: undefined };
    this.clients.push(client);
    const isolate = this.#anyIsolate();
    this.site.around.findings.trace(
      () =>
        `client ${id} (${wish.visitor ?? "analytics"}) asks ${isolate.name} for ${urlOf(wish.object)}${wish.minPurge === undefined ? "" : ` since ${wish.minPurge}`}`,
    );
    const signal = new Cancellation();
    if (wish.leavesAfter !== undefined) {
      scheduler.at(wish.leavesAfter, () => {
        signal.abort();
        if (client.outcome === "waiting") client.outcome = "left";
      });
    }
    void this.#serve(isolate, client, wish, signal);
    return client;
  }

  async #serve(isolate: EdgeIsolate, client: Client, wish: Wish, signal: Cancellation): Promise<void> {
    const { asker } = isolate;
    const config = this.#around.hasVersions ? await this.#present(isolate) : this.#around.config();
    const { url, fields } = this.#requestOf(client, wish);
    const arrivedAt = this.#clock.now();
    const admitted = this.#admit({ method: "GET", url, fields, config }, wish.customer);
    // The origin's own response, which is never old.
    if (admitted.passage === "direct") client.outcome = "answered";
    if (admitted.passage === "direct") return;
    const serving = {
      admitted,
      method: "GET",
      fields,
      requestId: client.id,
      arrivedAt,
      sharing: { referable: true },
    } as const;
    const { object, visitor: kind = "analytics" } = wish;
    const { id, askedAt } = client;
    const visit: Visit = { id, kind, region: this.site.region, object, askedAt, url, fields: asWhole(serving) };
    const served = await asker.ask(serving, {
      ...this.#ports,
      crowds: this.#around.coalesces
        ? { after: this.#clock.after, waitUntil: () => undefined, signal: () => signal }
        : undefined,
      copies: {
        renew: (to, request) => this.#askForLease(to, request),
        store: this.#store,
        waitUntil: () => undefined,
      },
    });
    if (served.kind === "refused") {
      if (client.outcome === "left") return;
      client.outcome = "refused";
      client.detail = served.code;
      return;
    }
    const { answer } = served;
    const releasedAt = this.site.around.scheduler.now;
    asker.learnDrained(answer.facts?.drained);
    if (answer.facts?.referred !== undefined) return this.#askOrigin(asker, client, visit, serving, served.region);
    const delivered = (bytes: Uint8Array): void => {
      this.#around.releases.delivered(client.id, answer, releasedAt, bytes, admitted.demanded);
      this.#around.copies.delivered(client.id, answer);
      const longLease = answer.facts?.answered.by === "edge" ? longLeaseOf(admitted.route) : undefined;
      this.#around.changes.delivered(
        { dataCentre: this.site.region, region: served.region },
        client.askedAt,
        bytes,
        longLease,
      );
      this.#around.sharing.delivered(visit, answer, bytes);
    };
    client.status = answer.status;
    client.detail = answer.facts?.answered.outcome === "error" ? answer.facts.cacheStatus.at(-1) : undefined;
    if (answer.body.kind !== "stream") {
      if (answer.body.kind === "bytes") delivered(answer.body.bytes);
      if (client.outcome === "waiting") client.outcome = "answered";
      return;
    }
    const source = answer.body.open();
    try {
      let isFirst = true;
      for (;;) {
        // A disconnected client is noticed when the next chunk is sent.
        if (client.outcome === "left") {
          source.cancel();
          return;
        }
        const piece = await source.read();
        if (piece === undefined) break;
        if (isFirst) delivered(piece);
        isFirst = false;
      }
      if (client.outcome === "waiting") client.outcome = "answered";
    } catch (cause) {
      if (client.outcome === "waiting") client.outcome = "broken";
      client.detail = String(cause);
    }
  }

  #admit(request: Pick<Arrival, "method" | "url" | "fields" | "config">, customer?: number): Admitted {
    const { selector } = this.#around;
    const { address, country } =
      customer === undefined || selector === undefined ? NOWHERE : placeOf(customer, selector);
    const place = { cf: undefined, assertedAddress: address, countryOf: () => country };
    const admitted = admit({ ...request, ...place, local: true, region: this.prefers });
    if (admitted.kind === "refused") throw new Error(admitted.detail);
    return admitted;
  }

  #requestOf({ id }: Client, wish: Wish): HttpRequest {
    const { object, visitor: kind = "analytics", language, minPurge, accepts, customer } = wish;
    const { selector } = this.#around;
    const { url, fields } = requestOf(kind, hash32(id), urlOf(object));
    if (language === undefined || kind === "program") fields.delete("accept-language");
    else fields.set("accept-language", language);
    if (minPurge !== undefined) fields.set("meridian-min-purge", minPurge);
    if (accepts !== undefined) fields.set("accept-encoding", accepts);
    if (selector === undefined || customer === undefined) return { url, fields };
    // It would decide about the device.
    fields.delete("sec-ch-ua-mobile");
    for (const [name, value] of fieldsOf(customer, selector)) fields.set(name, value);
    return { url, fields };
  }

  /** Follows a referral by `region`, and reports a cacheable response to it, like `edge/serve/serve.worker.ts`. */
  async #askOrigin(
    asker: RegionAsker,
    client: Client,
    visit: Visit,
    serving: AdmittedRequest,
    region: RegionId,
  ): Promise<void> {
    const { origin, sharing } = this.#around;
    const { scheduler, chances, findings } = this.site.around;
    const fetch = origin.begin(client.id, visit, "direct");
    findings.trace(() => `${this.#life.name}: fetch ${fetch.id} leaves for ${client.id}`);
    const answer = origin.isFailing ? undefined : origin.read(fetch, visit.fields);
    const takes = chances.of(`origin ${this.#life.name}`).between(1, 200);
    await new Promise<void>((resolve) => scheduler.at(takes, resolve));
    if (client.outcome === "waiting") client.outcome = answer === undefined ? "refused" : "answered";
    if (answer === undefined) return;
    client.status = answer.status;
    sharing.delivered(visit, answer, answer.pieces[0] as Uint8Array);
    const report = reportOf(serving, answer, this.#clock.now());
    if (report !== undefined) await asker.ask(report, this.#ports, region);
  }

  #present({ version }: EdgeIsolate): Promise<Config> {
    const ask = (asked: VersionAsked) => this.#around.shard(this.site.region, 0).tellVersion(asked);
    return version.now(this.#around.config(), ask);
  }

  /** A client changes an object with an unsafe method. The checks learn what its response promises. */
  async write({ object, shard, isForm }: Omit<Step & { kind: "change" }, "at" | "kind" | "region">): Promise<void> {
    const { changes, origin, keepsWrites } = this.#around;
    const { region: dataCentre } = this.site;
    const isolate = this.#anyIsolate();
    const config = this.#around.hasVersions ? await this.#present(isolate) : this.#around.config();
    const home = this.prefers;
    const fields = new Fields();
    const url = isForm ? new URL(`${FORMS}${object}`, urlOf(object)).href : urlOf(object);
    const admitted = this.#admit({ method: "POST", url, fields, config });
    const serving = { admitted, method: "POST", fields, requestId: "write", arrivedAt: this.#clock.now() };
    const rest: Promise<unknown>[] = [];
    const failures: (string | undefined)[] = [];
    const written = { object, version: isForm ? 0 : origin.publish(object) };
    const ports: ReportPorts = {
      waitUntil: (work) => void rest.push(work),
      send: async (to, report, patience) => {
        const reply = await this.#report(to.region === dataCentre ? { ...to, shard } : to, report, patience);
        const failure = typeof reply === "string" ? reply : reply.failure;
        failures.push(report.owed === undefined ? failure : "handed over");
        const isShield = to.region === shieldRegions(config.origins.shop as OriginConfig, config)[0];
        if (report.owed === undefined && failure === undefined && isShield) changes.confirmed(to, written);
        const isTaken = failure === "invalidation-delayed" || (report.owed !== undefined && failure === undefined);
        if (isTaken) changes.delayed(written);
        return reply;
      },
    };
    let isDelayed: boolean;
    if (isForm) {
      const reply = await isolate.asker.ask(serving, { ...this.#ports, changes: ports });
      if (reply.kind !== "answer") return;
      written.version = Number(reply.answer.fields.get("x-version"));
      isDelayed = /invalidation-/.test(`${reply.answer.facts?.cacheStatus}`);
    } else {
      const change = changeOf("PUT", url, { status: 200, fields }, config.routes);
      const failure = change && (await isolate.asker.reportChange(serving, { change, extent: "region" }, ports));
      isDelayed = change === undefined ? !isolate.version.isTold : failure !== undefined;
    }
    this.site.around.findings.trace(() => `the write of v${written.version} ends${isDelayed ? " with a delay" : ""}`);
    if (isDelayed) return;
    changes.confirmed({ region: home }, written);
    await Promise.all(rest);
    if (keepsWrites && failures.every((failure) => failure === undefined)) changes.confirmed({ dataCentre }, written);
  }

  async #report({ region, shard }: ShardPlace, report: ChangeReport, patience: Millis): Promise<ReportOutcome> {
    const target = this.#around.shard(region, shard).change(report);
    const budget = EDGE_LIMITS.changeReportMillis;
    const reached = await this.site.reach(this.#life, "forget", target, budget, () => undefined, patience);
    if (reached.kind === "response") return reached.value;
    return reached.kind === "unreachable" ? "lost" : "failed";
  }

  async #askForLease({ region, shard }: ShardPlace, request: EdgeLeaseRequest): Promise<EdgeLeaseResponse | undefined> {
    const target = this.#around.shard(region, shard).leaseEdge(request);
    const reached = await this.site.reach(this.#life, "lease", target, SHARD_LIMITS.sentValidMillis, () => undefined);
    return reached.kind === "response" ? reached.value : undefined;
  }

  async #askShard(to: ShardPlace, asked: TierRequest, patience: Millis): Promise<RegionReply<UpstreamAnswer>> {
    const { region, shard } = to;
    const isSpread = this.#chance.is(this.#around.spread ?? 0);
    // Plans that spread requests have two shards.
    const other = isSpread ? 1 - shard : shard;
    const request = isSpread ? { ...asked, context: { ...asked.context, askedAs: "replica" as const } } : asked;
    const target = this.#around.shard(region, other).request(request);
    const requestAt = this.#clock.now();
    const { budgetMillis } = request.context;
    const reached = await this.site.reach(this.#life, "request", target, budgetMillis, letGo, patience);
    if (reached.kind === "late") return reached;
    if (reached.kind === "unreachable") return { kind: "lost" };
    const { answer, from } = reached.value;
    if (answer === undefined) return { kind: "other-release" };
    if (!("status" in answer)) return { kind: "lost" };
    const body = this.site.around.links.carry(from, this.#life, answer.body);
    return { kind: "answer", answer: received(answer, body, requestAt, this.#clock.now()) };
  }
}
