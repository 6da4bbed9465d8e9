// The version of the configuration by which this isolate's edge handles requests: that of the nearest region. It is one
// object in memory, which is replaced as a whole, and each request keeps the one with which it began. Every shard that
// answers confirms it or names another one, so the edge needs no messages to learn of a new one. What no shard
// checks, such as a redirect or an upload, needs a confirmation of the last seconds. If there is none, the edge first
// asks a shard. So a hub knows when no edge uses an earlier version any more.

import { LIMITS } from "../../config/limits.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { dataCentre } from "../../config/runtime/world/data-centres.ts";
import { nearestRegion } from "../../config/runtime/world/expected-trip.ts";
import { regionsOf } from "../../config/runtime/world/places.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import { COMPILED, type HandledUnder, type VersionContent, type VersionId } from "../../config/version/version.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { VersionAsked, VersionTold } from "../tier/wire.ts";

/** The pause between two questions for a version that an answer has announced. */
const VERSION_ASKED_MILLIS = 1_000;

export type EdgeConfig = Config & { readonly handledUnder: HandledUnder };

/** The deployment, and the messages of the request that needs a version. */
export interface VersionPorts {
  readonly compiled: Config;
  /** In production, an edge belongs to no region. */
  readonly ownRegion: RegionId | undefined;
  /** Keeps the invocation running until this is done, even if its client disconnects. */
  readonly waitUntil: (work: Promise<unknown>) => void;
  /** Asks a shard of the region. Undefined if it does not answer. Never rejects. */
  askVersion(region: RegionId, asked: VersionAsked): Promise<VersionTold | undefined>;
  /** Validates a version. Undefined if this release cannot use it, which `isUnusable` says from then on. */
  readVersion(id: VersionId, content: VersionContent): Promise<Config | undefined>;
  isUnusable(id: VersionId): boolean;
}

export class EdgeVersion {
  readonly #now: () => EpochMillis;
  #current: { readonly compiled: Config; readonly config: EdgeConfig } | undefined;
  /** When the latest request was sent to which a shard has answered without naming another version. */
  #confirmedAt = 0;
  #askedAt = 0;
  /** How often shards were asked for the version, and which of these questions led to the present one. */
  #questions = 0;
  #answered = 0;

  constructor(now: () => EpochMillis) {
    this.#now = now;
  }

  /** The configuration for a request that arrives now. `colo`: the data centre; the first request decides. */
  config({ compiled, ownRegion }: VersionPorts, colo?: string): EdgeConfig {
    if (this.#current?.compiled !== compiled) {
      const region = ownRegion ?? nearestRegion(regionsOf(compiled), dataCentre(colo ?? ""));
      this.#current = { compiled, config: { ...compiled, handledUnder: { region, version: COMPILED } } };
      this.#confirmedAt = 0;
    }
    return this.#current.config;
  }

  /**
   * Whether the edge uses another version than `config`. Call it before doing something that no shard checks. While
   * such requests come often, none of them waits: the version is confirmed in the background, at half of the time for
   * which it may be used.
   */
  async isOutdated(config: Config, ports: VersionPorts): Promise<boolean> {
    const age = Math.abs(this.#now() - this.#confirmedAt);
    if (age > LIMITS.versionHeldMillis) await this.renew(ports);
    else if (age > LIMITS.versionHeldMillis / 2) this.renewSoon(ports);
    return this.#differsFrom(config, ports);
  }

  /**
   * A shard has answered a request sent at `sentAt`, and has perhaps `named` the version that the edge should use.
   * Returns whether that confirms the present one.
   */
  heard(sentAt: EpochMillis, named: VersionId | undefined, ports: VersionPorts): boolean {
    const isSame =
      named === undefined || named === this.#current?.config.handledUnder.version || ports.isUnusable(named);
    // Until the edge has taken over another one, what no shard checks must not be answered under the present one.
    if (isSame) this.#confirm(sentAt);
    return isSame;
  }

  /** Whether the edge has left `config`, because a shard has `named` another version. It may have to ask for that. */
  async isSuperseded(config: Config, named: VersionId, ports: VersionPorts): Promise<boolean> {
    // Another request may have taken it over meanwhile.
    return !ports.isUnusable(named) && (this.#differsFrom(config, ports) || this.renew(ports));
  }

  /** Asks for the version in the background, unless that has just been done. */
  renewSoon(ports: VersionPorts): void {
    if (Math.abs(this.#now() - this.#askedAt) >= VERSION_ASKED_MILLIS) ports.waitUntil(this.renew(ports));
  }

  /** Asks shards for the version that this edge should use. Returns whether it is another one. Never rejects. */
  async renew(ports: VersionPorts): Promise<boolean> {
    const before = this.config(ports);
    const { handledUnder } = before;
    const sentAt = this.#now();
    this.#askedAt = sentAt;
    const regions = new Set([handledUnder.region, ...regionsOf(ports.compiled)]);
    for (const region of [...regions].slice(0, EDGE_LIMITS.regionAttempts)) {
      const question = ++this.#questions;
      const told = await ports.askVersion(region, { v: 1, handledUnder });
      if (told === undefined) continue;
      this.#confirm(sentAt);
      await this.#use(told, question, before, ports);
      return this.#differsFrom(before, ports);
    }
    // While no region answers, the edge keeps its version, and only one request in a while waits for that.
    this.#confirm(this.#now());
    return false;
  }

  /** Takes over the version that a shard has named, unless a later question has been answered already. */
  async #use(
    { version, content }: VersionTold,
    question: number,
    before: EdgeConfig,
    ports: VersionPorts,
  ): Promise<void> {
    const { compiled } = ports;
    const { region } = before.handledUnder;
    // Another request may have taken it over meanwhile.
    const known = [this.#current?.config, before].find((config) => config?.handledUnder.version === version);
    const config = known ?? (version === COMPILED ? compiled : content && (await ports.readVersion(version, content)));
    // An edge keeps the version that it has if its release cannot use the new one.
    if (config === undefined || question < this.#answered) return;
    this.#answered = question;
    this.#current = { compiled, config: known ?? { ...config, handledUnder: { region, version } } };
  }

  #differsFrom({ handledUnder }: Config, ports: VersionPorts): boolean {
    return this.config(ports).handledUnder.version !== handledUnder?.version;
  }

  /** Requests overlap, so a later one may have been answered before. Nothing was sent later than now. */
  #confirm(sentAt: EpochMillis): void {
    this.#confirmedAt = Math.min(this.#now(), Math.max(this.#confirmedAt, sentAt));
  }
}
