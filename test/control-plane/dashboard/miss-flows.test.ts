// The path of a miss, from a configuration to the words and markers of the map.

import { describe, expect, it } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type ConfigInput, configSchema } from "../../../config/schema/schema.ts";
import { MAX_MISS_PATHS, missPathsOf } from "../../../control-plane/api/observe/miss-paths.ts";
import { originMarkers } from "../../../control-plane/dashboard/map-origins.ts";
import { flowsOf, flowText, pathName } from "../../../control-plane/dashboard/miss-flows.ts";
import type { PageHealth } from "../../../control-plane/dashboard/model.ts";

const url = "https://origin.example";
const regions = { wnam: {}, enam: {}, weur: {}, apac: {} };
const SHOP = { shop: { url, place: "enam" } } as const;

const pathsOf = (input: Partial<ConfigInput>) =>
  missPathsOf(configSchema.parse({ regions, origins: SHOP, routes: [{ name: "all", origin: "shop" }], ...input }));

function wordsOf(input: Partial<ConfigInput>, states: Record<string, PageHealth> = {}, cut: RegionId[][] = []) {
  const healths = new Map(Object.keys(regions).map((id) => [id, states[id] ?? "live"]));
  const cutLinks = cut.map(([from = "oc", to = "oc"]) => ({ from, to, since: "" }));
  return pathsOf(input).paths.flatMap((path) =>
    flowsOf(path, { healths, cutLinks }).map((flow) => `${pathName(path)}: ${flowText(flow, String)}`),
  );
}

describe("misses", () => {
  it("pass the region nearest to the origin, or the first one if its place is unknown", () => {
    expect(wordsOf({})).toEqual(["shop: wnam, weur, apac → shield enam → origin shop"]);
    expect(wordsOf({ origins: { shop: { url } } })).toEqual(["shop: enam, weur, apac → shield wnam → origin shop"]);
    expect(wordsOf({ regions: { weur: {} } })).toEqual(["shop: shield weur → origin shop"]);
  });

  it("have a path for each origin and residency that caches", () => {
    const routes: ConfigInput["routes"] = [
      { name: "a", origin: "shop", residency: ["weur", "apac"] },
      { name: "b", origin: "media" },
      { name: "c", origin: "media" },
      { name: "d", origin: "shop", mode: "bypass" },
    ];
    expect(wordsOf({ origins: { ...SHOP, media: { url, shield: "apac" } }, routes })).toEqual([
      "shop (only in weur, apac): apac → shield weur → origin shop",
      "media: wnam, enam, weur → shield apac → origin media",
    ]);
  });

  it("go to the nearest replica through its own shield, and to all origins with a weight", () => {
    const shop = { ...SHOP.shop, replicas: ["asia"], balance: { shop: 1, two: 1, out: 0 } };
    expect(wordsOf({ origins: { shop, asia: { url, place: "apac" }, two: { url }, out: { url } } })).toEqual([
      "shop: wnam, weur → shield enam → origin shop or two",
      "shop: shield apac → origin asia",
    ]);
  });

  it("pass a drained shield, and do not begin in a drained region", () => {
    expect(wordsOf({}, { enam: "drained", apac: "drained" })).toEqual(["shop: wnam, weur → shield enam → origin shop"]);
  });

  it("are the usual ones if all regions are drained", () => {
    expect(wordsOf({}, { enam: "drained", wnam: "drained", weur: "drained", apac: "drained" })).toEqual(
      wordsOf({}, {}),
    );
  });

  it("take the next shield if the first is lost or cut off, and then none", () => {
    expect(wordsOf({}, { enam: "lost" })).toEqual(["shop: weur, apac → shield wnam → origin shop"]);
    expect(wordsOf({}, { wnam: "lost" }, [["apac", "enam"]])).toEqual([
      "shop: weur → shield enam → origin shop",
      "shop: apac reaches no shield → origin shop",
    ]);
  });

  it("are not claimed to pass or to avoid an unreachable shield", () => {
    expect(wordsOf({}, { enam: "unreachable" })).toEqual([
      "shop: The path from wnam, weur, apac is unknown: the shield enam is unreachable.",
    ]);
  });
});

it("an origin's place is known, assumed from its shield, or absent", () => {
  const { origins } = pathsOf({ origins: { ...SHOP, media: { url, shield: "apac" }, blog: { url } } });
  expect(origins.map(({ place, isPlaceAssumed }) => place && isPlaceAssumed)).toEqual([false, true, undefined]);
});

it("paths beyond the limit are counted", () => {
  const config = configSchema.parse({ regions, origins: SHOP, routes: [{ name: "all", origin: "shop" }] });
  const routes = config.routes.flatMap((route) =>
    Array.from({ length: MAX_MISS_PATHS + 1 }, (_, index) => ({ ...route, origin: `o${index}` })),
  );
  expect(missPathsOf({ ...config, routes }).omittedPaths).toBe(1);
});

describe("an origin's marker", () => {
  it("stands beside a region in its place, and otherwise on its place", () => {
    const origins = [{ name: "shop", place: [200, 100] } as const, { name: "far", place: [600, 300] } as const];
    const [shop, far] = originMarkers(origins, [[200, 100]], 960);
    expect(Math.hypot((shop?.at[0] ?? 0) - 200, (shop?.at[1] ?? 0) - 100)).toBeCloseTo(58);
    expect(far?.at).toEqual([600, 300]);
  });

  it("is shared by origins in one place, and has no label that would cover another", () => {
    const origins = [300, 305, 340].map((x) => ({ name: `a-very-long-name-${x}`, place: [x, 100] as const }));
    expect(originMarkers(origins, [], 960)).toMatchObject([
      { label: "a-very-lo…-300 +1", room: "all" },
      { room: "none" },
    ]);
  });
});
