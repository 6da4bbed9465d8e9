// Detects the two cases in which no setting makes a site fast: its application lets no two guests share a page, or no
// region is near its server. `init` and `doctor` report them first.

import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { type Coordinates, REGION_IDS, REGIONS, type RegionId } from "../../config/runtime/geo/regions.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasFormToken } from "../../edge/advice/form-token.ts";
import { RECIPE_PAGE } from "../../edge/advice/withheld.ts";
import { targetsOf } from "../../edge/http/stored-response.ts";
import { selectDirectives } from "../../edge/http/targeted.ts";
import { hasUnsharedName } from "../../edge/http/unshared-paths.ts";
import { roleOf } from "../../edge/request/cookies.ts";
import { headersOf, htmlOf, type SeenResponse } from "./response.ts";

/** A guest's response for a path, and the names of the cookies that the guest has by then. */
export interface GuestsPage {
  readonly path: string;
  readonly response: SeenResponse;
  readonly cookies: readonly string[];
  readonly route: Route;
}

/** Why guests can share neither the first page nor most others, as a clause, and what to do. Undefined if they can. */
export function whyNoSharedPages(
  seen: readonly GuestsPage[],
): { readonly reason: string; readonly advice: string } | undefined {
  const pages = seen.filter(
    ({ path, response }) => response.status === 200 && htmlOf(response) !== "" && !hasUnsharedName(path),
  );
  const areMost = (some: readonly unknown[]): boolean => some.length > pages.length / 2;
  const reason = pages[0] && whyUnshared(pages[0]);
  if (reason === undefined || !areMost(pages.filter(whyUnshared))) return undefined;
  // The recipe skips pages with a token.
  const advice = areMost(pages.filter(({ response, route }) => hasFormToken(htmlOf(response), route)))
    ? "Leave the pages uncached, because they have a form's token, which visitors must not share"
    : `For a shop or another program that you cannot edit, follow ${RECIPE_PAGE}`;
  return { reason, advice };
}

function whyUnshared({ response, cookies, route }: GuestsPage): string | undefined {
  const { directives } = selectDirectives(headersOf(response), targetsOf(route));
  // Unknown cookies count as sessions, unless the page has a lifetime: such a site expects a cache, and Meridian tests
  // whether they matter.
  const roles = directives.sMaxAge || directives.maxAge ? ["session"] : ["session", "unknown"];
  const sessions = cookies.filter((name) => !name.endsWith("=") && roles.includes(roleOf({ name, value: "1" }, route)));
  if (sessions.length > 0) return `the site gives every guest a cookie (${sessions.slice(0, 3).join(", ")})`;
  if (!directives.noStore && !directives.private) return undefined;
  return `the site marks its pages as ${directives.noStore ? "no-store" : "private"}`;
}

/** A server counts as far from a region at this round-trip time or more: the detour then outweighs what a hit saves. */
const FAR_MILLIS = 40;

/**
 * Describes the delay that the nearest of `regions` adds for a server at `place`. Undefined if the platform has a
 * region nearby.
 */
export function detourFrom(place: Coordinates, regions: readonly RegionId[]): string | undefined {
  const nearestOf = (ids: readonly RegionId[]): { readonly city: string; readonly trip: number } | undefined =>
    ids
      .map((id) => REGIONS[REGIONS[id].runsIn ?? id])
      .map(({ city, place: there }) => ({ city, trip: Math.round(roundTrip(place, there)) }))
      .toSorted((a, b) => a.trip - b.trip)[0];
  const used = nearestOf(regions);
  if (used === undefined || (nearestOf(REGION_IDS)?.trip ?? 0) < FAR_MILLIS) return undefined;
  return `no region is near the server, so for visitors there the way through ${used.city} adds about ${used.trip} ms to a hit, and ${2 * used.trip} ms to a miss`;
}
