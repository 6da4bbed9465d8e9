// The current hubs, for any order of their join events and any clocks.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { members, unreplaced } from "../../../control-plane/membership/membership.ts";
import type { JoinEvent } from "../../../control-plane/purge/event.ts";

const joined = (
  region: RegionId,
  incarnation: string,
  at: number,
  replaces: readonly string[] = [],
  counter = 1,
): JoinEvent => ({
  v: 1,
  kind: "join",
  dot: { hub: `${region}.${incarnation}`, counter },
  at: epochMillis(at),
  region,
  replaces,
});

describe("members", () => {
  test("a region's member is its newest incarnation, regardless of clocks", () => {
    const lost = joined("weur", "aaaa", 900);
    const begun = joined("weur", "bbbb", 100);
    const saidSo = joined("weur", "bbbb", 101, ["weur.aaaa"], 2);
    expect(members([lost, begun, saidSo]).get("weur")).toBe("weur.bbbb");
  });

  test("a replaced incarnation stays replaced, even if it replaced others itself", () => {
    const joins = [
      joined("weur", "aaaa", 1),
      joined("weur", "bbbb", 2, ["weur.aaaa"]),
      joined("weur", "cccc", 0, ["weur.aaaa", "weur.bbbb"]),
      joined("oc", "dddd", 1),
    ];
    expect([...members(joins)]).toEqual([
      ["weur", "weur.cccc"],
      ["oc", "oc.dddd"],
    ]);
  });

  test("every order and repetition of the same events gives the same members", async () => {
    const joins = [
      joined("weur", "aaaa", 5),
      joined("weur", "bbbb", 5),
      joined("weur", "cccc", 1, ["weur.aaaa"]),
      joined("oc", "dddd", 1),
      joined("oc", "dddd", 2, ["oc.eeee"], 2),
      joined("oc", "eeee", 9),
    ];
    const expected = [...members(joins)].sort();
    await fc.assert(
      fc.property(fc.shuffledSubarray(joins, { minLength: joins.length }), fc.subarray(joins), (order, again) => {
        expect([...members([...order, ...again])].sort()).toEqual(expected);
      }),
    );
  });

  test("a hub joins again only if it knows an incarnation that it has not replaced", () => {
    const mine = joined("weur", "cccc", 3, ["weur.aaaa"]);
    const joins = [joined("weur", "aaaa", 1), joined("weur", "bbbb", 2), joined("oc", "dddd", 1), mine];
    expect(unreplaced(joins, "weur.cccc", "weur")).toEqual(["weur.bbbb"]);
    const again = joined("weur", "cccc", 4, ["weur.aaaa", "weur.bbbb"], 2);
    expect(unreplaced([...joins, again], "weur.cccc", "weur")).toEqual([]);
  });
});
