// Checks whether Meridian can make a site faster at all (site/limits-of-help.ts). These warnings come first, because no
// other advice changes them. There is no warning about pages if they get hits anyway, for example through a team's own
// code.

import { originPlace, regionsOf } from "../../config/schema/places.ts";
import type { Config } from "../../config/schema/schema.ts";
import { detourFrom, whyNoSharedPages } from "../site/limits-of-help.ts";
import { htmlOf, pathAndQuery } from "../site/response.ts";
import { type CheckResult, warning } from "./check-result.ts";
import { hasHits } from "./site/misses.ts";
import type { SiteInfo } from "./site/site-checks.ts";

/** A warning for each origin whose `place` is far from every region that the platform has. */
export const checkDetours = (config: Pick<Config, "origins" | "regions">): CheckResult[] =>
  Object.entries(config.origins).flatMap(([name, origin]) => {
    const place = origin.place && originPlace(config, origin);
    const detour = place && detourFrom(place, regionsOf(config));
    const advice = "If most visitors are near the server, compare both ways before you deploy: npx meridian latency";
    return detour ? warning(`place of ${name}`, detour, advice) : [];
  });

/** A warning if the origin lets no two guests share a page. */
export function checkSharedPages(info: SiteInfo): CheckResult[] {
  const urls = info.kind === "observed" ? info.urls : [];
  // Bypass routes are left out, because the owner has turned their cache off on purpose.
  const pages = urls.filter(
    ({ plan, direct }) => plan.route.mode === "cache" && direct[0].some((one) => htmlOf(one) !== ""),
  );
  if (pages.some(hasHits)) return [];
  const why = whyNoSharedPages(
    pages.flatMap(({ url, plan: { route }, direct: [visits] }) =>
      visits
        .slice(0, 1)
        .map((response) => ({ path: pathAndQuery(url), response, cookies: [...response.cookies.keys()], route })),
    ),
  );
  return why ? [warning("site pages", `no setting gives the pages hits: ${why.reason}`, why.advice)] : [];
}
