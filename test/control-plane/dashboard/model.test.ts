// What the page derives from the API's responses and problems.

import { describe, expect, it } from "vitest";
import { receiptPageSchema, regionListSchema, statsSchema } from "../../../control-plane/api/schemas.ts";
import { healthOf, problemOf, type RegionList, reportOf, scopesOf } from "../../../control-plane/dashboard/model.ts";
import { FakeCluster } from "../../fixtures/fake-cluster.ts";

const cluster = new FakeCluster();
cluster.advance(25);
cluster.down.add("afr").add("sam");
cluster.lost.set("afr", 12);
cluster.cut.set(["weur", "apac"], 7);
cluster.drained.add("oc").add("sam");
cluster.joining.add("me");
const scopes = { urls: ["https://a/1"], prefixes: [], tags: ["x"], hosts: [], everything: false };
const purge = cluster.accept({ soft: true, scopes, by: "admin", reason: "<b>why</b>" });

const list = regionListSchema.parse(cluster.regionList());
const stats = statsSchema.parse(cluster.stats());
const receipt = receiptPageSchema.parse({ purges: [cluster.receipt(purge)] }).purges[0];

describe("what the page derives", () => {
  it("has a health for each region, where lost overrides unreachable", () => {
    const { regions, lostRegions } = list as RegionList;
    const healths = Object.fromEntries(regions.map((region) => [region.id, healthOf(region, lostRegions)]));
    expect(healths).toMatchObject({ weur: "live", oc: "drained", me: "live", afr: "lost", sam: "unreachable" });
  });

  it("is a report of regions that responded, and none of others", () => {
    expect(reportOf(stats, "weur")?.requests).toBeGreaterThan(5000);
    expect(reportOf(stats, "afr")).toBeUndefined();
    expect(reportOf(undefined, "weur")).toBeUndefined();
  });

  it("is one list of a purge's scopes", () => {
    if (!receipt) throw new Error("the page of receipts has one");
    expect(scopesOf(receipt)).toEqual([
      { kind: "tag", value: "x" },
      { kind: "url", value: "https://a/1" },
    ]);
    expect(scopesOf({ ...receipt, scopes: { ...scopes, everything: true } })[0]).toEqual({
      kind: "everything",
      value: "",
    });
  });
});

describe("problems", () => {
  it("keep the API's texts and pointers", () => {
    const body = { title: "T", detail: "D", errors: [{ pointer: "/urls/0", detail: "E" }, { odd: 1 }] };
    expect(problemOf(422, body)).toEqual({
      status: 422,
      title: "T",
      detail: "D",
      errors: [{ pointer: "/urls/0", detail: "E" }],
    });
  });

  it.each([null, "text", [], { title: 7 }])("are made of the status when the body is %o", (body) => {
    expect(problemOf(502, body)).toEqual({ status: 502, title: "The status was 502", errors: [] });
  });
});
