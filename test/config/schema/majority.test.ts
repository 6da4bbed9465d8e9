// The numbers of regions that cause a warning: those where the remaining regions are no majority after a loss.

import { expect, test } from "vitest";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { noMajorityWarning } from "../../../config/schema/majority.ts";
import { majorityOf } from "../../../control-plane/membership/majority.ts";

test("the warning appears exactly when the remaining regions are not more than half of all", () => {
  for (let regions = 1; regions <= REGION_IDS.length; regions += 1) {
    const left = regions - 1;
    const stops = left > 0 && left < majorityOf(regions);
    expect([regions, noMajorityWarning(regions) !== undefined]).toEqual([regions, stops]);
  }
});
