// The plan of a run, derived from its seed before it begins: the number of regions, the quality of the links, the
// origin's objects, and a list of steps. Steps come in episodes of half a second, since races need concurrency:
// something is published and purged while requests for it are in flight and a link or a node fails. A plan is data, so
// a failing one can be shortened.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import type { Scope, Severity } from "../../control-plane/purge/event.ts";
import { Chance } from "./chance.ts";
import type { StorePlan } from "./data-centre.ts";
import type { Accepted } from "./encodings.ts";
import { type ObjectKind, type OriginPlan, SITE } from "./origin.ts";
import { ANONYMOUS, VISITORS, type VisitorKind } from "./visitors.ts";

/** One action on the simulated system, at an instant in milliseconds. */
export type Step = { readonly at: number } & (
  | {
      readonly kind: "request";
      readonly region: RegionId;
      readonly object: number;
      /** A browser with analytics cookies if absent. */
      readonly visitor?: VisitorKind;
      readonly language: "en" | "de" | undefined;
      /** A browser's encodings if absent. */
      readonly accepts?: Accepted;
      /** Its index in `CUSTOMERS`, if the origin tells customers apart. */
      readonly customer?: number | undefined;
      readonly country?: string;
      /** It has the cookie from the response to its region's last write, until that expires. */
      readonly isWriter?: boolean;
      /** The request requires the newest purge that was reported as accepted. */
      readonly demands: boolean;
      /** The client disconnects after this many milliseconds. */
      readonly leavesAfter: number | undefined;
    }
  | { readonly kind: "publish"; readonly object: number }
  /** An editor saves the object through this region's edge. */
  | { readonly kind: "edit"; readonly region: RegionId; readonly object: number }
  /** A CMS publishes the object, and its webhook reaches this region's hub. */
  | { readonly kind: "webhook"; readonly region: RegionId; readonly object: number }
  /** The origin returns 404 for the object from now on. */
  | { readonly kind: "drop"; readonly object: number }
  /**
   * A client changes the object with an unsafe method. In its own region, the edge reports that to `shard`. `isForm`: it
   * posts a form, whose response names the object (see `formsIn`).
   */
  | {
      readonly kind: "change";
      readonly region: RegionId;
      readonly object: number;
      readonly shard: number;
      readonly isForm?: boolean;
      /** A private page of the writer that changes too. Nothing names it. */
      readonly also?: number;
    }
  /**
   * A version of the configuration is applied by the hub of `via`: these objects bypass the cache. `trial`: at first in
   * that region alone.
   */
  | {
      readonly kind: "version";
      readonly via: RegionId;
      readonly bypassed: readonly number[];
      /** `edgeLeaseSeconds` of the others. */
      readonly edgeLease?: number;
      readonly closed?: ClosedPaths;
      /** The origin gets another address. */
      readonly movesOrigin?: boolean;
      readonly trial?: RegionId;
      /** The canary fails after this time. */
      readonly for?: number;
    }
  /** A region's keys are divided among other shards, by command to the hub of `via`. */
  | {
      readonly kind: "shards";
      readonly region: RegionId;
      readonly weights: readonly number[];
      readonly via: RegionId;
    }
  /** Publishes a new version of the object, if there is one, and purges immediately afterwards. */
  | {
      readonly kind: "purge";
      readonly region: RegionId;
      readonly object: number | undefined;
      readonly scopes: readonly Scope[];
      readonly severity: Severity;
      readonly keepImmutable?: true;
      readonly key: string | undefined;
      readonly waits: "accepted" | "complete";
    }
  /** A client of the control API lists the purges at this region's hub. */
  | { readonly kind: "list"; readonly region: RegionId }
  | { readonly kind: "cut"; readonly from: RegionId; readonly to: RegionId; readonly for: number }
  | { readonly kind: "isolate"; readonly region: RegionId; readonly for: number }
  /** Nobody reaches the region's hub and shards. The data centre of its clients still reaches other regions. */
  | { readonly kind: "stop"; readonly region: RegionId; readonly for: number }
  /** The platform refuses all requests for pages to the region's shards, because they are overloaded. */
  | { readonly kind: "overload"; readonly region: RegionId; readonly for: number }
  /** The hub's and the shards' messages inside one region are lost. */
  | { readonly kind: "deafen"; readonly region: RegionId; readonly for: number }
  /** Each timer on the machine of these nodes is up to `late` milliseconds late. It needs `holdsClocks`. */
  | {
      readonly kind: "busy";
      readonly region: RegionId;
      readonly node: keyof RegionPlan["clocks"];
      readonly late: number;
      readonly for: number;
    }
  | { readonly kind: "evict-shard"; readonly region: RegionId; readonly shard: number }
  /** A shard starts again in the isolate that shard `to` had at first. The isolate that it leaves remains. */
  | { readonly kind: "move-shard"; readonly region: RegionId; readonly shard: number; readonly to: number }
  /** The same, while the earlier instance runs on for a while, unless it uses its disk. */
  | {
      readonly kind: "replace-shard";
      readonly region: RegionId;
      readonly shard: number;
      readonly to: number;
      readonly for: number;
    }
  /** The data centre of a region's clients prefers another region for a while. */
  | { readonly kind: "detour"; readonly region: RegionId; readonly to: RegionId; readonly for: number }
  | { readonly kind: "lose-isolate"; readonly region: RegionId }
  | { readonly kind: "crash-hub"; readonly region: RegionId; readonly for: number }
  /** The machine stops right before the hub's next write of a purge, or right after it, and stays down for a while. */
  | { readonly kind: "stop-at-write"; readonly region: RegionId; readonly for: number; readonly written: boolean }
  /** The region is drained for a while. */
  | { readonly kind: "drain"; readonly region: RegionId; readonly for: number }
  /** The region's nodes change to another ring: every region with several shards has one less, or all of them again. */
  | { readonly kind: "deploy"; readonly region: RegionId; readonly ring: "smaller" | "whole" }
  | { readonly kind: "lose-disk"; readonly region: RegionId; readonly for: number }
  /** The hub can write no events for a while. The platform resets it each time that it tries. */
  | { readonly kind: "fill-disk"; readonly region: RegionId; readonly for: number }
  /** A deploy that changes the set of regions reaches this region's nodes. */
  | { readonly kind: "configure"; readonly region: RegionId; readonly regions: readonly RegionId[] }
  /** A deploy with this `edgeLeaseSeconds` reaches the region's hub, and not yet its other nodes. */
  | { readonly kind: "deploy-lease"; readonly region: RegionId; readonly seconds: number }
  /** A deploy reaches the region's hub. `files` names its routes and origins, and is empty at first. */
  | { readonly kind: "deploy-files"; readonly region: RegionId; readonly files: string }
  /** A deploy with these `key.headers` restarts the region's edges or its shards. */
  | {
      readonly kind: "deploy-key";
      readonly region: RegionId;
      readonly to: "edges" | "shards";
      readonly headers: readonly string[];
      readonly sameForAll?: boolean;
    }
  /** The region's hub must use the latest applied version, or else the deployed files. */
  | { readonly kind: "expect-version"; readonly region: RegionId; readonly isApplied: boolean }
  /** The region's hub must have every accepted purge. Looking does not start it. */
  | { readonly kind: "expect-purges"; readonly region: RegionId }
  /** A monitor reads the state of the region's hub. */
  | { readonly kind: "read-state"; readonly region: RegionId }
  /** The alarm that the hub has set never fires. */
  | { readonly kind: "lose-alarm"; readonly region: RegionId }
  /** Each alarm that the hub sets from now on fires `late` milliseconds late. */
  | { readonly kind: "delay-alarms"; readonly region: RegionId; readonly late: number }
  /** The origin refuses connections. */
  | { readonly kind: "origin-fails"; readonly for: number }
  /** One server of an origin with replicas refuses reads. */
  | { readonly kind: "server-fails"; readonly server: string; readonly for: number }
  /** The origin responds to every request with an error. */
  | { readonly kind: "origin-errs"; readonly for: number }
);

/** Objects that no client may get: an access rule admits none, or a waiting room gives no turns. */
export interface ClosedPaths {
  readonly objects: readonly number[];
  readonly by: "access" | "waiting-room";
}

export interface Clock {
  /** How far the clock is ahead at the beginning, in milliseconds. */
  readonly skew: number;
  /** How much faster the clock runs: 0.001 gains a millisecond per second. */
  readonly drift: number;
}

/** The largest drift of a clock: half of what `HUB_LIMITS.leaseMarginMillis` allows between two of them. */
export const MAX_DRIFT = 0.015;

export interface RegionPlan {
  readonly region: RegionId;
  readonly shards: number;
  /** The hub and the shards run on different machines. */
  readonly clocks: { readonly hub: Clock; readonly shards: Clock; readonly edge: Clock };
}

export interface Plan extends OriginPlan {
  readonly seed: number;
  readonly regions: readonly RegionPlan[];
  /** Those that are configured at the beginning; all of them if absent. */
  readonly configured?: readonly RegionId[];
  readonly shields: readonly RegionId[];
  /** Visitors from Germany have a route of their own to the same pages, through these shields. */
  readonly germanShields?: readonly RegionId[];
  readonly whenCutOff: "serve" | "revalidate" | "refuse";
  /** Whether edges may keep copies for as long as a shard's lease. */
  readonly edgeCache: boolean;
  /** The deployed `edgeLeaseSeconds`, if edges keep copies; 1 if absent. */
  readonly edgeLease?: number;
  /** One isolate without a store if absent. */
  readonly edges?: EdgesPlan;
  readonly lists?: ListsPlan;
  /** A cookie that is part of the key. */
  readonly keyCookie?: string;
  /** The selector's header is in the key of only some deployments. */
  readonly changesKey?: true;
  /** The route has this setting, until a deployment changes it. */
  readonly sameForAll?: boolean | undefined;
  /** Whether pending timers hold clocks back, as on the platform (held-clock.ts). */
  readonly holdsClocks?: boolean;
  /** Whether `nextEvent` is only a microtask, as a later runtime may make it. It needs `holdsClocks`. */
  readonly staysInTimers?: boolean;
  /**
   * Whether idle hubs are evicted; in half of the runs if absent. The others stand for hubs that traffic keeps awake.
   * Both are needed, because a new instance can hide a fault in what the last one remembered.
   */
  readonly evictsHubs?: boolean;
  /** Whether shards encode text. Otherwise all their coders are busy. */
  readonly encodes?: boolean;
  /** Forms have a route with residency in this region, so they pass a shard. */
  readonly formsIn?: RegionId;
  /** The regions in which responses must stay. */
  readonly residency?: readonly RegionId[];
  /** Whether each shard has an isolate of its own; otherwise those of a region share one. */
  readonly shardsApart?: boolean;
  /** Objects that bypass the cache under the deployed configuration. */
  readonly bypassed?: readonly number[];
  /** `at`: when a step applies the version that closes them. Without it, the deployed configuration does. */
  readonly closed?: ClosedPaths & { readonly at?: number };
  /** Shards have a pool of connections, and the production client of the origin with these settings. */
  readonly limiter?: {
    readonly maxConcurrent?: number;
    readonly maxQueued?: number;
    readonly breakerFailures?: number;
  };
  /** For plans with a `limiter`. */
  readonly fetchers?: FetchersPlan;
  /** The most milliseconds that a client waits for a header, beyond the time of a slow page. */
  readonly maxDelay?: number;
  /** How long new owners of keys fetch from the earlier ones, in milliseconds; as in production if absent. */
  readonly ringOverlap?: number;
  /** The share of requests that an edge sends to another shard than the owner, as if every key were hot. */
  readonly spread?: number;
  /** Bytes that one isolate may keep. */
  readonly capacity: number;
  /** The largest number of scopes in a shard's purge set. */
  readonly purgeRecords: number;
  /** Hashes of folded scopes in a purge set, and when hubs forget them. If absent: the square of `purgeRecords`. */
  readonly hashes?: { readonly max: number; readonly retentionSeconds: number | undefined };
  /** Events that a hub's log keeps at most. */
  readonly logEvents: number;
  /** Whether the origin is behind a cache of its own, which no purge reaches. */
  readonly otherCache: boolean;
  readonly links: LinkPlan;
  /** The origin's longest processing time, in milliseconds. */
  readonly thinks: number;
  /** An object for which it always takes this long instead. `pauses`: before each piece of its body. */
  readonly slowObject?: { readonly object: number; readonly takes: number; readonly pauses?: number };
  /** How long the safety phase lasts, in milliseconds. */
  readonly lasts: number;
  /** No fault may cause a client to get an error. */
  readonly answersAll: boolean;
  /** Only hubs are cut off from each other, so receipts also wait for responses that say `cut-off`. */
  readonly isCutOffCovered?: boolean;
  /** No message, node or stored response is lost (checks/sharing.ts). */
  readonly isCalm?: boolean;
  /** Requests at an edge wait for each other. Otherwise they meet at their shard, like those of different isolates. */
  readonly coalesces?: boolean;
  /** The most origin requests in the safety phase: in all, without those that edges send, or for object 0. */
  readonly maxFetches?: { readonly all?: number; readonly byShards?: number; readonly firstObject?: number };
  /** No request for a private object reaches the origin twice, not even after its client has a response. */
  readonly sendsOnce?: boolean;
  /** In the safety phase, each response comes from the server nearest to its client. */
  readonly asksNearest?: boolean;
  /** The most clients that may get an origin's error. */
  readonly maxErrors?: number;
  /** From this instant, every shard knows that a version has replaced the compiled one. */
  readonly replacedAt?: number;
  /** The most purges that hubs may log, including those for changes. */
  readonly maxPurges?: number;
  /** At most one region is away after a write, so no region may serve its client an older version. */
  readonly keepsWrites?: boolean;
  /** Every response for this object up to this instant has it, although the origin drops it. */
  readonly keepsFile?: { readonly object: number; readonly until: number };
  readonly steps: readonly Step[];
}

/** The faults of each shard's fetchers. */
export interface FetchersPlan {
  /** The fetchers, counted from 1, that run a release without them. */
  readonly older?: readonly number[];
  /** The shares of starts and reads that a fetcher refuses, or ignores, before it has sent anything. */
  readonly refuses?: number;
  readonly silent?: number;
  /** The share of reads after which their fetcher is reset. The origin may then get its reads again. */
  readonly resets?: number;
}

/** The data centre of each region's clients. */
export interface EdgesPlan {
  /** How many run at once. Each request arrives at any of them. */
  readonly isolates: number;
  /** The share of requests that arrive at a new isolate, which replaces another. */
  readonly churn: number;
  /** Absent if there is none. */
  readonly store?: StorePlan | undefined;
  /** The clock of every other isolate is ahead by so many milliseconds. */
  readonly skew?: number;
}

/** Lengths of what is remembered for edges; each as in production if absent. */
export interface ListsPlan {
  readonly recentScopes?: number;
  readonly listedChanges?: number;
  readonly copiedUrls?: number;
  readonly changedUrls?: number;
}

/** One-way delays in milliseconds, and shares of messages. */
export interface LinkPlan {
  readonly loss: number;
  readonly repetition: number;
  /** Between regions. */
  readonly delay: number;
  /** Between a region's shards and their hub. */
  readonly hub: number;
  /** Between a region's edge and its shards. Clients may be far away. */
  readonly edge: number;
  /** Messages from other regions to this one take longer than its own to them. */
  readonly late?: { readonly to: RegionId; readonly by: number };
  /** From the instant `from`, calls take so much longer on their way `there` and `back`: all, or those to one region. */
  readonly slowCalls?: {
    readonly from: number;
    readonly there: number;
    readonly back: number;
    readonly to?: { readonly region: RegionId; readonly node: "hub" | "shards" };
  };
  /** Messages that take up to 0.7 s longer. */
  readonly slow: number;
  /** The same for messages between shards and their hub. */
  readonly hubSlow: number;
  /** Responses to edges that take up to five seconds longer. */
  readonly held?: number;
  /**
   * The share of messages between hubs that arrive a second time after a minute, even over a link that is cut by then.
   */
  readonly stragglers: number;
}

/** The usual duration. */
export const SAFETY_MILLIS = 20_000;

/** A ring takes long to create, and each number of shards needs its own, so there are only a few. */
const REGIONS: readonly { readonly region: RegionId; readonly shards: number }[] = [
  { region: "weur", shards: 2 },
  { region: "enam", shards: 1 },
  { region: "apac", shards: 2 },
  { region: "sam", shards: 1 },
];
const KINDS: readonly ObjectKind[] = [
  "tagged",
  "dated",
  "brief",
  "varied",
  "private",
  "fickle",
  "missing",
  "failing",
  "guest",
  "members",
  "by-cookie",
];

/** Separate random streams. */
const MEMORY = 1_000_003;
const ROLLOUT = 2_000_003;
const OTHER_CACHE = 3_000_003;
const FULL_DISK = 4_000_003;
const VISITS = 5_000_003;
const LONG_LEASE = 7_000_003;

/** A run that mixes everything. */
export function mixed(seed: number): Plan {
  const chance = new Chance(seed);
  const regions = REGIONS.slice(0, chance.between(2, 4)).map((one) => ({
    ...one,
    clocks: { hub: clockOf(chance), shards: clockOf(chance), edge: clockOf(chance) },
  }));
  const names = regions.map(({ region }) => region);
  const isRough = chance.is(0.6);
  const objects = Array.from({ length: chance.between(2, 4) }, () => chance.pick(KINDS));
  // Memory is small, so hubs drop events early and often, and purge sets match more than was requested.
  const memory = new Chance(seed + MEMORY);
  return {
    seed,
    regions,
    shields: chance.is(0.7) ? [chance.pick(names.slice(0, 2))] : [...names].reverse(),
    whenCutOff: chance.pick(["serve", "serve", "revalidate", "refuse"]),
    edgeCache: chance.is(0.4),
    edgeLease: new Chance(seed + LONG_LEASE).pick([1, 1, 1, 1, 2, 5]),
    capacity: chance.is(0.2) ? 6_000 : 1_000_000,
    purgeRecords: memory.is(0.3) ? memory.between(2, 4) : 1_000,
    logEvents: memory.is(0.4) ? memory.between(4, 12) : HUB_LIMITS.logEvents,
    objects,
    otherCache: new Chance(seed + OTHER_CACHE).is(0.15),
    lag: chance.is(0.1) ? chance.between(50, 2_000) : 0,
    links: {
      loss: isRough ? chance.number() * 0.1 : 0,
      repetition: isRough ? chance.number() * 0.1 : 0,
      delay: chance.pick([5, 30, 150]),
      hub: chance.pick([1, 1, 1, 100]),
      hubSlow: isRough && chance.is(0.3) ? 0.5 : 0,
      edge: chance.pick([1, 1, 1, 800]),
      slow: isRough ? 0.1 : 0,
      stragglers: isRough && chance.is(0.2) ? 0.1 : 0,
    },
    broken: isRough ? 0.03 : 0,
    thinks: chance.pick([60, 60, 60, 4_000]),
    lasts: SAFETY_MILLIS,
    answersAll: false,
    steps: inOrder([
      ...withVisitors(seed, stepsOf(chance, names, regions, objects.length, isRough)),
      ...rollouts(seed, names),
      ...fullDisks(seed, names),
    ]),
  };
}

const inOrder = (steps: readonly Step[]): Step[] => [...steps].sort((one, other) => one.at - other.at);

/** Most visitors are anonymous, because only shared responses can race with purges. */
function withVisitors(seed: number, steps: readonly Step[]): Step[] {
  const chance = new Chance(seed + VISITS);
  const kinds = chance.pick([ANONYMOUS, VISITORS, VISITORS, ["guest", "program"] as const]);
  return steps.map((step) => (step.kind === "request" ? { ...step, visitor: chance.pick(kinds) } : step));
}

/** Deploys that change the ring: for a while, regions disagree about the owner of a key. */
function rollouts(seed: number, names: readonly RegionId[]): Step[] {
  const chance = new Chance(seed + ROLLOUT);
  if (chance.is(0.6)) return [];
  const begins = chance.between(1_000, SAFETY_MILLIS - 6_000);
  const rollout = (from: number, ring: "smaller" | "whole"): Step[] =>
    names.map((region) => ({ at: from + chance.between(0, 3_000), kind: "deploy", region, ring }));
  return [...rollout(begins, "smaller"), ...(chance.is(0.6) ? rollout(begins + 3_000, "whole") : [])];
}

/** Some hubs' disks are full for a while: one, or several at once. */
function fullDisks(seed: number, names: readonly RegionId[]): Step[] {
  const chance = new Chance(seed + FULL_DISK);
  if (chance.is(0.8)) return [];
  const begins = chance.between(1_000, SAFETY_MILLIS - 6_000);
  const full = names.filter(() => chance.is(0.5));
  return full.map((region) => ({ at: begins, kind: "fill-disk", region, for: chance.pick([1_500, 6_000]) }));
}

const clockOf = (chance: Chance): Clock => ({
  skew: chance.is(0.5) ? chance.between(-2_000, 2_000) : 0,
  drift: chance.pick([-1, 0, 1, 2 * chance.number() - 1]) * MAX_DRIFT,
});

function stepsOf(
  chance: Chance,
  names: readonly RegionId[],
  regions: Plan["regions"],
  objects: number,
  isRough: boolean,
): Step[] {
  const steps: Step[] = [];
  const episodes = chance.between(3, 6);
  let mayLoseDisk = isRough && chance.is(0.5);
  for (let episode = 0; episode < episodes; episode++) {
    const base = 1_500 + chance.between(0, SAFETY_MILLIS - 4_000);
    const object = chance.between(0, objects - 1);
    const near = (spread: number): number => Math.max(0, base + chance.between(-spread, spread));
    for (let count = chance.between(1, 8); count > 0; count--) {
      steps.push({
        at: near(800),
        kind: "request",
        region: chance.pick(names),
        object: chance.is(0.8) ? object : chance.between(0, objects - 1),
        language: chance.pick(["en", "de", undefined]),
        demands: chance.is(0.15),
        leavesAfter: chance.is(0.1) ? chance.between(0, 400) : undefined,
      });
    }
    if (chance.is(0.4)) steps.push(...leaseRace(chance, names, near(300), object, objects));
    if (chance.is(0.3)) steps.push(...closeRace(chance, names, base, object));
    if (chance.is(0.3)) steps.push({ at: near(800), kind: "publish", object });
    for (let count = chance.between(0, 2); count > 0; count--) {
      const purge = purgeOf(chance, object, objects);
      const at = near(300);
      steps.push({ at, kind: "purge", region: chance.pick(names), ...purge });
      if (purge.waits === "complete") steps.push(...aroundComplete(chance, names, at, object));
    }
    if (!isRough) continue;
    for (let count = chance.between(0, 2); count > 0; count--) {
      const fault = faultOf(chance, names, regions, mayLoseDisk);
      // An accepted purge is in two hubs' logs, so losing both disks at once is not covered by the guarantee.
      if (fault.kind === "lose-disk") mayLoseDisk = false;
      steps.push({ at: near(600), ...fault });
    }
  }
  return steps;
}

/**
 * A purge that one region's shards do not get, since the link to their hub is cut a moment before or after it arrives.
 * They continue under their last lease, with constant requests, until it expires; about then the purge becomes
 * complete.
 */
function leaseRace(chance: Chance, names: readonly RegionId[], at: number, object: number, objects: number): Step[] {
  const deaf = chance.pick(names);
  const from = chance.pick(names);
  const { object: _published, ...purge } = purgeOf(chance, object, objects);
  const requestAfter = (after: number): Step => ({
    at: Math.max(0, at + after),
    kind: "request",
    region: deaf,
    object,
    language: "en",
    demands: false,
    leavesAfter: undefined,
  });
  const before = Array.from({ length: 3 }, () => requestAfter(chance.between(-1_200, 0)));
  const after = Array.from({ length: 6 }, () => requestAfter(chance.between(1_500, 3_000)));
  return [
    ...before,
    { at, kind: "purge", region: from, object, ...purge, severity: "hard", waits: "complete" },
    { at: Math.max(0, at + chance.between(-300, 100)), kind: "deafen", region: deaf, for: 6_000 },
    ...after,
  ];
}

/**
 * The closest race of a lease and a purge: one shard has just got its lease when its hub logs the purge but cannot
 * notify it, because the link is cut or because a restarted hub forgot its leases. Requests arrive when that lease is
 * about to expire, or at once.
 */
function closeRace(chance: Chance, names: readonly RegionId[], at: number, object: number): Step[] {
  const region = chance.pick(names);
  const requestAfter = (after: number): Step => ({
    at: Math.max(0, at + after),
    kind: "request",
    region,
    object,
    language: "en",
    demands: false,
    leavesAfter: undefined,
  });
  const scopes: readonly Scope[] = [{ kind: "everything" }];
  const purge = { region, object, scopes, severity: "hard", key: undefined, waits: "complete" } as const;
  const isRestart = chance.is(0.3);
  const fault: Step = isRestart
    ? { at: Math.max(0, at - 600), kind: "crash-hub", region, for: 200 }
    : { at: Math.max(0, at - 4), kind: "deafen", region, for: 4_000 };
  const [from, to] = isRestart ? [50, 290] : [chance.pick([1_000, 1_950]), 2_060];
  // The object has to be there already, and the lease to be new.
  const before = isRestart ? [-2_900, -700] : [-3_100, -9 - chance.between(0, 8)];
  return [
    ...before.map(requestAfter),
    fault,
    { at, kind: "purge", ...purge },
    ...Array.from({ length: 6 }, () => requestAfter(chance.between(from, to))),
  ];
}

/** Requests at the time when leases from before a purge expire and the purge becomes complete. */
function aroundComplete(chance: Chance, names: readonly RegionId[], purgedAt: number, object: number): Step[] {
  return Array.from({ length: chance.between(0, 3) }, () => ({
    at: purgedAt + chance.between(1_500, 2_600),
    kind: "request" as const,
    region: chance.pick(names),
    object,
    language: chance.pick(["en", "de", undefined] as const),
    demands: false,
    leavesAfter: undefined,
  }));
}

function purgeOf(chance: Chance, object: number, objects: number) {
  const path = `/${object % 2 === 0 ? "a" : "b"}/${object}`;
  const scopes: readonly Scope[] = [
    { kind: "url", url: `http://${SITE}${path}` },
    { kind: "url", url: `//${SITE}${path}` },
    { kind: "prefix", prefix: `//${SITE}${path.slice(0, 3)}` },
    { kind: "tag", tag: `object-${object}` },
    { kind: "tag", tag: "all" },
    { kind: "host", host: SITE },
    { kind: "everything" },
    // A tag that no object has, so the purge must not affect any request.
    { kind: "tag", tag: `unrelated-${chance.between(0, 5)}` },
  ];
  const chosen = chance.is(0.5) ? [chance.pick(scopes)] : [chance.pick(scopes.slice(0, 2)), chance.pick(scopes)];
  return {
    object: chance.is(0.85) ? object : chance.is(0.5) ? chance.between(0, objects - 1) : undefined,
    scopes: chosen,
    severity: chance.is(0.75) ? ("hard" as const) : ("soft" as const),
    key: chance.is(0.2) ? `key-${chance.between(0, 2)}` : undefined,
    waits: chance.is(0.6) ? ("complete" as const) : ("accepted" as const),
  };
}

type Fault = Step extends infer One ? (One extends Step ? Omit<One, "at"> : never) : never;

function faultOf(
  chance: Chance,
  names: readonly RegionId[],
  regions: Plan["regions"],
  mayLoseDisk: boolean,
): Extract<Fault, { kind: "lose-disk" | "cut" | "isolate" | "deafen" | "origin-fails" }> | Fault {
  const region = chance.pick(names);
  const lasts = chance.pick([200, 1_500, 6_000, 14_000]);
  switch (chance.between(0, 11)) {
    case 0:
    case 1:
      return { kind: "cut", from: region, to: chance.pick(names), for: lasts };
    case 2:
      return { kind: "isolate", region, for: lasts };
    case 3:
      return { kind: "deafen", region, for: lasts };
    case 4:
    case 5: {
      const shards = regions.find((one) => one.region === region)?.shards ?? 1;
      return { kind: "evict-shard", region, shard: chance.between(0, shards - 1) };
    }
    case 6:
      return { kind: "lose-isolate", region };
    case 7:
      return { kind: chance.pick(["origin-fails", "origin-errs"] as const), for: lasts };
    case 8:
      return { kind: "crash-hub", region, for: lasts };
    case 9:
      return { kind: "stop-at-write", region, for: lasts, written: chance.is(0.5) };
    case 10:
      return { kind: "drain", region, for: lasts };
    default:
      return mayLoseDisk ? { kind: "lose-disk", region, for: lasts } : { kind: "crash-hub", region, for: lasts };
  }
}
