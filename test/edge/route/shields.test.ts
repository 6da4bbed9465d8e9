// Shields: the configured ones first, then the nearest to the origin, and never one outside the residency.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { regionSchema } from "../../../config/schema/schema.ts";
import { shieldRegions, shieldsBefore, shieldsByHealth, shieldsToTry } from "../../../config/schema/shields.ts";

const configOf = (...regions: RegionId[]) => ({
  origins: {},
  regions: Object.fromEntries(regions.map((region) => [region, regionSchema.parse({})])),
});
const origin = (settings: object) => originSchema.parse({ url: "https://o.example", ...settings });
const ALL = configOf("wnam", "enam", "sam", "weur", "eeur", "apac", "oc", "afr", "me");

test.each([
  ["nearest to the origin's region", origin({ place: "enam" }), ["enam", "wnam", "weur"]],
  ["nearest to the origin's point", origin({ place: { latitude: 35.7, longitude: 139.7 } }), ["apac", "oc", "me"]],
  [
    "the configured one, then the nearest to the origin",
    origin({ place: "enam", shield: "oc" }),
    ["oc", "enam", "wnam"],
  ],
  ["the configured ones in their order", origin({ place: "enam", shield: ["sam", "weur"] }), ["sam", "weur", "enam"]],
  [
    "the configured one, then the nearest to it where the origin's place is open",
    origin({ shield: "oc" }),
    ["oc", "apac", "afr"],
  ],
  ["the fixed order where nothing is known", origin({}), ["wnam", "enam", "sam"]],
])("%s", (_, from, expected) => {
  expect(shieldRegions(from, ALL).slice(0, 3)).toEqual(expected);
});

test("a route's residency applies to its shields: a configured one outside it is skipped", () => {
  expect(shieldRegions(origin({ shield: "enam" }), ALL, ["eeur", "weur"])).toEqual(["weur", "eeur"]);
});

test.each([
  ["its own after two others, so that it serves when it is cut off", "oc", ["enam", "wnam", "oc"]],
  ["its own in its place, if that is one of the first", "wnam", ["enam", "wnam", "weur"]],
  ["no region that may not contact the origin", "me", ["enam", "wnam", "weur"]],
] as const)("a fill tries %s", (_, own, expected) => {
  expect(shieldsToTry(["enam", "wnam", "weur", "apac", "oc"], own, 3)).toEqual(expected);
});

test("whichever regions are lost, a fill contacts only shields that a change reaches before its region", async () => {
  const some = fc.uniqueArray(fc.constantFrom(...REGION_IDS), { minLength: 1 });
  await fc.assert(
    fc.property(fc.constantFrom(...REGION_IDS), some, some, (own, shield, lost) => {
      const from = origin({ shield });
      const order = shieldsByHealth(own, from, ALL, new Set(lost));
      expect(order.toSorted()).toEqual([...shieldsBefore(own, from, ALL), own].sort());
    }),
  );
});

test.each([
  ["the first two", "enam", "oc", ["enam", "wnam"]],
  ["only the first, if it is the second itself", "enam", "wnam", ["enam"]],
  ["none, if it is the first itself", "enam", "enam", []],
  ["all that the origin names", ["enam", "weur", "apac"], "oc", ["enam", "weur", "apac"]],
] as const)("a region's shields are %s", (_, shield, own, expected) => {
  expect(shieldsBefore(own, origin({ shield }), ALL)).toEqual(expected);
});

test("every participating, allowed region is in the list once, and no others", async () => {
  const some = fc.uniqueArray(fc.constantFrom(...REGION_IDS), { minLength: 1 });
  await fc.assert(
    fc.property(some, fc.option(some, { nil: undefined }), some, (taking, allowed, shield) => {
      const listed = shieldRegions(origin({ shield }), configOf(...taking), allowed);
      const due = taking.filter((region) => allowed?.includes(region) ?? true);
      expect([...listed].sort()).toEqual([...due].sort());
    }),
  );
});
