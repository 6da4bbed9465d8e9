// Proposes the origin's place from the countries of its addresses. A database knows where an address is registered,
// not where its server runs, so a proposal is never more than a guess. There is none for a proxy's address, for a
// private one, or for a country with two regions.

import { countryPlace } from "../../config/runtime/geo/country-places.ts";
import { greatCircle } from "../../config/runtime/geo/distance.ts";
import { parseIpAddress } from "../../config/runtime/geo/ip-address.ts";
import { type Coordinates, REGION_IDS, REGIONS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { signOfCache } from "../../config/runtime/http/sign-of-cache.ts";
import { type OriginPlace, type PlaceChoice, regionNearest, regionText, shieldFor } from "./place.ts";
import type { Seen } from "./seen.ts";

/** A guess at the origin's place, or the reason why there is none. */
export type PlaceProposal = Exclude<PlaceChoice, { readonly kind: "given" }>;

/** An address of the origin, with the country in the address database. */
export interface RegisteredAddress {
  readonly address: string;
  readonly country: string | undefined;
}

/** Headers that reveal a CDN or an anycast provider, whose address says nothing about the server's place. */
const NETWORKS: readonly (readonly [name: string, header: string, value?: RegExp])[] = [
  ["Vercel", "x-vercel-id"],
  ["Netlify", "x-nf-request-id"],
  ["Cloudflare", "cf-ray"],
  ["Cloudflare", "server", /^cloudflare/i],
  ["CloudFront", "x-amz-cf-id"],
  ["Fastly", "x-fastly-request-id"],
  ["Fastly", "x-served-by", /\bcache-/],
  ["Akamai", "akamai-grn"],
  ["Akamai", "x-akamai-transformed"],
  ["Azure Front Door", "x-azure-ref"],
  ["Fly.io", "fly-request-id"],
  ["Google's network", "server", /^(?:Google Frontend|UploadServer)/],
  ["Imperva", "x-iinfo"],
  ["Sucuri", "x-sucuri-id"],
  ["Meridian", "meridian-request-id"],
  ["a CDN", "server", /cdn|akamai|ddos-guard|netlify|vercel|cloudfront/i],
  ["a CDN", "x-cdn"],
  // A proxy or cache also prevents guessing the origin's place, even though it may run on the server's machine.
  ["a proxy", "via"],
  ["a cache", "x-cache"],
  ["a cache", "cache-status"],
];

/** Countries with servers on two coasts. One point for the country would be wrong for half of them. */
const TWO_REGIONS: Readonly<Record<string, readonly RegionId[]>> = { US: ["wnam", "enam"], CA: ["wnam", "enam"] };

/**
 * For the US or Canada, names the west and east coast regions (`wnam`, `enam`) for a message; undefined for other
 * countries.
 */
export const twoRegionsOf = (country: string): string | undefined =>
  TWO_REGIONS[country]?.map(regionText).join(" and ");

/** Up to this distance from a region's city, the region's name is as good as coordinates, and easier to check. */
const NAMED_KILOMETRES = 1_500;

export function proposePlace(seen: readonly Pick<Seen, "headers">[], all: readonly RegisteredAddress[]): PlaceProposal {
  const unknown = (reason: string): PlaceProposal => ({ kind: "unknown", reason });
  const proxy = proxyIn(seen);
  if (proxy !== undefined)
    return unknown(`${proxy} responds for the site, and its address says nothing about the server`);
  if (all.length === 0) return unknown("the site's address could not be looked up");
  const addresses = all.filter(({ address }) => parseIpAddress(address)?.lookup !== undefined);
  if (addresses.length === 0) return unknown("a local or private address says nothing about the server's place");
  const countries = [...new Set(addresses.flatMap(({ country }) => country ?? []))];
  if (countries.length > 1) return unknown(`the site has addresses in several countries (${countries.join(", ")})`);
  const { address, country = "" } = addresses.find((one) => one.country !== undefined) ?? {};
  const point = countryPlace(country)?.coordinates;
  if (point === undefined) return unknown("the country of the site's address is unknown");
  const basis = `the address ${address} is registered in the country ${country}`;
  const both = twoRegionsOf(country);
  return both === undefined
    ? { kind: "guessed", place: placeAt(point), basis }
    : unknown(`${basis}, which has two regions: ${both}`);
}

function proxyIn(seen: readonly Pick<Seen, "headers">[]): string | undefined {
  for (const [name, header, value = /^/] of NETWORKS) {
    if (seen.some(({ headers }) => headers[header] !== undefined && value.test(headers[header]))) return name;
  }
  return seen.some(({ headers }) => signOfCache({ get: (name) => headers[name] }) !== undefined)
    ? "a cache"
    : undefined;
}

/**
 * Returns the name of the region nearest to `point`, to write as the origin's `place`. Returns `point` itself if that
 * region is far away, or would lead to another shield.
 */
function placeAt(point: Coordinates): OriginPlace {
  const region = regionNearest(point, REGION_IDS);
  const isNear = greatCircle(point, REGIONS[region].place) <= NAMED_KILOMETRES;
  return isNear && shieldFor(region) === shieldFor(point) ? region : point;
}
