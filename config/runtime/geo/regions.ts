// The regions Meridian knows: the location hints of Durable Objects. Their order is fixed, because local ports and
// tables follow it: a new hint is appended. A region's place is where its shards usually run; the local run emulates
// distances between places.

/** Region ids, in the order that ports and tables follow. */
export const REGION_IDS = [
  "wnam",
  "enam",
  "sam",
  "weur",
  "eeur",
  "apac",
  "oc",
  "afr",
  "me",
  "apac-ne",
  "apac-se",
] as const;
export type RegionId = (typeof REGION_IDS)[number];

/** A point on the earth, in degrees: latitude -90 to 90, longitude -180 to 180. */
export interface Coordinates {
  readonly latitude: number;
  readonly longitude: number;
}

/** The defaults of a region: its display name and the place of its usual data centre. */
export interface RegionInfo {
  readonly name: string;
  readonly city: string;
  readonly country: string;
  readonly place: Coordinates;
  /**
   * The region in which Cloudflare really starts this region's Durable Objects, because it hosts none at `place`. The
   * local run still emulates `place`.
   */
  readonly runsIn?: RegionId;
}

export const REGIONS: Readonly<Record<RegionId, RegionInfo>> = {
  wnam: {
    name: "Western North America",
    city: "Los Angeles",
    country: "US",
    place: { latitude: 34.05, longitude: -118.24 },
  },
  enam: {
    name: "Eastern North America",
    city: "Ashburn",
    country: "US",
    place: { latitude: 39.04, longitude: -77.49 },
  },
  sam: {
    name: "South America",
    city: "São Paulo",
    country: "BR",
    place: { latitude: -23.55, longitude: -46.63 },
    runsIn: "enam",
  },
  weur: { name: "Western Europe", city: "Amsterdam", country: "NL", place: { latitude: 52.37, longitude: 4.9 } },
  eeur: { name: "Eastern Europe", city: "Warsaw", country: "PL", place: { latitude: 52.23, longitude: 21.01 } },
  apac: { name: "Asia-Pacific", city: "Tokyo", country: "JP", place: { latitude: 35.68, longitude: 139.69 } },
  oc: { name: "Oceania", city: "Sydney", country: "AU", place: { latitude: -33.87, longitude: 151.21 } },
  afr: {
    name: "Africa",
    city: "Johannesburg",
    country: "ZA",
    place: { latitude: -26.2, longitude: 28.05 },
    runsIn: "weur",
  },
  me: {
    name: "Middle East",
    city: "Dubai",
    country: "AE",
    place: { latitude: 25.2, longitude: 55.27 },
    runsIn: "eeur",
  },
  "apac-ne": {
    name: "Northeast Asia-Pacific",
    city: "Seoul",
    country: "KR",
    place: { latitude: 37.57, longitude: 126.98 },
  },
  "apac-se": {
    name: "Southeast Asia-Pacific",
    city: "Singapore",
    country: "SG",
    place: { latitude: 1.35, longitude: 103.82 },
  },
};

export const isRegionId = (text: string): text is RegionId => (REGION_IDS as readonly string[]).includes(text);
