// Determines which configuration version a hub's own region uses. That is the latest decided one, unless this release
// cannot use it: then the region keeps its current version, and reports why. Each lease tells a shard the version, so
// shards switch within a lease. An edge keeps the old version for at most `versionHeldMillis` after a shard last
// confirmed it, except for hits under a long lease. Once shards and edges have switched, the version is *in force*.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { type ActiveVersions, COMPILED, type VersionId, versionIn } from "../../../config/runtime/version.ts";
import {
  activationForAll,
  activationsOf,
  type MembershipState,
  versionsOf,
} from "../../membership/membership-state.ts";
import type { ActivationEvent } from "../../purge/event.ts";
import { LEASES_EXPIRE_AFTER } from "../leases/lease-times.ts";
import type { LongLeases } from "../leases/long-leases.ts";
import type { EventLog } from "../log/log.ts";
import type { OwnVersion, Usable } from "./messages.ts";

/** The configuration versions that the logged decisions assign to the regions. */
export interface DecidedVersions {
  /** The version of every region that runs no canary. */
  readonly stable: VersionId;
  /** Each region's version. Regions on the compiled configuration are absent. */
  readonly versions: ActiveVersions;
}

/**
 * Computes which configuration version each of `regions` should use. All use the version last activated everywhere,
 * except a region with a later canary. So regions agree once connected, including new ones. An activation counts only
 * if it was made under the deployed settings, `compiled`.
 */
export function decidedVersions(
  membership: MembershipState,
  regions: readonly RegionId[],
  compiled: string,
): DecidedVersions {
  const activations = activationsOf(membership);
  const inEffect = ({ version, compiled: from }: ActivationEvent): VersionId =>
    from === compiled ? version : COMPILED;
  const forAll = activationForAll(membership);
  const stable = forAll === undefined ? COMPILED : inEffect(forAll);
  const versions = regions.flatMap((region) => {
    const decision = activations.get(region);
    const version = decision?.trialSeconds === undefined ? stable : inEffect(decision);
    return version === COMPILED ? [] : [[region, version] as const];
  });
  return { stable, versions: Object.fromEntries(versions) };
}

interface OwnVersionContext {
  readonly setup: { readonly region: RegionId; readonly usable?: Usable | undefined };
  readonly ports: { readonly log: Pick<EventLog, "remembered" | "remember">; now(): EpochMillis };
  readonly longLeases: Pick<LongLeases, "until">;
}

/** A version, and since when the hub has used it. */
interface UsedVersion {
  readonly version: VersionId;
  readonly since: EpochMillis;
  /** When the last long lease expires under which an edge may use an earlier version. */
  readonly edgesUntil?: EpochMillis;
}

const COMPILED_ONLY: UsedVersion = { version: COMPILED, since: epochMillis(0) };

/** The version that this hub last switched to, from its log. */
export function usedVersion(log: Pick<EventLog, "remembered">): UsedVersion {
  const stored = log.remembered("version");
  return stored === undefined ? COMPILED_ONLY : (JSON.parse(stored) as UsedVersion);
}

export class OwnVersionKeeper {
  readonly #context: OwnVersionContext;
  /** The cached result of validating the version in use. Validation delays leases, so it runs once per version. */
  #checked: Pick<OwnVersion, "version" | "problem"> | undefined;
  /**
   * The last version that failed validation, and its error. Cached, so that validation is not repeated for every lease.
   */
  #refused: Pick<OwnVersion, "version" | "problem"> | undefined;

  constructor(context: OwnVersionContext) {
    this.#context = context;
  }

  /** Switches to the decided version if this release can use it, and returns the version in use. */
  state(decided: ActiveVersions, membership: MembershipState): OwnVersion {
    const { setup, ports } = this.#context;
    const wanted = versionIn(decided, setup.region);
    const present = usedVersion(ports.log);
    const problem = wanted === present.version ? undefined : this.#errorOf(wanted, membership);
    const isChanged = wanted !== present.version && problem === undefined;
    const { version, since } = isChanged ? { version: wanted, since: ports.now() } : present;
    const last = isChanged ? this.#context.longLeases.until() : this.#outdatedUntil(membership);
    const isLater = last !== undefined && last > (present.edgesUntil ?? 0);
    const edgesUntil = isLater ? last : present.edgesUntil;
    if (isChanged || isLater)
      ports.log.remember("version", JSON.stringify({ version, since, edgesUntil } satisfies UsedVersion));
    // The wait includes a whole lease, during which a shard may still confirm the previous version to an edge.
    const inForceAt = epochMillis(Math.max(since + LEASES_EXPIRE_AFTER + LIMITS.versionHeldMillis, edgesUntil ?? 0));
    const isInForce = ports.now() >= inForceAt;
    return { version, inForceAt: since > 0 || edgesUntil !== undefined ? inForceAt : undefined, isInForce, problem };
  }

  /**
   * Returns the region's configuration version, for display. Unlike `state`, it also validates the version in use,
   * since a different Meridian release may have activated it.
   */
  report(decided: ActiveVersions, membership: MembershipState): OwnVersion {
    const own = this.state(decided, membership);
    if (this.#checked?.version !== own.version) {
      const content = versionsOf(membership).get(own.version);
      this.#checked = { version: own.version, problem: content && this.#context.setup.usable?.errorOf(content) };
    }
    return { ...own, problem: own.problem ?? this.#checked.problem };
  }

  /**
   * Until when long leases may let an edge use an outdated configuration version. Switches in all regions count,
   * because an edge uses its nearest region's version, but may have its lease from this region.
   */
  #outdatedUntil(membership: MembershipState): EpochMillis | undefined {
    const { longLeases } = this.#context;
    if (longLeases.until() === undefined) return undefined;
    const ends = [...activationsOf(membership).values()].flatMap(({ dot }) => longLeases.until(dot) ?? []);
    return ends.length === 0 ? undefined : epochMillis(Math.max(...ends));
  }

  #errorOf(version: string, membership: MembershipState): string | undefined {
    if (version === COMPILED) return undefined;
    const content = versionsOf(membership).get(version);
    if (content === undefined) return "its hub does not know this version";
    if (this.#refused?.version === version) return this.#refused.problem;
    const problem = this.#context.setup.usable?.errorOf(content);
    if (problem !== undefined) this.#refused = { version, problem };
    return problem;
  }
}
