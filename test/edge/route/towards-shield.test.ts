// Among almost equally near regions, a client gets the one on the way to the shield, and keeps it.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { roundTrip } from "../../../config/runtime/geo/distance.ts";
import { type Coordinates, REGION_IDS, REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { type Config, configSchema } from "../../../config/schema/schema.ts";
import { KnownRegions } from "../../../edge/regions/known-regions.ts";
import { RoundTrips } from "../../../edge/route/round-trips.ts";
import { ALMOST_AS_NEAR_MILLIS, towardsShield } from "../../../edge/route/towards-shield.ts";

const MUMBAI = dataCentre("BOM") ?? expect.unreachable();
const FIVE: readonly RegionId[] = ["wnam", "enam", "weur", "apac", "oc"];
const placeOf = (region: RegionId): Coordinates => REGIONS[region].place;

/** An edge, and a client in Mumbai whose trips follow from the distances. */
function inMumbai(shield: RegionId, settings: object = {}) {
  const config: Config = configSchema.parse({
    origins: { site: { url: "https://origin.test", shield } },
    regions: Object.fromEntries(FIVE.map((region) => [region, {}])),
    routes: [{ name: "all", origin: "site", ...settings }],
  });
  const place = { coordinates: MUMBAI.place, country: "IN", source: "meridian-from" } as const;
  const client = { config, place, route: config.routes[0] ?? expect.unreachable() };
  return { regions: new KnownRegions(() => epochMillis(0)), client };
}

test("a miss in Mumbai with the origin in enam takes at most 1.1 times the direct way", () => {
  const { regions, client } = inMumbai("enam");
  const home = regions.homeOf(client) ?? expect.unreachable();
  const miss = roundTrip(MUMBAI.place, placeOf(home)) + roundTrip(placeOf(home), placeOf("enam"));
  expect(miss / roundTrip(MUMBAI.place, placeOf("enam"))).toBeLessThanOrEqual(1.1);
  expect(regions.choicesFor(client)[0]?.region).toBe(home);
});

test.each([
  ["a shield in the other direction", "oc", {}],
  ["a preference", "enam", { prefer: { IN: ["apac"] } }],
  ["residency", "enam", { residency: ["apac", "enam"] }],
] as const)("%s keeps a client in Mumbai in apac", (_, shield, settings) => {
  const { regions, client } = inMumbai(shield, settings);
  expect(regions.homeOf(client)).toBe("apac");
});

test("no region precedes one that is more than 10 ms nearer, and none is missing", async () => {
  const times = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 11, maxLength: 11 });
  await fc.assert(
    fc.property(times, fc.constantFrom(...REGION_IDS), (away, shield) => {
      const trips = REGION_IDS.map(
        (region, at) => ({ region, roundTrip: millis(away[at] ?? 0), source: "published" }) as const,
      );
      const ordered = towardsShield(trips, shield, placeOf);
      expect(ordered.map(({ region }) => region).sort()).toEqual([...REGION_IDS].sort());
      for (const [rank, trip] of ordered.entries())
        for (const later of ordered.slice(rank)) expect(trip.roundTrip - later.roundTrip).toBeLessThanOrEqual(10);
    }),
  );
});

test("a data centre keeps the region on the way while its round trip varies around the margin", () => {
  const [trips, both] = [new RoundTrips(), ["weur", "eeur"] as const];
  // Published times put the two regions 7 ms apart.
  expect(trips.from(MUMBAI, both, "weur")[0]?.region).toBe("weur");
  const other = trips.from(MUMBAI, both, "weur")[1]?.roundTrip ?? expect.unreachable();
  for (let second = 0; second < 1_000; second += 1) {
    const margins = Math.floor(second / 200) % 2 === 0 ? 2 : 0;
    const sample = { roundTrip: millis(other + margins * ALMOST_AS_NEAR_MILLIS), at: epochMillis(1_000 * second) };
    trips.learn(MUMBAI, both, { region: "eeur", ...sample }, "eeur");
    expect(trips.from(MUMBAI, both, "eeur")[0]?.region).toBe("eeur");
  }
});
