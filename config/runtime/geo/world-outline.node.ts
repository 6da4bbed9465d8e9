// Draws the world's land as one SVG path, and says where a place lies on that drawing. It is made when a page is built
// or a report is written, never while requests are served. The projection is Equal Earth, which keeps the sizes of
// continents true; Antarctica is left out, since no region is there and it would take a fifth of the height.

import { readFileSync } from "node:fs";
import { geoEqualEarth, geoPath } from "d3-geo";
import { feature } from "topojson-client";
import type { GeometryCollection, Topology } from "topojson-specification";
import type { Coordinates } from "./regions.ts";

/** The land's outline in a box of the requested size, and the projection of places into that box. */
export interface WorldOutline {
  /** The `d` of an SVG path: x to the right, y downward, in whole units. */
  readonly path: string;
  readonly project: (place: Coordinates) => readonly [x: number, y: number];
  /**
   * The projection's parameters, so that a browser can place points itself: `x = translate[0] + scale * rawX`, `y =
   * translate[1] - scale * rawY`, from raw Equal Earth coordinates.
   */
  readonly frame: { readonly scale: number; readonly translate: readonly [number, number] };
}

/** Polygons wholly south of this latitude are Antarctica, and are not drawn. */
const ANTARCTIC_LATITUDE = -60;
/** The least distance between two drawn points, in units of the drawing. That is about two pixels on the dashboard. */
const MIN_STEP = 3;

/** The outline of all land but Antarctica, as large as fits into `width` by `height`, in the middle of it. */
export function worldOutline(width: number, height: number): WorldOutline {
  const file = new URL(import.meta.resolve("world-atlas/land-110m.json"));
  const topology = JSON.parse(readFileSync(file, "utf8")) as Topology<{ land: GeometryCollection }>;
  const geometry = feature(topology, topology.objects.land).features[0]?.geometry;
  if (geometry?.type !== "MultiPolygon") throw new Error("world-atlas/land-110m.json has no land");
  const land = {
    type: geometry.type,
    coordinates: geometry.coordinates.filter((polygon) =>
      polygon[0]?.some(([, latitude = 0]) => latitude > ANTARCTIC_LATITUDE),
    ),
  };
  const projection = geoEqualEarth().fitExtent(
    [
      [0, 0],
      [width, height],
    ],
    land,
  );
  const path = geoPath(projection).digits(0)(land);
  if (!path) throw new Error("the land has no outline");
  return {
    path: inSteps(path),
    project: ({ latitude, longitude }) => {
      const point = projection([longitude, latitude]);
      if (!point) throw new Error(`no point on the map for ${latitude},${longitude}`);
      return point;
    },
    frame: { scale: projection.scale(), translate: projection.translate() },
  };
}

/**
 * Rewrites an SVG path with relative coordinates. Small numbers repeat, so the path takes half as much space in the
 * deployed script.
 */
function inSteps(path: string): string {
  return path.replaceAll(/M([^Z]*)Z/g, (_polygon, points: string) => {
    const values = thinned(points.split("L").map((point) => point.split(",").map(Number))).flat();
    const [x, y, ...steps] = values.map((value, at) => value - (values[at - 2] ?? 0));
    return `M${x},${y}l${steps.join(" ").replaceAll(" -", "-")}Z`;
  });
}

/** Drops a polygon's points that are closer than `MIN_STEP` to the previous one. */
function thinned(points: readonly number[][]): number[][] {
  const visible = points.slice(0, 1);
  for (const [x = 0, y = 0] of points) {
    const [lastX = 0, lastY = 0] = visible.at(-1) ?? [];
    if (Math.hypot(x - lastX, y - lastY) >= MIN_STEP) visible.push([x, y]);
  }
  return visible.length < 3 ? [...points] : visible;
}
