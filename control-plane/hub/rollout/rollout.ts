// A hub's part in versions of the configuration: it logs them, tells its region's shards which version each region
// uses, and evaluates the canary if its own region runs one. It looks at the meters only while requests or the control
// API call it, so an idle hub does nothing: without requests there is nothing to evaluate.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { storageFault } from "../../../config/runtime/platform/storage-fault.ts";
import {
  between,
  type EpochMillis,
  epochMillis,
  type Millis,
  millis,
  type Seconds,
  toMillis,
} from "../../../config/runtime/units.ts";
import {
  type ActiveVersions,
  COMPILED,
  type VersionId,
  versionContent,
  versionIn,
} from "../../../config/runtime/version.ts";
import { permittedLeaseOf } from "../../../config/schema/edge-lease.ts";
import type { Settings } from "../../../config/version/settings.ts";
import { activationsOf, type MembershipState, versionsOf } from "../../membership/membership-state.ts";
import type { ActivationEvent, ControlEvent, VersionEvent } from "../../purge/event.ts";
import { formatDot } from "../../purge/vector.ts";
import type { LongLeases } from "../leases/long-leases.ts";
import type { Ledger } from "../log/ledger.ts";
import type { HubPorts, HubSetup } from "../ports.ts";
import { ROLLOUT_LIMITS } from "./limits.ts";
import type {
  ActivationSummary,
  EndTrialCommand,
  KnownVersion,
  RolloutRefusal,
  RolloutState,
  TrialState,
  VersionCommand,
  VersionSummary,
} from "./messages.ts";
import { type DecidedVersions, decidedVersions, OwnVersionKeeper } from "./own-version.ts";
import { endReplacedVersions } from "./replaced-versions.ts";
import {
  type CountsByRegion,
  countsOfTrial,
  judgeTrial,
  type Trial,
  type TrialCounts,
  type TrialVerdict,
} from "./trial.ts";

/** How long after a canary's latest end any hub ends it, if its region is silent: enough for a hub to restart. */
const TRIAL_LOST_MILLIS = 30_000;
/** The pause between two looks at the regions' counts. */
const TRIAL_LOOK_MILLIS = 1_000;
/** Activations that the history lists, newest first. */
const ACTIVATIONS_LISTED = 50;

export interface RolloutContext {
  readonly setup: Pick<HubSetup, "region" | "regions" | "usable" | "longLease">;
  readonly ports: Pick<HubPorts, "log" | "now" | "counts" | "countsLate">;
  readonly ledger: Ledger;
  readonly longLeases: Pick<LongLeases, "until">;
  /** Sends logged events to the other hubs, and waits until one has stored them. */
  logged(events: readonly ControlEvent[]): Promise<unknown>;
  /** Queries the other hubs for events. Returns whether this one now has all that a majority had. */
  isCurrent(): Promise<boolean>;
}

/** What follows from the logged decisions. */
interface Decided extends DecidedVersions {
  readonly from: MembershipState;
  readonly trial: Trial | undefined;
}

export class Rollout {
  readonly #context: RolloutContext;
  readonly #own: OwnVersionKeeper;
  readonly #watch: TrialWatch;
  #decided: Decided | undefined;
  #longLease: { readonly version: VersionId; readonly length: Millis | undefined } | undefined;

  constructor(context: RolloutContext) {
    const { setup, ports, longLeases } = context;
    this.#context = context;
    this.#own = new OwnVersionKeeper({ setup, ports, longLeases });
    this.#watch = new TrialWatch(ports);
  }

  /** The hub starts, or begins another log. */
  start(): void {
    const { setup, ports, ledger } = this.#context;
    try {
      const ends = endReplacedVersions(ledger, ports.log, setup.usable?.compiled ?? "");
      if (ends.length > 0) void this.#context.logged(ends);
    } catch (cause) {
      // A hub with a full disk must still start. Its next start tries again.
      if (storageFault(cause) === undefined) throw cause;
    }
  }

  /** The version of each region, as shards must know it; undefined if all use the compiled one. */
  get active(): ActiveVersions | undefined {
    const { versions } = this.#read();
    const own = this.#own.state(versions, this.#context.ledger.membership);
    void this.#evaluate();
    const { [this.#context.setup.region]: _decided, ...others } = versions;
    const active = own.version === COMPILED ? others : { ...others, [this.#context.setup.region]: own.version };
    return Object.keys(active).length === 0 ? undefined : active;
  }

  /** The longest lease of the routes that the own region uses; undefined if none has a long one. */
  get longLease(): Millis | undefined {
    const { setup, ledger } = this.#context;
    const { version } = this.#own.state(this.#read().versions, ledger.membership);
    if (version === COMPILED) return setup.longLease;
    if (this.#longLease?.version !== version) {
      const { routes = [] } = JSON.parse(this.version(version)?.settings ?? "{}") as Partial<Settings>;
      this.#longLease = { version, length: permittedLeaseOf(routes) };
    }
    return this.#longLease.length;
  }

  /** Whether versions were written at run time, which some region may still use. */
  get hasVersions(): boolean {
    return this.#context.ledger.membership.events.some(({ kind }) => kind === "version");
  }

  version(id: VersionId): KnownVersion | undefined {
    const event = versionsOf(this.#context.ledger.membership).get(id);
    return event && { ...summaryOf(event), ...versionContent(event) };
  }

  state(): RolloutState {
    void this.#evaluate();
    const { region } = this.#context.setup;
    const { membership } = this.#context.ledger;
    const { versions, trial, settled } = this.#read();
    const activations = membership.events.filter((event): event is ActivationEvent => event.kind === "activation");
    return {
      v: 1,
      region,
      own: this.#own.report(versions, membership),
      active: versions,
      settled,
      versions: [...versionsOf(membership).values()].reverse().map(summaryOf),
      activations: activations
        .sort((a, b) => b.at - a.at)
        .slice(0, ACTIVATIONS_LISTED)
        .map(activationOf),
      trial: trial && this.#stateOf(trial),
      versionBytes: LIMITS.versionBytes,
    };
  }

  /** Logs a version, and which regions use it. Returns once another hub has both, or none is reachable. */
  async apply({ v: _version, trial, ...version }: VersionCommand): Promise<RolloutRefusal | undefined> {
    const { setup, ledger } = this.#context;
    const { trial: present, settled } = this.#read();
    if (present !== undefined) {
      return {
        code: "trial-under-way",
        detail: `a canary of ${present.version} is running in ${present.region}: wait for the result, or roll it back`,
      };
    }
    if (version.replaces !== settled) {
      const detail = `the regions now use version ${settled}, and this one was made from ${version.replaces}`;
      return { code: "version-replaced", detail };
    }
    const requester = { by: version.by, ...(version.client !== undefined && { client: version.client }) };
    const written = ledger.append<VersionEvent>({ kind: "version", ...version });
    const id = formatDot(written.dot);
    const activations = trial
      ? [this.#activate(trial.region, id, { ...requester, trialSeconds: trial.seconds })]
      : setup.regions.map((region) => this.#activate(region, id, requester));
    await this.#context.logged([written, ...activations]);
    return undefined;
  }

  /**
   * Ends a canary by command. The canary may have passed without this hub's knowledge, so the hub queries the others
   * first. Then there is none to end, and the version is in use everywhere. A hub that is cut off ends the canary
   * nevertheless, which has no effect if it has passed.
   */
  async endTrial(how: Omit<EndTrialCommand, "v">): Promise<void> {
    await this.#context.isCurrent();
    await this.#returnToSettled(how);
  }

  /** Has the region that tries a version return to the one that is decided for all. */
  async #returnToSettled(how: Omit<EndTrialCommand, "v">): Promise<void> {
    const { trial, settled } = this.#read();
    if (trial === undefined) return;
    await this.#context.logged([this.#activate(trial.region, settled, { ...how, endsTrial: true })]);
  }

  #read(): Decided {
    const { ledger, setup } = this.#context;
    const { membership } = ledger;
    if (this.#decided?.from === membership) return this.#decided;
    const { settled, versions } = decidedVersions(membership, setup.regions, setup.usable?.compiled ?? "");
    // Two, if two users have applied versions in regions that did not reach each other.
    const trials = [...activationsOf(membership).values()].flatMap(({ trialSeconds, ...activation }): Trial[] => {
      const isInEffect = versionIn(versions, activation.region) === activation.version;
      return trialSeconds === undefined || !isInEffect ? [] : [{ ...activation, seconds: trialSeconds }];
    });
    const [trial] = trials;
    this.#decided = { from: membership, versions, trial, settled };
    return this.#decided;
  }

  #activate(
    region: RegionId,
    version: VersionId,
    how: Pick<ActivationEvent, "by" | "client" | "reason" | "trialSeconds" | "endsTrial">,
  ): ControlEvent {
    const { ledger, setup, ports } = this.#context;
    const compiled = setup.usable?.compiled ?? "";
    // Even by a slow clock, it comes after the last decision, and after an end of that one (replaced-versions.ts).
    const at = epochMillis(Math.max(ports.now(), (activationsOf(ledger.membership).get(region)?.at ?? 0) + 2));
    return ledger.append<ActivationEvent>({ kind: "activation", region, version, compiled, ...how }, at);
  }

  #stateOf(trial: Trial): TrialState {
    const { region, version, at: since, seconds } = trial;
    return { region, version, since, seconds, counts: this.#watch.countsOf(trial) };
  }

  /** If the own region tries a version, decides whether all regions use it, or none. */
  async #evaluate(): Promise<void> {
    const { setup, ports, ledger } = this.#context;
    const { trial, versions } = this.#read();
    if (trial === undefined) return;
    const by = trial.by;
    // The region may be lost, perhaps because of the version. Any hub may end its canary. They take turns, to log that
    // once.
    const turn = 2 * TRIAL_LOOK_MILLIS * setup.regions.indexOf(setup.region);
    if (between(trial.at, ports.now()) > longestTrial(trial.seconds) + turn)
      return this.#returnToSettled({ by, reason: `${trial.region} has reported no result` });
    if (trial.region !== setup.region) return;
    const { problem } = this.#own.state(versions, ledger.membership);
    if (problem !== undefined)
      return this.#returnToSettled({ by, reason: `${trial.region} cannot use it: ${problem}` });
    // The first look comes before the shards use the version, so that its errors do not count as usual.
    const verdict = await this.#watch.evaluate(trial);
    if (verdict === undefined || verdict.kind === "continues") return;
    // Others may have ended the canary while this region did not reach them. That must not bring the version back.
    if (verdict.kind === "passed" && !(await this.#context.isCurrent())) return;
    if (this.#read().trial?.dot !== trial.dot) return;
    if (verdict.kind === "failed") return this.#returnToSettled({ by, reason: verdict.reason });
    const reason = `it passed a canary of ${trial.seconds} seconds in ${trial.region}`;
    await this.#context.logged(setup.regions.map((region) => this.#activate(region, trial.version, { by, reason })));
  }
}

/** After this time, a region that reports no result is lost. */
const longestTrial = (duration: Seconds): Millis =>
  millis(toMillis(duration) * ROLLOUT_LIMITS.trialExtensions + TRIAL_LOST_MILLIS);

const summaryOf = ({ dot, at, by, comment, replaces }: VersionEvent): VersionSummary => ({
  id: formatDot(dot),
  at,
  by,
  comment,
  replaces,
});

const activationOf = ({ at, region, version, by, reason, trialSeconds }: ActivationEvent): ActivationSummary => ({
  at,
  region,
  version,
  by,
  reason,
  isTrial: trialSeconds === undefined ? undefined : true,
});

// Watches a canary: remembers what the meters had counted when it began, which survives a restart of the hub, and looks
// at them again while the hub is in use.

/** When a canary began to count, and what had been counted until then. */
interface TrialBeginning {
  readonly activation: string;
  readonly at: EpochMillis;
  readonly counts: CountsByRegion;
  /**
   * What had been counted when no request from before the canary could be missing any more. Only later ones prove the
   * version.
   */
  readonly settled?: CountsByRegion;
}

class TrialWatch {
  readonly #ports: Pick<HubPorts, "log" | "now" | "counts" | "countsLate">;
  #lookedAt = epochMillis(0);
  #latest: { readonly activation: string; readonly counts: TrialCounts } | undefined;

  constructor(ports: Pick<HubPorts, "log" | "now" | "counts" | "countsLate">) {
    this.#ports = ports;
  }

  /** What was counted since a canary began; undefined if this instance has not looked yet. */
  countsOf({ dot }: Trial): TrialCounts | undefined {
    return this.#latest?.activation === formatDot(dot) ? this.#latest.counts : undefined;
  }

  /** Looks at the meters, at most once a second. Undefined if there is nothing to evaluate yet. */
  async evaluate({ dot, region, seconds }: Trial): Promise<TrialVerdict | undefined> {
    const { log, now, counts, countsLate = 0 } = this.#ports;
    if (counts === undefined || Math.abs(between(this.#lookedAt, now())) < TRIAL_LOOK_MILLIS) return undefined;
    this.#lookedAt = now();
    const counted = await counts();
    // Without its own counts a region proves nothing.
    if (counted[region] === undefined) return undefined;
    const activation = formatDot(dot);
    const stored = log.remembered("trial");
    const beginning = stored === undefined ? undefined : (JSON.parse(stored) as TrialBeginning);
    if (beginning?.activation !== activation) {
      log.remember("trial", JSON.stringify({ activation, at: now(), counts: counted } satisfies TrialBeginning));
      return undefined;
    }
    const latest = countsOfTrial(region, counted, beginning.counts);
    this.#latest = { activation, counts: latest };
    const before = countsOfTrial(region, beginning.counts);
    const elapsed = between(beginning.at, now());
    if (beginning.settled === undefined && elapsed >= countsLate) {
      log.remember("trial", JSON.stringify({ ...beginning, settled: counted } satisfies TrialBeginning));
    }
    const { settled = counted } = beginning;
    const proven = countsOfTrial(region, counted, settled).region.requests;
    return judgeTrial(before, latest, { elapsed, duration: seconds, proven });
  }
}
