// Where a change is reported, in which order, and what happens if a region does not answer.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { reportChange } from "../../../edge/regions/report-change.ts";

/**
 * Reports a change of a client in weur to an origin with this shield. `lost` regions do not answer; `failure` is the
 * others' reply.
 */
async function report(
  shield: RegionId,
  {
    lost = [] as readonly RegionId[],
    extent = "region" as "region" | "everywhere",
    failure = undefined as string | undefined,
  } = {},
) {
  const notified: string[] = [];
  const outcome = await reportChange({ shield, regions: ["weur", "eeur", "apac"], extent }, async (region, how) => {
    notified.push(how === "region" ? region : `${region} everywhere`);
    return lost.includes(region) ? "unreachable" : failure;
  });
  return [outcome, ...notified];
}

describe("a change", () => {
  test("is reported to the shield's region, and then to the client's", async () => {
    expect(await report("enam")).toEqual([undefined, "enam", "weur"]);
    expect(await report("weur")).toEqual([undefined, "weur"]);
  });

  test("is sent everywhere once, by the shield's region, if the route says so", async () => {
    expect(await report("enam", { extent: "everywhere" })).toEqual([undefined, "enam everywhere", "weur"]);
    const failure = "invalidation-limited";
    expect(await report("weur", { extent: "everywhere", failure })).toEqual([failure, "weur everywhere"]);
  });

  test.each([
    ["the shield's region", "enam", ["enam"], ["invalidation-delayed", "enam", "weur", "weur everywhere"]],
    ["the client's region", "enam", ["weur"], ["invalidation-delayed", "enam", "weur", "eeur everywhere"]],
    ["the only region concerned", "weur", ["weur"], ["invalidation-delayed", "weur", "eeur everywhere"]],
  ] as const)("becomes a purge if %s does not answer", async (_case, shield, lost, expected) => {
    expect(await report(shield, { lost })).toEqual(expected);
  });

  test("is reported as not invalidated if no region answers, and a region is asked once", async () => {
    const lost = ["enam", "weur", "eeur", "apac"] as const;
    expect(await report("enam", { lost })).toEqual([
      "invalidation-failed",
      "enam",
      "weur",
      "eeur everywhere",
      "apac everywhere",
    ]);
  });
});
