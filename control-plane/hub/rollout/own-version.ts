// The version that a region uses, by the region's own hub. It is the latest decision, unless this release cannot use
// that version: then the region keeps the one that it has, and reports why. Each lease brings a shard the present
// state, so no shard uses an earlier one for longer than a lease. An edge uses none for longer than `versionHeldMillis`
// after a shard confirmed it, except for hits under a long lease. When both are over, the version is in force.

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

/** What was decided. */
export interface DecidedVersions {
  /** The version of all regions that try none. */
  readonly settled: VersionId;
  /** The version of each of the regions. */
  readonly versions: ActiveVersions;
}

/**
 * What was decided for `regions`. The latest decision for all of them is in effect in each one, except where a canary
 * came later. So regions that did not reach each other agree as soon as they do, and one that was added since then uses
 * the same version. A decision from before a deployment with other compiled settings is void.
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
  const settled = forAll === undefined ? COMPILED : inEffect(forAll);
  const versions = regions.flatMap((region) => {
    const decision = activations.get(region);
    const version = decision?.trialSeconds === undefined ? settled : inEffect(decision);
    return version === COMPILED ? [] : [[region, version] as const];
  });
  return { settled, versions: Object.fromEntries(versions) };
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

/** The version that the hub took over last. */
export function usedVersion(log: Pick<EventLog, "remembered">): UsedVersion {
  const stored = log.remembered("version");
  return stored === undefined ? COMPILED_ONLY : (JSON.parse(stored) as UsedVersion);
}

export class OwnVersionKeeper {
  readonly #context: OwnVersionContext;
  /** Validation delays leases, so each version in use is validated once. */
  #checked: Pick<OwnVersion, "version" | "problem"> | undefined;
  /** The same for a decided version that the region cannot use, which is looked up for every lease. */
  #refused: Pick<OwnVersion, "version" | "problem"> | undefined;

  constructor(context: OwnVersionContext) {
    this.#context = context;
  }

  /** Takes over what was decided, if possible, and returns what the region uses. */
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
    // At the end of its lease, a shard may still confirm the version before to an edge.
    const inForceAt = epochMillis(Math.max(since + LEASES_EXPIRE_AFTER + LIMITS.versionHeldMillis, edgesUntil ?? 0));
    const isInForce = ports.now() >= inForceAt;
    return { version, inForceAt: since > 0 || edgesUntil !== undefined ? inForceAt : undefined, isInForce, problem };
  }

  /** The same for people. It also checks the version in use, which another release may have taken over. */
  report(decided: ActiveVersions, membership: MembershipState): OwnVersion {
    const own = this.state(decided, membership);
    if (this.#checked?.version !== own.version) {
      const content = versionsOf(membership).get(own.version);
      this.#checked = { version: own.version, problem: content && this.#context.setup.usable?.errorOf(content) };
    }
    return { ...own, problem: own.problem ?? this.#checked.problem };
  }

  /**
   * When the last long lease expires that is from before a decision about any region: an edge uses the version of its
   * nearest region, but may have its lease from this one.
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
