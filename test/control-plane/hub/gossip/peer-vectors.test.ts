// The events that other hubs have: a vector only grows within one incarnation, and is never inherited by the next.

import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { PeerVectors, reportedVectors } from "../../../../control-plane/hub/gossip/peer-vectors.ts";

const NOBODY = new Set<string>();
const at = epochMillis(5);
const REGIONS = "me,oc";

const known = { regions: REGIONS, since: at } as const;

/** An incarnation of a hub that has weur's events up to `counter`. */
const having = (hub: string, counter: number) => ({ hub, vector: { "weur.cccc": counter } });

describe("the vectors of other hubs", () => {
  test("only grow within one incarnation", () => {
    const held = new PeerVectors();
    held.record({ region: "oc", regions: REGIONS, ...having("oc.aaaa", 2) }, at);
    expect(held.record({ region: "oc", regions: REGIONS, ...having("oc.aaaa", 1) }, at).grew).toBe(false);
    expect(held.holds("oc", { hub: "weur.cccc", counter: 2 })).toBe(true);
    expect(held.holds("oc", { hub: "weur.cccc", counter: 3 })).toBe(false);
  });

  test("start over with a new incarnation, which lost the old one's log", () => {
    const held = new PeerVectors();
    held.record({ region: "oc", regions: REGIONS, ...having("oc.aaaa", 2) }, at);
    expect(held.record({ region: "oc", regions: REGIONS, ...having("oc.bbbb", 1) }, at).grew).toBe(true);
    expect(held.holds("oc", { hub: "weur.cccc", counter: 2 })).toBe(false);
  });

  test("are also learned from other hubs, but never for a replaced or unknown incarnation", () => {
    const held = new PeerVectors();
    held.record({ region: "oc", regions: REGIONS, hub: "oc.bbbb", vector: {} }, at);
    held.addReports({ oc: having("oc.aaaa", 2) }, REGIONS, NOBODY, at);
    expect(held.holds("oc", { hub: "weur.cccc", counter: 1 })).toBe(false);
    held.addReports({ me: having("me.dddd", 2) }, REGIONS, new Set(["me.dddd"]), at);
    expect(held.get("me")).toBeUndefined();
    expect(held.addReports({ oc: having("oc.bbbb", 2) }, REGIONS, NOBODY, at)).toHaveLength(1);
    expect(held.holds("oc", { hub: "weur.cccc", counter: 2 })).toBe(true);
    expect(held.addReports({ oc: having("oc.bbbb", 2) }, REGIONS, NOBODY, at)).toHaveLength(0);
  });

  test("select the hubs that have all events of a vector, up to a limit", () => {
    const held = new PeerVectors([
      { ...known, region: "oc", ...having("oc.aaaa", 2) },
      { ...known, region: "me", ...having("me.dddd", 3) },
      { ...known, region: "afr", ...having("afr.eeee", 1) },
    ]);
    const holders = held.reportHolders({ "weur.cccc": 2 }, 9, () => 0);
    expect(holders).toEqual({ oc: "oc.aaaa", me: "me.dddd" });
    expect(held.reportHolders({ "weur.cccc": 2 }, 1, () => 0.99)).toEqual({ me: "me.dddd" });
    expect(reportedVectors({ holders, vector: { "weur.cccc": 2 } })).toEqual({
      oc: having("oc.aaaa", 2),
      me: having("me.dddd", 2),
    });
  });

  test("show which hubs lack events", () => {
    const held = new PeerVectors([{ ...known, region: "oc", ...having("oc.aaaa", 2) }]);
    expect(held.behind(["oc", "me"], { "weur.cccc": 2 })).toEqual(["me"]);
    expect(held.behind(["oc", "me"], { "weur.cccc": 3 })).toEqual(["oc", "me"]);
    expect(held.behind(["me"], {})).toEqual([]);
  });
});
