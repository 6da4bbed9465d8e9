// Places origins on the map, legibly at a phone's width too. Origins close to each other share a marker. A marker that
// would cover a region is moved aside, so that the line from the shield stays visible. A label that would cover another
// is left out; the text below the map names every origin of a path.

import type { MapPoint } from "./map-layout.ts";

/**
 * Points closer than `NEAR` overlap on a phone. A marker that would cover a region is moved by `ASIDE`. Both are SVG
 * units.
 */
const NEAR = 36;
const ASIDE = 58;
const LABEL_CHARACTERS = 14;
/** The directions in which a marker may move. A region's label is below it, so none is straight down. */
const DIRECTIONS = [-25, -155, -60, -120, -90, 10, 170].map((degrees) => (degrees * Math.PI) / 180);
/** The size of one character of a map label, on wide and narrow screens (network.css). */
const CHARACTERS = { wide: { width: 10, height: 19 }, narrow: { width: 17, height: 30 } } as const;

export interface OriginMarker {
  readonly names: readonly string[];
  readonly place: MapPoint;
  /** Where the marker is drawn, which may be beside `place`. */
  readonly at: MapPoint;
  readonly label: string;
  /** The screen widths at which the label fits. */
  readonly room: "all" | "wide" | "none";
}

const distance = ([x1, y1]: MapPoint, [x2, y2]: MapPoint): number => Math.hypot(x2 - x1, y2 - y1);

/**
 * Lays out the origins' markers and labels on a map of `width`. A shared marker is labelled with its first origin, and
 * earlier origins get room for a label first.
 */
export function originMarkers(
  origins: readonly { readonly name: string; readonly place: MapPoint }[],
  regions: readonly MapPoint[],
  width: number,
): readonly OriginMarker[] {
  const groups: { readonly names: string[]; readonly place: MapPoint }[] = [];
  for (const { name, place } of origins) {
    const near = groups.find((group) => distance(group.place, place) < NEAR);
    if (near) near.names.push(name);
    else groups.push({ names: [name], place });
  }
  const taken = [...regions, ...groups.map(({ place }) => place)];
  const placed = groups.map(({ names, place }) => {
    const coversRegion = regions.some((region) => distance(region, place) < NEAR);
    const at = coversRegion ? beside(place, taken) : place;
    taken.push(at);
    return { names, place, at, label: labelOf(names) };
  });
  const markers: OriginMarker[] = [];
  for (const marker of placed) {
    const fits = (size: { readonly width: number; readonly height: number }): boolean => {
      const half = (label: string): number => (label.length * size.width) / 2;
      const [x, y] = marker.at;
      const covers = ([otherX, otherY]: MapPoint, otherHalf: number): boolean =>
        Math.abs(otherX - x) < half(marker.label) + otherHalf &&
        Math.abs(otherY - (y - size.height)) < size.height * 0.8;
      return (
        Math.min(x, width - x) > half(marker.label) - size.height &&
        !regions.some(([rx, ry]) => covers([rx, ry], size.width) || covers([rx, ry + size.height], half("wnam"))) &&
        !markers.some(({ at }) => covers(at, size.width)) &&
        !markers.some(({ at, label, room }) => room !== "none" && covers([at[0], at[1] - size.height], half(label)))
      );
    };
    const room = fits(CHARACTERS.wide) ? (fits(CHARACTERS.narrow) ? "all" : "wide") : "none";
    markers.push({ ...marker, room });
  }
  return markers;
}

/** The first spot around a place that is clear of the `taken` points, or else the one farthest from them. */
function beside([x, y]: MapPoint, taken: readonly MapPoint[]): MapPoint {
  const clearance = (spot: MapPoint): number => Math.min(ASIDE - 1, ...taken.map((point) => distance(point, spot)));
  return DIRECTIONS.map((angle): MapPoint => [x + ASIDE * Math.cos(angle), y + ASIDE * Math.sin(angle)]).reduce(
    (best, spot) => (clearance(spot) > clearance(best) ? spot : best),
  );
}

function labelOf([first = "", ...others]: readonly string[]): string {
  // Shorten in the middle, because related names often differ only at their end.
  const name = first.length > LABEL_CHARACTERS ? `${first.slice(0, LABEL_CHARACTERS - 5)}…${first.slice(-4)}` : first;
  return others.length === 0 ? name : `${name} +${others.length}`;
}
