// Reports origins' quirks, such as missing compression or a needless `Vary` (site/quirks.ts), unless a route makes them
// harmless. The requests go only to the origins: a request for Markdown through Meridian could cost real visitors their
// hits.

import type { Route } from "../../../config/schema/schema.ts";
import { findQuirks, QUIRKS, QUIRKS_MILLIS, type QuirkSample, type Repeat } from "../../site/quirks.ts";
import { isThrottled, pathAndQuery } from "../../site/response.ts";
import { type CheckResult, warning } from "../check-result.ts";
import { BY_ADDRESS, dependsOnAddress } from "./address-check.ts";
import { isComparable } from "./differences.ts";
import { onRoute } from "./header-advice.ts";
import { missCauseOf } from "./misses.ts";
import { hostAtOrigin, type ObservedUrl, type SeenVisit } from "./observation.ts";
import type { VisitPorts } from "./visits.ts";

type Sample = QuirkSample & SeenVisit & { readonly observed: ObservedUrl };

/**
 * Tests the origins for quirks, such as missing compression, and returns warnings. `routes` are all of the CDN's
 * routes.
 */
export async function checkQuirks(
  urls: readonly ObservedUrl[],
  routes: readonly Route[],
  ports: VisitPorts,
): Promise<CheckResult[]> {
  if (urls.some(({ direct, through }) => [...direct, ...through].flat().some(isThrottled))) return [];
  const endAt = ports.now() + QUIRKS_MILLIS;
  let hasEnded = false;
  const repeat: Repeat<Sample> = async ({ observed: { plan }, sent }, changed) => {
    if (hasEnded || ports.now() >= endAt) return undefined;
    const headers = { ...sent, ...changed, ...plan.originHeaders };
    const response = await ports.get({ server: plan.origin.url, path: plan.originPath, headers });
    hasEnded = "status" in response && isThrottled(response);
    return "status" in response && !hasEnded ? response : undefined;
  };
  const byAddress: Sample[] = [];
  // A route that bypasses the cache sends no fills.
  for (const observed of urls.filter((one) => isComparable(one) && one.plan.route.mode === "cache")) {
    const sample = sampleOf(observed);
    if (await dependsOnAddress(observed, (headers) => repeat(sample, headers))) byAddress.push(sample);
  }
  const results = warningsOn("site address", BY_ADDRESS, byAddress);
  for (const group of Map.groupBy(urls.filter(isComparable), ({ plan }) => plan.route.origin).values()) {
    const found = await findQuirks(group.map(sampleOf), hostAtOrigin(group[0] as ObservedUrl), repeat);
    const markdown = routes.some(takesMarkdown) ? [] : found.markdown.filter((one) => isSharedAcross("accept", one));
    const varying = found.needlessVary.filter(
      (one) => isSharedAcross("user-agent", one) && !one.observed.plan.route.key.device,
    );
    results.push(
      ...warningsOn("site Markdown", QUIRKS.markdown, markdown, 'add "Accept" to variantHeaders'),
      ...warningsOn("site compression", QUIRKS.uncompressed, found.uncompressed),
      ...warningsOn(
        "site Vary",
        QUIRKS.needlessVary,
        varying,
        "let all browsers of one kind of device share a copy, with key.device",
      ),
    );
  }
  return results;
}

const sampleOf = (observed: ObservedUrl): Sample => ({
  ...(observed.direct[0].at(-1) as SeenVisit),
  path: pathAndQuery(observed.url),
  observed,
});

/** Whether a route's condition selects the requests for Markdown. */
const takesMarkdown = ({ match }: Route): boolean => /markdown/i.test(JSON.stringify(match.when ?? {}));

/** Causes of misses that only a cacheable response has. */
const OF_CACHEABLE: readonly string[] = ["compared", "fill-differs"];

/** Whether Meridian would serve the same cached response regardless of the request header `header`. */
function isSharedAcross(header: string, { observed: { plan, through } }: Sample): boolean {
  const { variantHeaders, key, actions } = plan.route;
  const handled = [...variantHeaders, ...key.headers, ...(actions?.request?.remove ?? [])];
  if (handled.some((name) => name.toLowerCase() === header)) return false;
  return through
    .flat()
    .map(missCauseOf)
    .some((cause) => cause === undefined || OF_CACHEABLE.includes(cause));
}

function warningsOn(
  check: string,
  { finding, advice }: { readonly finding: string; readonly advice: string },
  samples: readonly Sample[],
  setting?: string,
): CheckResult[] {
  const remedyFor = ({ observed }: Sample): string =>
    setting === undefined ? advice : `${advice}. Or ${setting} ${onRoute(observed)}`;
  return [...Map.groupBy(samples, remedyFor)].map(([remedy, group]) =>
    warning(check, `${group.map(({ path }) => path).join(", ")}: ${finding}`, remedy),
  );
}
