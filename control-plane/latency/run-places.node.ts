// Where a measurement's clients and its origin are, according to the local run and the control API.

import { isLoopback } from "../../config/runtime/spelling/loopback.ts";
import { isRegionId, REGION_IDS, REGIONS } from "../../config/runtime/world/regions.ts";
import { ROUTES } from "../api/routes.ts";
import { missingPlaces } from "../deploy/checks/missing-place.ts";
import { loadConfiguration } from "../local/prepare/configuration.node.ts";
import type { RunRecord } from "../local/state/state-files.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { shown } from "../package/locations.node.ts";
import { PLACE_OF_REGION, type ProbePlace } from "./places.ts";

export const defaultPlaces = (run: RunRecord | undefined): ProbePlace[] =>
  REGION_IDS.filter((id) => run === undefined || run.regions[id] !== undefined).map((id) => PLACE_OF_REGION[id]);

/**
 * Looks up coordinates of places given by country or address, as the deployment's `explain` reports them. Without
 * an answer they stay unknown, and the map omits them.
 */
export async function locate(places: readonly ProbePlace[], url: URL, client: ApiClient): Promise<ProbePlace[]> {
  const located: ProbePlace[] = [];
  for (const place of places) {
    if (place.place !== undefined || place.from === undefined) {
      located.push(place);
      continue;
    }
    const answer = await client.ask(ROUTES.explain, { query: { url: url.origin, from: place.from } });
    const isLocated = answer.kind === "answer" && answer.value.client.source !== "region";
    located.push(isLocated ? { ...place, place: answer.value.client.coordinates } : place);
  }
  return located;
}

/** What the times of a local run assume about its origin's distance. */
export function notesOnOrigin(run: RunRecord | undefined): string[] {
  const { hostname, assumedIn } = run?.distantOrigin ?? {};
  const notes: string[] = [];
  if (assumedIn !== undefined && isRegionId(assumedIn)) {
    const change =
      run?.startedFrom?.originUrls === undefined
        ? 'give the origin a place in the configuration, such as place: "weur", and start Meridian again'
        : 'put its url and a place, such as place: "weur", into the configuration, and start Meridian without --origin';
    notes.push(
      `The origin has no place, so these figures assume it in ${REGIONS[assumedIn].city} (${assumedIn}), next to its shield. ` +
        `If it runs elsewhere, a deployment's misses take longer than shown: ${change}.`,
    );
  }
  if (hostname !== undefined && !isLoopback(hostname)) {
    notes.push(`Cold and direct times include this machine's real distance to ${hostname}, besides the emulated one.`);
  }
  return notes;
}

/** The places that a configuration file lacks, unless `notesOnOrigin` reports that. None if the file is unusable. */
export async function notesOnPlaces(file: string, run: RunRecord | undefined): Promise<string[]> {
  if (run?.distantOrigin?.assumedIn !== undefined) return [];
  const loaded = await loadConfiguration(file);
  return (loaded.kind === "loaded" ? missingPlaces(loaded.config) : []).map(
    ({ path, detail, remedy }) =>
      `In ${shown(file)}, ${path} ${detail}. ${remedy.advice} ${remedy.lines.join("").replace(/,$/, ".")}`,
  );
}
