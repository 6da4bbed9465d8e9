// Lost regions and cut links, inferred from the hubs' reports about each other.

import { describe, expect, it } from "vitest";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { linksOf } from "../../../control-plane/api/links.ts";
import type { RegionView } from "../../../control-plane/api/observe/region-view.ts";

const at = (second: number): string => new Date(Date.UTC(2026, 10, 20, 10, 15, second)).toISOString();

type Members = Partial<Record<RegionId, { heard?: number; silent?: number }>>;

/** A region whose hub sends this response. Without members, the hub does not respond. */
function region(id: RegionId, members?: Members): RegionView {
  const view: RegionView = { id, ...REGIONS[id], shards: 4, status: members ? "up" : "unreachable", drained: false };
  if (!members) return view;
  const list = Object.entries(members).map(([other, { heard, silent }]) => ({
    region: other as RegionId,
    hub: `${other}.aaaa`,
    ...(heard !== undefined && { heardAt: at(heard) }),
    ...(silent !== undefined && { unansweredSince: at(silent) }),
  }));
  return {
    ...view,
    hub: { id: `${id}.aaaa`, startedAt: at(0), logLength: 1, vector: {}, members: list, subscribers: [] },
  };
}

const NOTHING = { lostRegions: [], cutLinks: [] };

describe("links and regions", () => {
  it("are healthy while every query gets a response, and without queries", () => {
    const all = [
      region("weur", { enam: { heard: 9 }, apac: {} }),
      region("enam", { weur: {}, apac: {} }),
      region("apac", {}),
    ];
    expect(linksOf(all)).toEqual(NOTHING);
  });

  it("are distinguished: a link can be cut one way although its region responds", () => {
    const all = [
      region("weur", { enam: {}, apac: { heard: 20, silent: 9 } }),
      region("enam", { weur: {}, apac: { heard: 8 } }),
      region("apac", { weur: { heard: 20 }, enam: {} }),
    ];
    expect(linksOf(all)).toEqual({ lostRegions: [], cutLinks: [{ from: "weur", to: "apac", since: at(9) }] });
  });

  it("show a cut link if the API cannot reach the region, but another hub heard it since", () => {
    const all = (heard: number) => [
      region("weur", { apac: { silent: 9 } }),
      region("enam", { apac: { heard } }),
      region("apac"),
    ];
    expect(linksOf(all(10)).cutLinks).toEqual([{ from: "weur", to: "apac", since: at(9) }]);
    expect(linksOf(all(8))).toEqual(NOTHING);
  });

  it("show a region as lost once no hub reaches it, with the hub that heard it last, and without cut links", () => {
    const all = [
      region("weur", { enam: {}, apac: { heard: 3, silent: 9 } }),
      region("enam", { weur: {}, apac: { heard: 5, silent: 10 } }),
      region("apac"),
    ];
    expect(linksOf(all)).toEqual({ lostRegions: [{ region: "apac", heardAt: at(5), heardBy: "enam" }], cutLinks: [] });
  });

  it("do not report a silent region as lost until every hub has noticed", () => {
    const all = [region("weur", { apac: { silent: 9 } }), region("enam", { apac: { heard: 5 } }), region("apac")];
    expect(linksOf(all)).toEqual(NOTHING);
  });

  it("do not report regions as lost from a minority, which may be cut off itself", () => {
    const alone = region("weur", { enam: { silent: 9 }, apac: { silent: 9 } });
    expect(linksOf([alone, region("enam"), region("apac")])).toEqual(NOTHING);
    expect(linksOf([region("weur", { enam: { silent: 9 } }), region("enam")])).toEqual(NOTHING);
  });

  it("are both cut in a partition of two regions that both respond to the API", () => {
    const all = [
      region("weur", { apac: { silent: 9 } }),
      region("enam", { weur: {}, apac: {} }),
      region("apac", { weur: { silent: 7 } }),
    ];
    expect(linksOf(all).cutLinks).toEqual([
      { from: "apac", to: "weur", since: at(7) },
      { from: "weur", to: "apac", since: at(9) },
    ]);
  });
});
