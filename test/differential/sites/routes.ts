// The kinds of route on which Meridian serves the sites. None of them permits a response that differs from the
// origin's.

import type { ConfigInput } from "../../../config/schema/schema.ts";

/** The settings of each kind. A site's host name selects its route. */
export const ROUTES = {
  default: {},
  bypass: { mode: "bypass" },
  "forward-all": { forward: "all" },
  campaigns: { key: { query: { except: ["utm_*"] } } },
  countries: { key: { country: true } },
  "detect-vary": { detectVary: true },
  "no-copies": { edgeCache: "never" },
  resident: { residency: ["weur"] },
} satisfies Record<string, Partial<NonNullable<ConfigInput["routes"]>[number]>>;

export type RouteKind = keyof typeof ROUTES;

/** A target without the campaign parameter, which visitors put last. */
export const withoutCampaign = (target: string): string => target.replace(/[?&]utm_source=\w+$/, "");
