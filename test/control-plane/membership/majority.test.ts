// The numbers of hubs on which both promises rest: every majority and every quorum share a hub, and no smaller quorum
// does.

import { expect, test } from "vitest";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { majorityOf, quorumOf } from "../../../control-plane/membership/majority.ts";

test("a quorum is the fewest hubs that share one with every majority", () => {
  for (let regions = 1; regions <= REGION_IDS.length; regions += 1) {
    expect(2 * majorityOf(regions)).toBeGreaterThan(regions);
    expect(majorityOf(regions) + quorumOf(regions)).toBe(regions + 1);
  }
  expect([1, 2, 3, 4, 5, 9].map(quorumOf)).toEqual([1, 1, 2, 2, 3, 5]);
});
