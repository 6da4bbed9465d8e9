// Draws the path of a miss on the map, from regions to their shield and on to the origin, and describes it in words.
// With many origins the lines would overlap, so the user chooses one.

import type { JSX } from "preact";
import type { Coordinates } from "../../../../config/runtime/geo/regions.ts";
import { formatPlural } from "../../../../config/runtime/text/wording.ts";
import type { MissPaths } from "../../../api/observe/miss-paths-schema.ts";
import { arrowLine, type MapPoint } from "../../map-layout.ts";
import { originMarkers } from "../../map-origins.ts";
import { flowsOf, flowText, type MissFlow, pathName } from "../../miss-flows.ts";
import { healthOf } from "../../model.ts";
import type { PageState } from "../../state.ts";

const MAX_PATHS_AT_ONCE = 3;
/** If the map has more origin markers than this, only those on the chosen path get a label. */
const MAX_LABELLED_MARKERS = 5;
/** The menu entry that shows all paths at once. No path has this name. */
const ALL = "all paths";

export interface Misses extends Pick<MissPaths, "origins" | "omittedPaths"> {
  readonly choices: readonly string[];
  readonly choice: string;
  readonly shown: readonly { readonly name: string; readonly flows: readonly MissFlow[] }[];
  readonly flows: readonly MissFlow[];
  /** Regions that use another version of the configuration than the stable one. */
  readonly otherVersions: readonly string[];
}

/**
 * The flows of misses to draw for the `chosen` path. Undefined outside the Network view, because only that view
 * refreshes the configuration.
 */
export function missesIn(state: PageState, chosen: string): Misses | undefined {
  const { address, responses, regions = [], lostRegions, cutLinks } = state;
  const config = address.view === "network" && responses.config?.kind === "value" ? responses.config.value : undefined;
  if (config?.missPaths === undefined) return undefined;
  const { origins, omittedPaths } = config.missPaths;
  // Miss paths that `residency` restricts come last, so that an unrestricted one is the default.
  const paths = [...config.missPaths.paths].sort((a, b) => Number(a.isRestricted) - Number(b.isRestricted));
  const names = paths.map(pathName);
  const all = names.length > 1 && names.length <= MAX_PATHS_AT_ONCE ? [ALL] : [];
  const choices = paths.some(({ isRestricted }) => isRestricted) ? [...names, ...all] : [...all, ...names];
  const choice = choices.includes(chosen) ? chosen : (choices[0] ?? ALL);
  const healths = new Map(regions.map((region) => [region.id, healthOf(region, lostRegions)]));
  const shown = paths
    .filter((path) => choice === ALL || choice === pathName(path))
    .map((path) => ({ name: pathName(path), flows: flowsOf(path, { healths, cutLinks }) }));
  const otherVersions = config.regions
    .filter(({ version = config.version }) => version !== config.version)
    .map(({ region }) => region);
  return { origins, omittedPaths, choices, choice, shown, flows: shown.flatMap(({ flows }) => flows), otherVersions };
}

/** The map's projection, its width, and the regions' points by their ids. */
interface MapFrame {
  readonly project: (place: Coordinates) => MapPoint;
  readonly width: number;
  readonly points: ReadonlyMap<string, MapPoint>;
}

/** The map layer with the lines of misses and the origins' markers. */
export function missLayer({ origins, flows }: Misses, { project, width, points }: MapFrame): JSX.Element {
  const requested = new Set(flows.flatMap((flow) => (flow.kind === "unknown" ? [] : flow.servers)));
  const placed = origins
    .flatMap(({ name, place }) => (place ? [{ name, place: project(place) }] : []))
    .sort((a, b) => Number(requested.has(b.name)) - Number(requested.has(a.name)));
  const markers = originMarkers(placed, [...points.values()], width);
  const lines = new Map<string, JSX.Element>();
  const draw = (kind: "to-shield" | "to-origin", start: MapPoint | undefined, end: MapPoint | undefined): void => {
    if (!start || !end || start === end) return;
    const key = `${start} ${end}`;
    const { line, arrow } = arrowLine(start, end, kind === "to-shield" ? 16 : 12);
    lines.set(
      key,
      <g key={key} class={`miss ${kind}`}>
        <path class="line" d={line} />
        <path class="arrow" d={arrow} />
      </g>,
    );
  };
  for (const flow of flows) {
    if (flow.kind === "unknown") continue;
    const via = points.get(flow.via);
    for (const region of flow.from) draw("to-shield", points.get(region), via);
    for (const server of flow.servers) draw("to-origin", via, markers.find(({ names }) => names.includes(server))?.at);
  }
  const isAssumed = (name: string): boolean => origins.some((one) => one.name === name && one.isPlaceAssumed);
  return (
    <>
      {[...lines.values()]}
      {markers.map(({ names, place, at, label, room }) => {
        const isRequested = names.some((name) => requested.has(name));
        const labelRoom = isRequested || markers.length <= MAX_LABELLED_MARKERS ? room : "none";
        const classes = ["origin", `room-${labelRoom}`, names.every(isAssumed) && "assumed", !isRequested && "unasked"];
        return (
          <g key={names[0]} class={classes.filter(Boolean).join(" ")} transform={`translate(${at.join(" ")})`}>
            <title>{`${names.length === 1 ? "Origin" : "Origins"} ${names.join(", ")}`}</title>
            <path class="leader" d={`M0 0L${place[0] - at[0]} ${place[1] - at[1]}`} />
            <rect x="-6" y="-6" width="12" height="12" rx="2" />
            <text text-anchor="middle">{label}</text>
          </g>
        );
      })}
    </>
  );
}

/** The legend, the choice among paths, and the paths in words. */
export function missCaption(misses: Misses, choose: (choice: string) => void): JSX.Element {
  const { origins, omittedPaths, choices, choice, shown, flows, otherVersions } = misses;
  const originName = (name: string): string => {
    const { place, isPlaceAssumed } = origins.find((origin) => origin.name === name) ?? {};
    return place === undefined ? `${name} (place unknown)` : isPlaceAssumed ? `${name} (place assumed)` : name;
  };
  const legend = {
    "to-shield": "to the shield",
    shield: "shield",
    "to-origin": "to the origin",
    origin: "origin",
    ...(origins.some(({ isPlaceAssumed }) => isPlaceAssumed) && { assumed: "place assumed" }),
  };
  const notes = [
    shown.length === 0 && "No route caches, so every request goes to its origin.",
    flows.length > 0 && "These paths hold while the origins are healthy.",
    otherVersions.length > 0 && `Paths may differ in ${otherVersions.join(", ")}, under another version.`,
    omittedPaths > 0 && `Not listed: ${formatPlural(omittedPaths, "more path")}.`,
  ].filter(Boolean);
  return (
    <div class="misses">
      <div class="title">
        <h3>Path of a miss</h3>
        {choices.length > 1 && (
          <select aria-label="Origin on the map" value={choice} onChange={(event) => choose(event.currentTarget.value)}>
            {choices.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        <ul class="legend" aria-hidden="true">
          {Object.entries(legend).map(([kind, text]) => (
            <li key={kind}>
              <span class={`key ${kind}`} />
              {text}
            </li>
          ))}
        </ul>
      </div>
      <div id="miss-paths">
        {shown.map(({ name, flows: own }) => (
          <dl key={name}>
            <dt>{name}</dt>
            {own.length === 0 && <dd>None of its regions is live.</dd>}
            {own.map((flow) => (
              <dd key={flow.via}>{flowText(flow, originName)}</dd>
            ))}
          </dl>
        ))}
        {notes.length > 0 && <p class="note">{notes.join(" ")}</p>}
      </div>
    </div>
  );
}
