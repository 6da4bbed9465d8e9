// The regions for a client: residency is never violated, every eligible region is in the list once, and each rank has a
// reason.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { CONTINENTS } from "../../../config/runtime/geo/continents.ts";
import { countryCodes, countryPlace } from "../../../config/runtime/geo/country-places.ts";
import type { Trip } from "../../../config/runtime/geo/expected-trip.ts";
import { REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { millis } from "../../../config/runtime/units.ts";
import { regionSchema } from "../../../config/schema/schema.ts";
import { type ChoiceInput, chooseRegion } from "../../../edge/route/choose-region.ts";
import type { Place } from "../../../edge/route/geo/place.ts";

const NONE: ReadonlySet<RegionId> = new Set();
const configOf = (...regions: RegionId[]) => ({
  regions: Object.fromEntries(regions.map((region) => [region, regionSchema.parse({})])),
});
const placeOf = (country: string): Place => {
  const known = countryPlace(country);
  if (known === undefined) throw new Error(`no country ${country}`);
  return { ...known, country, source: "meridian-from" };
};
const choose = (input: Partial<ChoiceInput>) =>
  chooseRegion({
    place: placeOf("DE"),
    route: { prefer: {} },
    config: configOf(...REGION_IDS),
    drained: NONE,
    unhealthy: NONE,
    ...input,
  });
const ids = (input: Partial<ChoiceInput>): RegionId[] => choose(input).map((choice) => choice.region);

test.each([
  ["JP", "apac"],
  ["KR", "apac-ne"],
  ["ID", "apac-se"],
  ["DE", "weur"],
  ["FR", "weur"],
  ["UA", "eeur"],
  ["US", "enam"],
  ["CA", "enam"],
  ["MX", "wnam"],
  ["BR", "sam"],
  ["AR", "sam"],
  ["AU", "oc"],
  ["NZ", "oc"],
  ["ZA", "afr"],
  ["IN", "me"],
  ["SA", "me"],
])("a client in %s is served by %s", (country, region) => {
  expect(choose({ place: placeOf(country) })[0]).toMatchObject({ region, reason: "nearest" });
});

describe("preferences", () => {
  test("the country's come first, then the continent's, then the nearest", () => {
    const route = { prefer: { EU: ["enam" as const], DE: ["sam" as const, "apac" as const] } };
    const config = configOf("enam", "sam", "weur", "eeur", "apac", "me");
    expect(choose({ route, config }).map((choice) => [choice.region, choice.reason])).toEqual([
      ["sam", "preferred"],
      ["apac", "preferred"],
      ["enam", "preferred"],
      ["weur", "nearest"],
      ["eeur", "nearest"],
      ["me", "nearest"],
    ]);
    expect(ids({ route, place: placeOf("FR") })[0]).toBe("enam");
    expect(ids({ route, place: placeOf("JP") })[0]).toBe("apac");
  });

  test("a preference for South America does not apply to Saudi Arabia, and vice versa", () => {
    const continent = { prefer: { SA: ["oc" as const] } };
    expect(ids({ route: continent, place: placeOf("SA") })[0]).toBe("me");
    expect(ids({ route: continent, place: placeOf("BR") })[0]).toBe("oc");
    const country = { prefer: { "country:SA": ["oc" as const] } };
    expect(ids({ route: country, place: placeOf("SA") })[0]).toBe("oc");
    expect(ids({ route: country, place: placeOf("BR") })[0]).toBe("sam");
  });
});

describe("round trips from the client's data centre", () => {
  const trip = (region: RegionId, roundTrip: number, source: Trip["source"]): Trip => ({
    region,
    roundTrip: millis(roundTrip),
    source,
  });
  const config = configOf("weur", "eeur", "apac");
  const trips = [trip("apac", 30, "measured"), trip("weur", 25, "published"), trip("eeur", 40, "published")];

  test("decide in their own order, whatever the distance", () => {
    expect(choose({ config, trips })).toMatchObject([
      { region: "apac", reason: "nearest", roundTrip: 30, source: "measured" },
      { region: "weur", reason: "nearest", roundTrip: 25, source: "published" },
      { region: "eeur" },
    ]);
    expect(choose({ config })[0]).toMatchObject({ region: "weur", source: "distance" });
  });

  test("come after residency, drains, failures and preferences", () => {
    const bound = { prefer: {}, residency: ["weur" as const, "eeur" as const] };
    expect(ids({ config, trips, route: bound })).toEqual(["weur", "eeur"]);
    expect(ids({ config, trips, drained: new Set(["apac"]) })).toEqual(["weur", "eeur"]);
    expect(ids({ config, trips, unhealthy: new Set(["apac"]) })).toEqual(["weur", "eeur", "apac"]);
    expect(ids({ config, trips, route: { prefer: { DE: ["eeur"] } } })).toEqual(["eeur", "apac", "weur"]);
  });
});

describe("failure", () => {
  test("an unhealthy region is last, even if it is preferred", () => {
    const route = { prefer: { DE: ["weur" as const] } };
    const choices = choose({ route, unhealthy: new Set(["weur"]) });
    expect(choices[0]?.region).toBe("eeur");
    expect(choices.at(-1)).toMatchObject({ region: "weur", reason: "fallback-unhealthy" });
  });

  test("if all are considered unhealthy, all are still tried, nearest first", () => {
    expect(ids({ unhealthy: new Set(REGION_IDS) })).toEqual(ids({}));
  });

  test("a drained region is not called, even if all others have failed", () => {
    expect(ids({ drained: new Set(["weur"]), unhealthy: new Set(REGION_IDS) })).not.toContain("weur");
  });
});

test("a route ignores drains that leave it no region, and keeps its residency", () => {
  const route = { residency: ["weur", "eeur"] as RegionId[], prefer: {} };
  expect(ids({ route, drained: new Set(["weur"]) })).toEqual(["eeur"]);
  expect(ids({ route, drained: new Set(["weur", "eeur"]) })).toEqual(["weur", "eeur"]);
  expect(ids({ drained: new Set(REGION_IDS) })).toEqual(ids({}));
});

test("a region's configured place is used, not that of its hint", () => {
  const config = configOf("weur", "oc");
  const moved = {
    regions: { ...config.regions, oc: regionSchema.parse({ place: { latitude: 52.5, longitude: 13.4 } }) },
  };
  expect(ids({ config: moved })).toEqual(["oc", "weur"]);
});

describe("for any input", () => {
  const regionSet = fc.uniqueArray(fc.constantFrom(...REGION_IDS)).map((regions) => new Set(regions));
  const preferences = fc.dictionary(
    fc.oneof(fc.constantFrom(...CONTINENTS), fc.constantFrom("DE", "JP", "US", "country:SA")),
    fc.array(fc.constantFrom(...REGION_IDS), { minLength: 1, maxLength: 4 }),
  );
  const input = fc.record({
    place: fc.constantFrom(...countryCodes()).map(placeOf),
    route: fc.record({
      residency: fc.option(fc.uniqueArray(fc.constantFrom(...REGION_IDS), { minLength: 1 }), { nil: undefined }),
      prefer: preferences,
    }),
    config: fc.uniqueArray(fc.constantFrom(...REGION_IDS), { minLength: 1 }).map((regions) => configOf(...regions)),
    drained: regionSet,
    unhealthy: regionSet,
  });

  test("the list has each allowed region once, drained ones only if no other is left, and the unhealthy last", async () => {
    await fc.assert(
      fc.property(input, (generated) => {
        const { route, config, drained, unhealthy } = generated as unknown as ChoiceInput;
        const listed = ids(generated as unknown as ChoiceInput);
        const allowed = REGION_IDS.filter(
          (region) => config.regions[region] !== undefined && (route.residency?.includes(region) ?? true),
        );
        const undrained = allowed.filter((region) => !drained.has(region));
        expect(listed.toSorted()).toEqual((undrained.length > 0 ? undrained : allowed).toSorted());
        const firstUnhealthy = listed.findIndex((region) => unhealthy.has(region));
        if (firstUnhealthy >= 0) {
          for (const region of listed.slice(firstUnhealthy)) expect(unhealthy.has(region)).toBe(true);
        }
      }),
    );
  });

  test("the order of the input does not change the list", async () => {
    await fc.assert(
      fc.property(input, (generated) => {
        const given = generated as unknown as ChoiceInput;
        const reversed = <Value extends object>(value: Value): Value =>
          Object.fromEntries(Object.entries(value).reverse()) as Value;
        const rewritten: ChoiceInput = {
          ...given,
          config: { regions: reversed(given.config.regions) },
          drained: new Set([...given.drained].reverse()),
          unhealthy: new Set([...given.unhealthy].reverse()),
          route: { ...given.route, ...(given.route.residency && { residency: [...given.route.residency].reverse() }) },
        };
        expect(choose(rewritten)).toEqual(choose(given));
      }),
    );
  });
});
