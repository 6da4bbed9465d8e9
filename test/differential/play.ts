// Plays the scripts of many sites through one cache, side by side, and records what happened. It checks nothing.

import type { Request, Response } from "./messages.ts";
import { type Arrival, Origin } from "./origin.ts";
import { apiScriptOf } from "./sites/apis.ts";
import { appScriptOf } from "./sites/apps.ts";
import { downloadScriptOf } from "./sites/downloads.ts";
import { robotScriptOf } from "./sites/robots.ts";
import { type Step, scriptOf, type Visit } from "./sites/script.ts";
import type { Site } from "./sites/site.ts";

/** A cache under test. */
export interface Cache {
  /** Never rejects: a broken exchange is a response with the status 0. */
  send(site: Site, request: Request): Promise<Response>;
  /** Returns when the purge is complete. */
  purge(site: Site, scope: "host" | "urls"): Promise<void>;
  /** Returns when the short lifetimes of a site's earlier responses have ended. */
  expire(site: Site): Promise<void>;
  /** Returns when the cache has no more requests of its own under way. */
  settle?(): Promise<void>;
}

export interface Exchange extends Visit {
  /** Exchanges with the same step began at once. */
  readonly step: number;
  readonly edition: number;
  /** How many purges, expiries and publications came before it. */
  readonly period: number;
  readonly response: Response;
  /** What reached the site's origin while the visitor waited, from anybody. */
  readonly arrivals: readonly Arrival[];
}

/** What happened at one site. */
export interface Run {
  readonly site: Site;
  readonly exchanges: readonly Exchange[];
  /** All that reached its origin. */
  readonly arrivals: readonly Arrival[];
}

/** Enough to fill the waits for slow origins and purges, and too few to overload two cores. */
const SITES_AT_ONCE = 12;
/** The files of so many robots fit a region's memory together, so none is evicted while it is read. */
const ROBOTS_AT_ONCE = 4;

export const seedsFrom = (first: number, length: number): number[] =>
  Array.from({ length }, (_, index) => first + index);

/** New origins for these sites, by seed. */
export const originsOf = (sites: readonly Site[]): ReadonlyMap<number, Origin> =>
  new Map(sites.map((site) => [site.seed, new Origin(site)]));

/** The runs of all sites, by rising seed. `cache` must be in front of these origins. */
export async function play(origins: ReadonlyMap<number, Origin>, cache: Cache): Promise<Run[]> {
  const waiting = origins.values();
  const runs: Run[] = [];
  const work = async (): Promise<void> => {
    for (const origin of waiting) runs.push(await playSite(origin, cache));
  };
  const hasRobots = [...origins.values()].some(({ site }) => site.robot !== undefined);
  await Promise.all(Array.from({ length: hasRobots ? ROBOTS_AT_ONCE : SITES_AT_ONCE }, work));
  await cache.settle?.();
  return runs.sort((a, b) => a.site.seed - b.site.seed);
}

function stepsAt(site: Site): Step[] {
  if (site.isDownload) return downloadScriptOf(site);
  if (site.api !== undefined) return apiScriptOf(site, site.api);
  if (site.app !== undefined) return appScriptOf(site, site.app);
  return site.robot === undefined ? scriptOf(site) : robotScriptOf(site, site.robot);
}

function withTag(visit: Visit, earlier: readonly Exchange[]): Visit {
  const { request, sendsTagIn } = visit;
  if (sendsTagIn === undefined) return visit;
  const tag = earlier.findLast((one) => one.request.address === request.address)?.response.headers.etag ?? "";
  return { ...visit, request: { ...request, headers: { ...request.headers, [sendsTagIn]: tag } } };
}

async function playSite(origin: Origin, cache: Cache): Promise<Run> {
  const { site, arrivals } = origin;
  const exchanges: Exchange[] = [];
  const exchange = async (planned: Visit, step: number): Promise<Exchange> => {
    const visit = withTag(planned, exchanges);
    const before = arrivals.length;
    const response = await cache.send(site, visit.request);
    return {
      ...visit,
      step,
      edition: origin.edition,
      period: origin.period,
      response,
      arrivals: arrivals.slice(before),
    };
  };
  for (const [index, step] of stepsAt(site).entries()) {
    if (step.kind === "visits") {
      exchanges.push(...(await Promise.all(step.visits.map((visit) => exchange(visit, index)))));
      // A range ends before its fill does. Otherwise chance would decide whether the next one finds the file stored.
      if (site.robot === "ranges") await cache.settle?.();
      continue;
    }
    // Otherwise chance would decide to which period a request in the background belongs.
    await cache.settle?.();
    origin.period += 1;
    if (site.isEdited || step.kind === "publish") origin.edition += 1;
    if (step.kind === "purge") await cache.purge(site, step.scope);
    if (step.kind === "expire") await cache.expire(site);
  }
  return { site, exchanges, arrivals };
}
