// The options of `meridian latency --probes globalping`: a public address, countries, and few probes.

import { LATENCY_LIMITS } from "../../latency/limits.ts";
import { parsePlaces } from "../../latency/places.ts";
import type { GlobalpingOptions } from "../../latency/probes/globalping.node.ts";
import { isLoopback } from "../common-options.node.ts";
import type { Terminal } from "../terminal.node.ts";
import type { LatencyRequest } from "./latency-request.node.ts";

/** One large country near each part of the world. */
const COUNTRIES = "US,BR,DE,ZA,IN,JP,AU";
/** Enough for a median, and few enough for several runs an hour without an account. */
const PROBES_PER_PLACE = 5;

/** What is measured, or a usage error. */
export function readGlobalping(
  { url, path, places, options, usage }: LatencyRequest,
  { environment }: Terminal,
): Omit<GlobalpingOptions, "clock"> {
  if (isLoopback(url.hostname)) usage("--probes needs a public address: --url URL");
  if (options.direct !== undefined || options.rate !== undefined)
    usage("--probes cannot be used with --direct or --rate");
  const standard = parsePlaces(COUNTRIES);
  const chosen = places ?? (standard.kind === "places" ? standard.places : []);
  const countries = chosen.map((place) => {
    const { from = "" } = place;
    return /^[A-Z]{2}$/.test(from) ? { ...place, from } : usage(`--probes takes countries only, such as JP: "${from}"`);
  });
  const probesPerPlace = options.samples ?? PROBES_PER_PLACE;
  if (countries.length * probesPerPlace > LATENCY_LIMITS.globalpingProbes) {
    usage(`--probes uses at most ${LATENCY_LIMITS.globalpingProbes} probes: give fewer --places or --samples`);
  }
  // CI sets an empty variable for a missing secret, and a run needs no account.
  const token = environment.GLOBALPING_TOKEN?.trim() || undefined;
  return {
    api: environment.GLOBALPING_API ?? "https://api.globalping.io",
    token,
    url: new URL(path, url),
    places: countries,
    probesPerPlace,
  };
}
