// A model of a site's traffic. Its 20,000 objects are requested by Zipf's law with a slope of 0.93, and its 300 data
// centres with a slope of 1. A visit stays on one of its data centre's eight isolates, and has three pages, 20 s apart.
// A page is a document and, from 0.2 to 1.2 s later, 19 more objects. A data centre keeps an object for an hour.

import type { Chance } from "../sim/chance.ts";

export const SITE = { objects: 20_000, centres: 300, isolates: 8, storedMillis: 3_600_000 } as const;
const VISIT = { pages: 3, pageMillis: 20_000, requestsPerPage: 20 } as const;

export interface VisitRequest {
  /** Milliseconds since the traffic began. */
  readonly at: number;
  readonly visit: number;
  /** Ranks by traffic, from 0. */
  readonly centre: number;
  readonly object: number;
  /** Its number in the data centre. */
  readonly isolate: number;
  readonly isDocument: boolean;
}

/** Draws ranks below `count`, each with a weight of (rank + 1) ^ -slope. */
export function zipf(count: number, slope: number): (chance: Chance) => number {
  let total = 0;
  const upTo = Float64Array.from({ length: count }, (_, rank) => (total += (rank + 1) ** -slope));
  return (chance) => {
    const drawn = chance.number() * total;
    let rank = 0;
    for (let step = 2 ** Math.floor(Math.log2(count)); step >= 1; step /= 2) {
      if ((upTo[rank + step - 1] ?? total) <= drawn) rank += step;
    }
    return rank;
  };
}

const drawCentre = zipf(SITE.centres, 1);
const drawObject = zipf(SITE.objects, 0.93);

/** The requests of `duration` milliseconds at `rate` a second, visit by visit. Some visits have begun before. */
function* byVisit(rate: number, duration: number, chance: Chance): Generator<VisitRequest> {
  const apart = (1000 * VISIT.pages * VISIT.requestsPerPage) / rate;
  let begin = -VISIT.pages * VISIT.pageMillis;
  for (let visit = 0; begin < duration; visit++, begin -= apart * Math.log(1 - chance.number())) {
    const [centre, isolate] = [drawCentre(chance), chance.between(0, SITE.isolates - 1)];
    for (let page = 0; page < VISIT.pages; page++) {
      for (let index = 0; index < VISIT.requestsPerPage; index++) {
        const isDocument = index === 0;
        const at = Math.round(begin) + page * VISIT.pageMillis + (isDocument ? 0 : chance.between(200, 1_200));
        if (at >= 0 && at < duration) yield { at, visit, centre, isolate, object: drawObject(chance), isDocument };
      }
    }
  }
}

/** The requests of `duration` milliseconds at `rate` a second, in the order of their times. */
export const requestsOfVisits = (rate: number, duration: number, chance: Chance): VisitRequest[] =>
  [...byVisit(rate, duration, chance)].sort((one, other) => one.at - other.at);

/** The share of requests whose data centre has their object, at `rate` requests a second, in the second hour. */
export function storedShare(rate: number, chance: Chance): number {
  const storedAt = new Map<number, number>();
  let [requests, stored] = [0, 0];
  for (const { at, centre, object } of byVisit(rate, 2 * SITE.storedMillis, chance)) {
    const key = centre * SITE.objects + object;
    const isStored = (storedAt.get(key) ?? Number.NEGATIVE_INFINITY) > at - SITE.storedMillis;
    if (!isStored) storedAt.set(key, at);
    if (at < SITE.storedMillis) continue;
    requests += 1;
    if (isStored) stored += 1;
  }
  return stored / requests;
}
