// Chooses the region that tries a version first, if the request names none. A bad version should reach few visitors, but
// a region with too few successful requests fails a good one. So the canary is the quietest region that has steadily
// had enough of them. A crawler's single visit, refused bots and a rule's redirects do not qualify a region.

import { LIMITS } from "../../../config/limits.ts";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { MeterSample } from "../../../config/runtime/metrics/counters.ts";
import { type Seconds, toMillis } from "../../../config/runtime/units.ts";
import { successesIn, sumSamples } from "../../hub/rollout/canary.ts";
import { ROLLOUT_LIMITS } from "../../hub/rollout/limits.ts";

/** A region must have had enough successful requests in each of this many periods. */
const PERIODS = 3;

export interface RegionSamples {
  readonly region: RegionId;
  /** Oldest first, and without gaps. */
  readonly samples: readonly MeterSample[];
}

/** The quietest region that can judge a canary of `duration`, or the busiest if none can. */
export function chooseCanary(regions: readonly RegionSamples[], duration: Seconds): RegionId | undefined {
  // A canary that lacks requests is extended, but its first counts prove nothing. So a period is one duration shorter.
  const period = toMillis(duration) * (ROLLOUT_LIMITS.canaryExtensions - 1);
  const length = Math.min(Math.ceil(period / LIMITS.meterSampleMillis), Math.floor(LIMITS.meterSamples / PERIODS));
  const quietestFirst = regions
    .map(({ region, samples }) => ({
      region,
      steady: fewestSuccesses(samples, length),
      all: successesOf(samples),
    }))
    .sort((a, b) => a.steady - b.steady || a.all - b.all);
  const able = quietestFirst.find(({ steady }) => steady >= ROLLOUT_LIMITS.canaryRequests);
  return (able ?? quietestFirst.toSorted((a, b) => a.all - b.all).at(-1))?.region;
}

/** The successful requests in the quietest of the latest periods, each of `length` samples. */
function fewestSuccesses(samples: readonly MeterSample[], length: number): number {
  const newestFirst = samples.toReversed();
  const periods = Array.from({ length: PERIODS }, (_, index) =>
    newestFirst.slice(index * length, (index + 1) * length),
  );
  return Math.min(...periods.map(successesOf));
}

const successesOf = (samples: readonly MeterSample[]): number => successesIn(sumSamples(samples));
