// Which hubs may have permitted long leases (leases/long-leases.ts). A hub that counts a region out by time alone
// must wait for them, whatever configuration it has itself. So a hub first opens a *claim*, and permits long leases
// only once every other hub has stored it. It closes the claim when it permits none any more and the last has expired.
// A claim is a counter, odd while it is open. All claims are a vector, which every exchange carries in both directions,
// and which merges by maxima. A release without long leases does not return it, so none are permitted beside its hubs.
// The minute for a claim and that for `whenCutOff: "serve"` do not add up, because a region that is cut off permits nothing.
// A hub that finds an open claim of an earlier log of its region assumes a permit of a minute that lacks every purge. In case
// no claim is left, a new log also assumes one of the deployed length.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { regionSet } from "../../membership/majority.ts";
import { covers, coversAll, type HubId, join, regionOf, type Vector } from "../../purge/vector.ts";
import type { ExchangeResponse } from "../../purge/wire.ts";
import type { Outlasting } from "../leases/lease-times.ts";
import type { LongLeases } from "../leases/long-leases.ts";
import type { Ledger } from "../log/ledger.ts";
import type { HubPorts, HubSetup } from "../ports.ts";
import type { Quorum } from "./quorum.ts";

/** How often a hub with traffic sends its claim to hubs that have not returned it: they are down, or older. */
export const CLAIM_RETRY_MILLIS = 5_000;

/** The hub's own long leases, as claims need them. */
export type OwnLongLeases = Pick<LongLeases, "isInUse" | "inherit">;

/** The parts of the hub that `LeaseClaims` uses. */
interface LeaseClaimsParts {
  readonly setup: HubSetup;
  readonly ports: Pick<HubPorts, "log" | "now">;
  readonly ledger: Pick<Ledger, "hub">;
  readonly quorum: Pick<Quorum, "isLost">;
  readonly own: OwnLongLeases;
}

export class LeaseClaims {
  readonly #parts: LeaseClaimsParts;
  /** The claims in each region's last response. */
  readonly #returned = new Map<RegionId, { readonly hub: HubId; readonly claims: Vector }>();
  #requestedAt: EpochMillis | undefined;

  constructor(parts: LeaseClaimsParts) {
    this.#parts = parts;
  }

  /** The claims for a message, after opening or closing this hub's own; undefined if there never was one. */
  report(): Vector | undefined {
    const claims = this.#stored;
    const { hub } = this.#parts.ledger;
    const counter = claims[hub] ?? 0;
    if (isOpen(counter) !== this.#parts.own.isInUse) this.#store({ ...claims, [hub]: counter + 1 });
    return this.#parts.ports.log.remembered("claims") === undefined ? undefined : this.#stored;
  }

  /** Stores the claims of a message. Must precede its events, which may count as applied at once. */
  merge(theirs: Vector | undefined): void {
    if (theirs === undefined || coversAll(this.#stored, theirs)) return;
    const claims = { ...join(this.#stored, theirs) };
    const { hub } = this.#parts.ledger;
    const lost = openIn(claims).filter((other) => other !== hub && regionOf(other) === this.#parts.setup.region);
    // The log that recorded their leases is lost. This hub's claim replaces theirs, in the same vector.
    // mutant: lost-logs-had-no-long-leases
    if (lost.length > 0) this.#parts.own.inherit();
    for (const other of lost) claims[other] = (claims[other] as number) + 1;
    this.#store(claims);
  }

  /** Another hub has responded. If it lacks this hub's claim, it may have been replaced by an earlier release. */
  responded({ region, hub, claims = {} }: ExchangeResponse): void {
    const { log } = this.#parts.ports;
    this.#returned.set(region, { hub, claims });
    if (claims[this.#parts.ledger.hub] === undefined && log.remembered("claimed")) log.remember("claimed", "");
  }

  /** Whether every other hub has stored this hub's open claim. */
  get isAccepted(): boolean {
    const { log } = this.#parts.ports;
    const counter = this.report()?.[this.#parts.ledger.hub] ?? 0;
    const claim = `${counter} ${regionSet(this.#parts.setup.regions)}`;
    if (log.remembered("claimed") === claim) return true;
    // mutant: long-leases-unannounced
    const isKnown = this.#lacking().length === 0;
    if (!isOpen(counter) || !isKnown) return false;
    // From now on it does not matter whether the other hubs respond: a new log gets the claim when it joins.
    log.remember("claimed", claim);
    return true;
  }

  /** The regions to which the claim is sent now: those that may lack it, at most once in `CLAIM_RETRY_MILLIS`. */
  due(): readonly RegionId[] {
    const now = this.#parts.ports.now();
    if (this.#requestedAt !== undefined && Math.abs(now - this.#requestedAt) < CLAIM_RETRY_MILLIS) return [];
    this.#requestedAt = now;
    return this.#lacking();
  }

  /** What may outlast a shard's lease in one of these regions. */
  outlastingIn(regions: readonly string[]): Outlasting {
    const { setup, own } = this.#parts;
    // mutant: claims-are-ignored
    const isClaimed = openIn(this.#stored).some((hub) => regions.includes(regionOf(hub)));
    return { servesWhenCutOff: setup.servesWhenCutOff, hasLongLeases: isClaimed || own.isInUse };
  }

  #lacking(): readonly RegionId[] {
    const { hub } = this.#parts.ledger;
    const claim = { hub, counter: this.#stored[hub] ?? 0 };
    const { region: own, regions } = this.#parts.setup;
    const hasIt = (region: RegionId): boolean => {
      const returned = this.#returned.get(region);
      // A log that was lost meanwhile may have been replaced with the help of hubs that lacked the claim.
      return returned !== undefined && covers(returned.claims, claim) && !this.#parts.quorum.isLost(returned.hub);
    };
    return regions.filter((region) => region !== own && !hasIt(region));
  }

  get #stored(): Vector {
    const text = this.#parts.ports.log.remembered("claims");
    return text === undefined ? {} : (JSON.parse(text) as Vector);
  }

  #store(claims: Vector): void {
    this.#parts.ports.log.remember("claims", JSON.stringify(claims));
  }
}

const isOpen = (counter: number): boolean => counter % 2 === 1;

const openIn = (claims: Vector): readonly HubId[] => Object.keys(claims).filter((hub) => isOpen(claims[hub] as number));
