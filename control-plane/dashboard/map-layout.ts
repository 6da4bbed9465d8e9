// Places links and labels on the map. A link is an arc from one point towards another, with an arrow at its end.
// The lines of both directions between two regions curve to opposite sides, since each curves to its own left.

import type { Coordinates } from "../../config/runtime/geo/regions.ts";

/** A point in the map's SVG coordinates. */
export type MapPoint = readonly [x: number, y: number];

/** The gap between a line's end and a dot's centre, and the arrowhead's length, in SVG units. */
const CLEARANCE = 11;
const ARROW = 9;
/** How far a line curves sideways, as a share of its length. */
const BEND = 0.12;

/**
 * SVG path data for a curved line and its arrowhead. Two regions in one place get a line of length zero, without NaN.
 */
export function arrowLine(
  [x1, y1]: MapPoint,
  [x2, y2]: MapPoint,
  endClearance = CLEARANCE,
): { readonly line: string; readonly arrow: string } {
  const [dx, dy] = [x2 - x1, y2 - y1];
  const middle: MapPoint = [(x1 + x2) / 2 + dy * BEND, (y1 + y2) / 2 - dx * BEND];
  const start = towards([x1, y1], middle, CLEARANCE);
  const end = towards([x2, y2], middle, endClearance);
  const base = towards(end, middle, ARROW);
  const [wx, wy] = [(end[1] - base[1]) / 2, (base[0] - end[0]) / 2];
  const wings: readonly MapPoint[] = [
    [base[0] + wx, base[1] + wy],
    [base[0] - wx, base[1] - wy],
  ];
  return {
    line: `M${text(start)}Q${text(middle)} ${text(base)}`,
    arrow: `M${text(end)}L${wings.map(text).join("L")}Z`,
  };
}

/** The point at `distance` from `from` towards `to`; `to` itself if it is nearer. */
function towards(from: MapPoint, to: MapPoint, distance: number): MapPoint {
  const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
  const share = Math.min(1, distance / (Math.hypot(dx, dy) || 1));
  return [from[0] + dx * share, from[1] + dy * share];
}

const text = ([x, y]: MapPoint): string => `${x.toFixed(1)} ${y.toFixed(1)}`;

export type LabelSide = "below" | "left" | "right";

/** The minimum distances between two dots, in SVG units, for their labels not to overlap. */
const NEAR_X = 70;
const NEAR_Y = 40;

/**
 * The side of each point's label: below its dot, unless another dot is so near that the labels would overlap. Then the
 * western one's goes to the left and the eastern one's to the right.
 */
export function labelSides(points: readonly (readonly [x: number, y: number])[]): readonly LabelSide[] {
  return points.map(([x, y], self) => {
    const neighbour = points.find(
      ([otherX, otherY], other) => other !== self && Math.abs(otherX - x) < NEAR_X && Math.abs(otherY - y) < NEAR_Y,
    );
    if (!neighbour) return "below";
    // For two dots in one place the order decides, so that one label goes left and one right.
    const west = x < neighbour[0] || (x === neighbour[0] && self < points.indexOf(neighbour));
    return west ? "left" : "right";
  });
}

/**
 * The Equal Earth projection (Šavrič, Patterson and Jenny 2018), in globe radii with y upward. d3-geo draws the land in
 * the same projection, but importing it here would add kilobytes to the page.
 */
export function equalEarth({ latitude, longitude }: Coordinates): readonly [x: number, y: number] {
  const [a1, a2, a3, a4] = [1.340264, -0.081106, 0.000893, 0.003796];
  const [radians, m] = [Math.PI / 180, Math.sqrt(3) / 2];
  const theta = Math.asin(m * Math.sin(latitude * radians));
  const y = a1 * theta + a2 * theta ** 3 + a3 * theta ** 7 + a4 * theta ** 9;
  const slope = a1 + 3 * a2 * theta ** 2 + 7 * a3 * theta ** 6 + 9 * a4 * theta ** 8;
  return [(longitude * radians * Math.cos(theta)) / (m * slope), y];
}
