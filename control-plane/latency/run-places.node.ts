// Where a measurement's clients and its origin are, according to the local run and the control API.

import { isRegionId, REGION_IDS, REGIONS } from "../../config/runtime/geo/regions.ts";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import type { ApiExplanation } from "../api/observe/explanation.ts";
import { ROUTES } from "../api/routes.ts";
import { missingPlaces } from "../deploy/checks/missing-place.ts";
import { loadConfiguration } from "../local/prepare/configuration.node.ts";
import type { RunRecord } from "../local/state/state-files.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { shown } from "../package/locations.node.ts";
import { PLACE_OF_REGION, type ProbePlace } from "./places.ts";

export const defaultPlaces = (run: RunRecord | undefined): ProbePlace[] =>
  REGION_IDS.filter((id) => run === undefined || run.regions[id] !== undefined).map((id) => PLACE_OF_REGION[id]);

/** The maximum number of concurrent `explain` calls to the control API. Each waits for all regions. */
const CONCURRENT_EXPLANATIONS = 6;

/** A place, and how the measured URL is served there, if the control API has said so. */
export interface ExplainedPlace {
  readonly place: ProbePlace;
  readonly served?: ApiExplanation;
}

/**
 * Calls the control API's `explain` for each place. If that fails, a country gets no coordinates, and the map omits it.
 */
export async function explainPlaces(
  places: readonly ProbePlace[],
  url: string,
  client: ApiClient,
  target: "local-run" | "other",
): Promise<ExplainedPlace[]> {
  const explain = async (place: ProbePlace): Promise<ExplainedPlace> => {
    if (target === "other" && place.place !== undefined) return { place };
    const result = await client.call(ROUTES.explain, { query: { url, from: place.from } });
    if (result.kind === "failed") return { place };
    const { source, coordinates } = result.value.client;
    const located = source === "region" ? place : { place: coordinates, ...place };
    // Outside the local run, only the coordinates are kept, because the control API may belong to another deployment.
    return target === "other" ? { place: located } : { place: located, served: result.value };
  };
  const explained: ExplainedPlace[] = [];
  for (let at = 0; at < places.length; at += CONCURRENT_EXPLANATIONS)
    explained.push(...(await Promise.all(places.slice(at, at + CONCURRENT_EXPLANATIONS).map(explain))));
  return explained;
}

/**
 * Returns a function that finds the origin of a page's file in the local run. Each file is explained once, for the first
 * place. If it comes from that place's origin of the page, each place gets it from its own, which may be a replica.
 */
export function originsOfFiles(
  places: readonly ProbePlace[],
  site: string,
  client: ApiClient,
): (path: string, place: ProbePlace) => Promise<ProbePlace["origin"]> {
  const explained = new Map<string, Promise<ExplainedPlace[]>>();
  return async (path, place) => {
    const explain = () => explainPlaces(places.slice(0, 1), `${new URL(site).origin}${path}`, client, "local-run");
    const served = (await explained.getOrInsertComputed(path, explain))[0]?.served;
    const isElsewhere = served !== undefined && served.origin.name !== places[0]?.origin?.name;
    const name = isElsewhere ? served.origin.name : place.origin?.name;
    return name === undefined ? undefined : { name, path: served?.originPath };
  };
}

/** Whether Meridian refuses or redirects a place's visitors, and a rule by country may be the reason. */
export const isTurnedAway = ({ served }: ExplainedPlace): boolean =>
  served?.edgeAnswer !== undefined && served.byCountry?.some((rule) => rule !== "key") === true;

/** Notes on places whose times say nothing about real visitors, because the URL has rules by country. */
export function notesOnCountries(places: readonly ExplainedPlace[]): string[] {
  const names = (test: (one: ExplainedPlace) => unknown): string =>
    places
      .filter(test)
      .map(({ place }) => place.name)
      .join(", ");
  const away = names(isTurnedAway);
  const without = names(({ served }) => served?.byCountry && served.client.country === undefined);
  return [
    away &&
      `This URL has rules by country, and Meridian refuses or redirects ${away}. Name the countries that it serves with --places.`,
    without && `This URL has rules by country, but no country is known for ${without}. Name countries with --places.`,
  ].filter((note) => note !== "");
}

/** Notes on what a local run assumes about its origin's distance. */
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

/**
 * Notes on origins with neither `place` nor `shield` in the configuration file. None if `notesOnOrigin` reports that
 * already, or if the file is unusable.
 */
export async function notesOnPlaces(file: string, run: RunRecord | undefined): Promise<string[]> {
  if (run?.distantOrigin?.assumedIn !== undefined) return [];
  const loaded = await loadConfiguration(file);
  return (loaded.kind === "loaded" ? missingPlaces(loaded.config) : []).map(
    ({ path, detail, remedy }) =>
      `In ${shown(file)}, ${path} ${detail}. ${remedy.advice} ${remedy.lines.join("").replace(/,$/, ".")}`,
  );
}
