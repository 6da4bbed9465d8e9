// How long the same visitors wait without a CDN, behind a model of an ordinary CDN, and behind the deployed script.
// The ordinary CDN has a cache in each data centre, and an upper one beside the origin. Both store the first response and
// join equal requests. POSTs go straight to the origin, and invalidate nothing.
// Inside both CDNs, connections are open, nothing is evicted, and computing takes no time.

import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { READ_MILLIS } from "../../cost/data-centre.ts";
import { waited } from "../../cost/platform.node.ts";
import { VirtualTime } from "../../sim/scheduler.ts";
import type { Logged } from "./access-log.node.ts";
import { browse, type Waits } from "./browsers.node.ts";
import { Deployment, type Verdict } from "./deployment.node.ts";
import { millisFor, type Origin, reaching } from "./distant-origin.node.ts";
import { isRead, resourceOf } from "./logged-site.ts";
import { tripBetween } from "./places.ts";
import type { Traffic } from "./traffic.ts";

/** The pauses after which isolates end, unless `MeridianOptions` names another for the objects. */
export const IDLE_SECONDS = { object: 120, edge: 300 } as const;

/** The waits of one replay, and the origin's load during it. */
export interface Replayed extends Waits {
  /** Includes those of the steps that only warm the caches. */
  readonly originRequests: number;
}

/** Every visitor connects to the origin. */
export async function waitsWithoutCdn({ steps }: Traffic, origin: Origin): Promise<Replayed> {
  const time = new VirtualTime();
  const waits = await browse(steps, time, {
    tripFrom: (colo) => tripBetween(colo, origin.at),
    serve: (request) => waited(time, millisFor(origin, request)),
  });
  return { ...waits, originRequests: waits.ofRequest.size };
}

/** The model in this file's header. For `staleSeconds`, both its caches serve an expired page while they refresh it. */
export async function waitsBehindOrdinaryCdn(
  { site, steps }: Traffic,
  origin: Origin,
  staleSeconds = 0,
): Promise<Replayed> {
  const time = new VirtualTime();
  const reach = reaching(origin, time);
  let originRequests = 0;
  const reachOrigin = (from: string, request: Logged): Promise<void> => {
    originRequests += 1;
    return reach(from, request);
  };
  /** Each fetch resolves with the instant at which its response expires. */
  type Fetch = () => Promise<number>;
  const entries = new Map<string, { expiresAt: number; isFetching: boolean; fetched: Promise<number> }>();
  const through = async (cache: string, request: Logged, fetch: Fetch): Promise<number> => {
    await waited(time, READ_MILLIS);
    if (site.lifetimeOf(request) === undefined) return fetch();
    const key = `${cache} ${resourceOf(request)}`;
    const entry = entries.get(key) ?? {
      expiresAt: Number.NEGATIVE_INFINITY,
      isFetching: false,
      fetched: Promise.resolve(0),
    };
    entries.set(key, entry);
    if (time.now >= entry.expiresAt && !entry.isFetching) {
      entry.isFetching = true;
      entry.fetched = fetch().then((expiresAt) => Object.assign(entry, { expiresAt, isFetching: false }).expiresAt);
    }
    const window = site.hasRuledLifetime(request) ? 1_000 * staleSeconds : 0;
    return time.now < entry.expiresAt + window ? entry.expiresAt : entry.fetched;
  };
  const fromOrigin = async (request: Logged): Promise<number> => {
    await reachOrigin(origin.at, request);
    return time.now + 1_000 * (site.lifetimeOf(request) ?? 0);
  };
  const fromUpperCache = async (request: Logged, colo: string): Promise<number> => {
    const oneWay = tripBetween(colo, origin.at) / 2;
    await waited(time, oneWay);
    const expiresAt = await through("upper", request, () => fromOrigin(request));
    await waited(time, oneWay);
    return expiresAt;
  };
  const waits = await browse(steps, time, {
    tripFrom: () => 0,
    serve: (request, colo) =>
      isRead(request) ? through(colo, request, () => fromUpperCache(request, colo)) : reachOrigin(colo, request),
  });
  return { ...waits, originRequests };
}

/** What only Meridian's replay needs. */
export interface MeridianOptions {
  /** The origin's `place` in the configuration, which may be wrong or missing. */
  readonly place: RegionId | undefined;
  /** The time that a new isolate takes. */
  readonly startMillis: number;
  /** Shards and hubs lose their isolates after such a pause. */
  readonly idleSeconds: number;
  /** The route's setting of this name, which `init` does not write. */
  readonly sameForAll?: boolean | undefined;
}

/** The deployed script, with what `init` writes. */
export async function waitsBehindMeridian(
  { site, steps }: Traffic,
  origin: Origin,
  { place, startMillis, idleSeconds, sameForAll }: MeridianOptions,
): Promise<Replayed & Verdict> {
  const time = new VirtualTime();
  const idleMillis = 1_000 * idleSeconds;
  const deployment = await Deployment.start(site, {
    time,
    lifetimes: { shardMillis: idleMillis, hubMillis: idleMillis, edgeMillis: 1_000 * IDLE_SECONDS.edge, startMillis },
    place,
    sameForAll,
    region: {},
    storedForMillis: Number.POSITIVE_INFINITY,
    reachOrigin: reaching(origin, time),
  });
  const waits = await browse(steps, time, {
    tripFrom: () => 0,
    serve: (request, colo) => deployment.ask(request, colo),
  });
  return { ...waits, originRequests: deployment.load.requests, refused: deployment.refused, wrong: deployment.wrong };
}
