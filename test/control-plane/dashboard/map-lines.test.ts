// The projection of the map, and the lines of cut links on it.

import { geoEqualEarthRaw } from "d3-geo";
import { describe, expect, it } from "vitest";
import { arrowLine, equalEarth } from "../../../control-plane/dashboard/map-layout.ts";

const numbers = (path: string): number[] =>
  path
    .split(/[MQLZ ]/)
    .filter(Boolean)
    .map(Number);

describe("the line of a cut link", () => {
  it("ends with its arrow beside the region that does not respond", () => {
    const [x = 0, y = 0] = numbers(arrowLine([100, 100], [300, 100]).arrow);
    expect(Math.hypot(x - 300, y - 100)).toBeCloseTo(11, 0);
  });

  it("bends to the other side than that of the way back", () => {
    const bend = (line: string): number => numbers(line)[3] ?? 0;
    expect(bend(arrowLine([100, 100], [300, 100]).line)).toBeLessThan(100);
    expect(bend(arrowLine([300, 100], [100, 100]).line)).toBeGreaterThan(100);
  });

  it("is made of numbers even between regions in one place", () => {
    for (const path of Object.values(arrowLine([5, 5], [5, 5])))
      expect(numbers(path).every(Number.isFinite)).toBe(true);
  });
});

it.each([
  [0, 0],
  [52.4, 4.9],
  [-33.9, 151.2],
  [90, -180],
])("the place %f, %f lies where d3-geo has drawn its land", (latitude, longitude) => {
  const drawn = geoEqualEarthRaw((longitude * Math.PI) / 180, (latitude * Math.PI) / 180);
  expect(equalEarth({ latitude, longitude })).toEqual(drawn.map((value) => expect.closeTo(value, 9)));
});
