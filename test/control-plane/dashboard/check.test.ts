// The page validates responses against the API's own schemas: it accepts and rejects the same ones, and names the
// error.

import { describe, expect, it } from "vitest";
import { EXAMPLES } from "../../../control-plane/api/examples.ts";
import { trafficSchema } from "../../../control-plane/api/observe/traffic.ts";
import { dryRunSchema, receiptPageSchema, regionListSchema, statsSchema } from "../../../control-plane/api/schemas.ts";
import { responseShapes } from "../../../control-plane/dashboard/build.node.ts";
import { errorIn, type Shapes } from "../../../control-plane/dashboard/check.ts";
import { healthOf, problemOf, type RegionList, reportOf, scopesOf } from "../../../control-plane/dashboard/model.ts";
import type { ResponseName } from "../../../control-plane/dashboard/responses.ts";
import { FakeCluster } from "../../fixtures/fake-cluster.ts";
import { fakeTraffic } from "../../fixtures/fake-traffic.ts";

const shapes = responseShapes();
const check = (value: unknown, name: ResponseName) => errorIn(value, name, shapes);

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

/** `value` with the member at `path` replaced, or removed if the replacement is undefined. */
function changed(value: unknown, path: readonly (string | number)[], member: unknown): unknown {
  const [first, ...rest] = path;
  if (first === undefined) return member;
  const copy = Array.isArray(value) ? [...value] : { ...(value as object) };
  const inside = (copy as Record<string | number, unknown>)[first];
  (copy as Record<string | number, unknown>)[first] = changed(inside, rest, member);
  return JSON.parse(JSON.stringify(copy));
}

describe("responses that fit the API's schemas", () => {
  it.each([
    ["regions", list],
    ["regions", EXAMPLES.regionList],
    ["stats", stats],
    ["stats", EXAMPLES.stats],
    ["traffic", EXAMPLES.traffic],
    ["traffic", trafficSchema.parse(fakeTraffic(cluster, 24))],
    ["purges", { purges: [receipt] }],
    ["purges", EXAMPLES.receiptPage],
    ["receipt", EXAMPLES.receipt],
    ["dryRun", EXAMPLES.dryRun],
  ] as const)("are accepted as %s", (name, response) => expect(check(response, name)).toBeUndefined());

  it("are accepted with fields of a later version", () => {
    const [first, ...others] = list.regions;
    expect(check({ ...list, regions: [{ ...first, more: 1 }, ...others], later: true }, "regions")).toBeUndefined();
  });
});

describe("responses that do not fit", () => {
  it.each([
    ["regions", null, "the body is not of type object"],
    ["regions", {}, "answeredBy is no"],
    ["regions", changed(list, ["regions"], {}), "regions is not of type array"],
    [
      "regions",
      changed(list, ["regions", 1, "status"], "odd"),
      "regions[1].status is not one of up, joining, unreachable",
    ],
    [
      "regions",
      changed(list, ["regions", 0, "place", "latitude"], undefined),
      "regions[0].place.latitude is not of type number",
    ],
    ["regions", changed(list, ["regions", 0, "id"], "moon"), "regions[0].id is not one of"],
    ["regions", changed(list, ["cutLinks", 0, "since"], "yesterday"), "cutLinks[0].since is not an instant"],
    ["stats", changed(stats, ["at"], "yesterday"), "at is not an instant"],
    ["stats", changed(stats, ["sampleSeconds"], "10"), "sampleSeconds is not of type number"],
    ["stats", changed(stats, ["total", "requests"], -1), "total.requests is less than 0"],
    ["stats", changed(stats, ["total", "hitRatio"], "all"), "total.hitRatio is not of type number"],
    ["receipt", changed(receipt, ["state"], "done"), "state is not one of"],
    ["receipt", changed(receipt, ["scopes", "urls", 0], 7), "scopes.urls[0] is not of type string"],
    ["dryRun", changed(EXAMPLES.dryRun, ["dryRun"], false), "dryRun is not true"],
    [
      "regions",
      changed(list, ["regions", 0, "hub", "vector", "weur.k3f9x2"], 1.5),
      "vector.weur.k3f9x2 is not of type integer",
    ],
  ] as const)("as %s are an error that names its place: %#", (name, response, error) => {
    expect(check(response, name)).toContain(error);
  });

  it("are exactly those that the schemas reject, whichever member is missing or null", () => {
    const pairs = [
      ["regions", regionListSchema, EXAMPLES.regionList],
      ["stats", statsSchema, EXAMPLES.stats],
      ["purges", receiptPageSchema, EXAMPLES.receiptPage],
      ["dryRun", dryRunSchema, EXAMPLES.dryRun],
    ] as const;
    for (const [name, schema, example] of pairs) {
      for (const path of pathsIn(example)) {
        for (const member of [undefined, null, {}, [], "text", -1]) {
          const response = changed(example, path, member);
          const isFine = check(response, name) === undefined;
          // The API checks exact forms, lengths and upper bounds. The page only checks what it relies on.
          if (!isFine)
            expect(schema.safeParse(response).success, `${path.join(".")} = ${JSON.stringify(member)}`).toBe(false);
          else if (member !== "text" && member !== undefined)
            expect(schema.safeParse(response).success, `${path.join(".")} = ${JSON.stringify(member)}`).toBe(true);
        }
      }
    }
  });
});

/** The path of every member of an example, at every depth. */
function pathsIn(value: unknown, path: readonly (string | number)[] = []): readonly (string | number)[][] {
  if (typeof value !== "object" || value === null) return [];
  const keys = Array.isArray(value) ? [...value.keys()] : Object.keys(value);
  return keys.flatMap((key) => [
    [...path, key],
    ...pathsIn((value as Record<string | number, unknown>)[key], [...path, key]),
  ]);
}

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

it("accepts each of several types", () => {
  const shapes = { $defs: {}, responses: { config: { type: ["number", "null"] } } } as unknown as Shapes;
  expect([0.5, null, "x"].map((value) => errorIn(value, "config", shapes))).toEqual([
    undefined,
    undefined,
    "the body is not of type number or null",
  ]);
});
