// The table of data centres is readable, and its estimates agree with the places where objects really run.

import { describe, expect, test } from "vitest";
import { type DataCentre, dataCentre, nearestDataCentre } from "../../../../config/runtime/geo/data-centres.ts";
import { expectedTrip } from "../../../../config/runtime/geo/expected-trip.ts";
import { REGION_IDS, REGIONS, type RegionId } from "../../../../config/runtime/geo/regions.ts";

const at = (code: string): DataCentre => dataCentre(code) ?? expect.unreachable(`no data centre ${code}`);
const away = (code: string, region: RegionId): number => Math.round(expectedTrip(at(code), region).roundTrip);
const order = (code: string, ...regions: RegionId[]): RegionId[] =>
  regions.sort((a, b) => expectedTrip(at(code), a).roundTrip - expectedTrip(at(code), b).roundTrip);

/** The first and the last data centre, and one from each part of the table. */
const SOME = ["AAE", "AMS", "DXB", "GRU", "JNB", "NRT", "SYD", "ZRH"];

test("a data centre has a place, and a time to each region where objects run", () => {
  for (const code of SOME) {
    const { place, newObject } = at(code);
    expect(Math.abs(place.latitude)).toBeLessThanOrEqual(90);
    expect(Object.keys(newObject)).toEqual(["wnam", "enam", "weur", "eeur", "apac", "oc"]);
    for (const time of Object.values(newObject)) expect(time, code).toBeGreaterThan(0);
  }
  expect(dataCentre("ZZZ")).toBeUndefined();
});

test.each([
  ["Dubai", { latitude: 25.2, longitude: 55.3 }, "DXB"],
  ["Tokyo", { latitude: 35.7, longitude: 139.7 }, "NRT"],
  ["Johannesburg", { latitude: -26.2, longitude: 28 }, "JNB"],
])("clients in %s arrive at the data centre nearest to them", (_, place, code) => {
  expect(nearestDataCentre(place).code).toBe(code);
});

describe("the expected round trip", () => {
  test.each([
    ["Dubai", "DXB", "apac"],
    ["São Paulo", "GRU", "enam"],
    ["Johannesburg", "JNB", "weur"],
    ["Amsterdam", "AMS", "weur"],
    ["Mumbai", "BOM", "apac"],
    ["Dallas", "DFW", "wnam"],
  ] as const)("is shortest from %s to the region where its objects start soonest", (_, code, first) => {
    expect(order(code, "wnam", "enam", "weur", "apac", "oc")[0]).toBe(first);
  });

  test("is a third of a published time, and at least what the distance costs", () => {
    expect(expectedTrip(at("DXB"), "weur")).toEqual({ region: "weur", roundTrip: 470 / 3, source: "published" });
    expect([away("DXB", "apac"), away("LHR", "enam")]).toEqual([89, 85]);
  });

  test("is shorter to apac where weur or oc is nearer on the map", () => {
    expect([away("DXB", "weur"), away("DXB", "apac")]).toEqual([157, 89]);
    expect([away("CGK", "oc"), away("CGK", "apac")]).toEqual([121, 17]);
  });

  test("to a hint that the platform does not follow is that of the region where its objects start", () => {
    for (const code of SOME) {
      for (const region of REGION_IDS) {
        const { runsIn } = REGIONS[region];
        if (runsIn !== undefined) expect(away(code, region)).toBe(away(code, runsIn));
      }
    }
  });

  test("goes by distance where no times are published", () => {
    expect(expectedTrip(at("SIN"), "apac-se")).toMatchObject({ source: "distance", roundTrip: 1 });
    expect(order("NRT", "apac-se", "apac-ne", "oc")).toEqual(["apac-ne", "apac-se", "oc"]);
  });
});
