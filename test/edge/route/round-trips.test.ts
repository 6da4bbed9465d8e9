// Regions are ranked by estimated and then by measured round trips. The order changes only for a clear difference.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import type { Trip } from "../../../config/runtime/geo/expected-trip.ts";
import { REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { inOrder, RoundTrips, TRIP_MEASURED_MILLIS, TRIP_RETENTION_MILLIS } from "../../../edge/route/round-trips.ts";

const LONDON = dataCentre("LHR") ?? expect.unreachable();
const REGIONS: readonly RegionId[] = ["enam", "weur", "eeur"];

/** An isolate in London, which receives responses one second apart. */
class Isolate {
  readonly trips = new RoundTrips();
  now = 0;

  responds(region: RegionId, ...roundTrips: readonly number[]): void {
    for (const roundTrip of roundTrips) {
      this.now += 1000;
      this.trips.learn(LONDON, REGIONS, { region, roundTrip: millis(roundTrip), at: epochMillis(this.now) });
    }
  }
  order(): RegionId[] {
    return this.trips.from(LONDON, REGIONS).map(({ region }) => region);
  }
  tripTo(region: RegionId): Trip {
    return this.trips.from(LONDON, REGIONS).find((trip) => trip.region === region) ?? expect.unreachable();
  }
}
/** The responses after which a slower round trip counts. */
const MINUTE = 1 + TRIP_MEASURED_MILLIS / 1000;
const times = (count: number, roundTrip: number): number[] => Array.from({ length: count }, () => roundTrip);

describe("the order of regions", () => {
  test("is that of the expected round trips before anything was measured", () => {
    const isolate = new Isolate();
    expect(isolate.order()).toEqual(["weur", "eeur", "enam"]);
    expect(isolate.tripTo("weur").source).toBe("published");
  });

  test("outlives a few slow responses, such as those of objects that were woken", () => {
    const isolate = new Isolate();
    isolate.responds("weur", 900, 2000);
    expect(isolate.order()[0]).toBe("weur");
  });

  test("changes when a region stays slow, and does not change back for a response that is a little faster", () => {
    const isolate = new Isolate();
    isolate.responds("weur", ...times(MINUTE, 120));
    expect(isolate.order()[0]).toBe("eeur");
    // Now clients are sent there, and the region turns out to be farther away than estimated.
    isolate.responds("eeur", ...times(2 * MINUTE, 100));
    isolate.responds("weur", ...times(2 * MINUTE, 90));
    expect(isolate.order()[0]).toBe("eeur");
    isolate.responds("weur", 30);
    expect(isolate.order()[0]).toBe("weur");
  });

  test("outlives an overload, in which nearly all responses wait in a queue", () => {
    const isolate = new Isolate();
    for (let minute = 0; minute < 5; minute += 1) isolate.responds("weur", ...times(MINUTE - 1, 290), 15);
    expect(isolate.order()[0]).toBe("weur");
  });

  test("forgets that a region was slow if it gets no more requests", () => {
    const isolate = new Isolate();
    isolate.responds("weur", ...times(MINUTE, 120));
    isolate.responds("eeur", 40);
    expect(isolate.order()[0]).toBe("eeur");
    isolate.now += TRIP_RETENTION_MILLIS;
    isolate.responds("eeur", 40);
    expect(isolate.order()[0]).toBe("weur");
    expect(isolate.tripTo("weur").source).toBe("published");
  });

  test("holds for one data centre and not for another", () => {
    const isolate = new Isolate();
    isolate.responds("weur", ...times(MINUTE, 120));
    const amsterdam = dataCentre("AMS") ?? expect.unreachable();
    expect(isolate.trips.from(amsterdam, REGIONS)[0]?.region).toBe("weur");
  });

  test("never changes for responses that differ by less than the margin", async () => {
    const noise = fc.array(
      fc.tuple(fc.constantFrom("weur" as const, "eeur" as const), fc.integer({ min: 30, max: 49 })),
      {
        maxLength: 200,
      },
    );
    await fc.assert(
      fc.property(noise, (samples) => {
        const isolate = new Isolate();
        isolate.responds("weur", ...times(40, 40));
        const before = isolate.order();
        for (const [region, roundTrip] of samples) isolate.responds(region, roundTrip);
        expect(isolate.order()).toEqual(before);
      }),
    );
  });
});

test("the measured round trip comes to what all responses take", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 400 }), (roundTrip) => {
      const isolate = new Isolate();
      isolate.responds("weur", ...times(MINUTE, roundTrip));
      expect(isolate.tripTo("weur")).toMatchObject({ source: "measured", roundTrip });
    }),
  );
});

describe("whatever the round trips", () => {
  const trips = fc
    .uniqueArray(fc.constantFrom(...REGION_IDS))
    .chain((regions) =>
      fc.tuple(
        ...regions.map((region) => fc.integer({ min: 0, max: 400 }).map((roundTrip) => ({ region, roundTrip }))),
      ),
    )
    .map((list) => list.map((trip): Trip => ({ ...trip, roundTrip: millis(trip.roundTrip), source: "measured" })));
  const isClear = (fast: Millis, slow: Millis): boolean => slow - fast > 20 && fast < slow * 0.67;

  test("every region is in the order once, and none follows one that is clearly slower", async () => {
    await fc.assert(
      fc.property(trips, (given) => {
        const ordered = inOrder(given);
        expect([...ordered].sort((a, b) => (a.region < b.region ? -1 : 1))).toEqual(
          [...given].sort((a, b) => (a.region < b.region ? -1 : 1)),
        );
        ordered.forEach((trip, index) => {
          for (const before of ordered.slice(0, index)) expect(isClear(trip.roundTrip, before.roundTrip)).toBe(false);
        });
      }),
    );
  });

  test("an order that was settled stays as it is", async () => {
    await fc.assert(
      fc.property(trips, (given) => {
        const ordered = inOrder(given);
        expect(inOrder(ordered)).toEqual(ordered);
      }),
    );
  });
});
