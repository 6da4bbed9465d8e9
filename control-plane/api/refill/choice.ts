// Chooses what a refill fetches: the most requested URLs that its purges match, each in the regions that had requests for
// it. URLs are matched by the same keys as stored responses, and by the tags of their latest response.

import { type PopularUrl, tagCode, tagCodesOf } from "../../../config/runtime/metrics/popular-urls.ts";
import type { WarmQuery } from "../../../config/runtime/warming.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { Receipt } from "../../hub/commands.ts";
import { probesOf, purgeTarget } from "../../purge/purge-target.ts";

/** A purge that a hub has accepted. */
export type RefilledPurge = Pick<Receipt, "id" | "scopes" | "keepImmutable">;

/** A URL in a region. */
export type RefillVisit = WarmQuery & { readonly region: RegionId };

export interface RefillChoice {
  /** In the order in which they were made. */
  readonly purges: readonly RefilledPurge[];
  /** The number of URLs. */
  readonly most: number;
  /** The URLs under which the responses for a URL are stored. */
  readonly purgedUrls: (url: string) => readonly string[];
}

/** The visits for each chosen URL, the most requested URL first. Each demands the last purge that matches it. */
export function chooseVisits(
  regions: readonly { readonly region: RegionId; readonly popular: readonly PopularUrl[] }[],
  { purges, most, purgedUrls }: RefillChoice,
): RefillVisit[][] {
  const matchers = purges.map((purge) => ({ ...purge, keys: keysOfPurge(purge, purgedUrls) }));
  const keysByUrl = new Map<string, readonly string[]>();
  const found = new Map<string, { requests: number; readonly visits: RefillVisit[] }>();
  for (const { region, popular } of regions) {
    for (const one of popular) {
      const { url, country, type, isImmutable } = one;
      const ofUrl = keysByUrl.get(url) ?? purgedUrls(url).flatMap(keysOfUrl);
      keysByUrl.set(url, ofUrl);
      const own = [...ofUrl, ...tagCodesOf(one).map((code) => `tag ${code}`)];
      const purge = matchers.findLast(
        ({ keys, keepImmutable }) => !(keepImmutable && isImmutable) && own.some((key) => keys.has(key)),
      );
      if (purge === undefined) continue;
      const sum = found.get(url) ?? { requests: 0, visits: [] };
      found.set(url, sum);
      sum.requests += one.requests;
      sum.visits.push({ url, region, from: country, after: purge.id, like: { type } });
    }
  }
  const ranked = [...found.values()].sort((a, b) => b.requests - a.requests);
  return ranked.slice(0, most).map(({ visits }) => visits);
}

const keysOfPurge = ({ scopes }: RefilledPurge, purgedUrls: RefillChoice["purgedUrls"]): ReadonlySet<string> =>
  new Set(
    scopes.flatMap((scope) =>
      probesOf(scope, purgedUrls).map((probe) => `${scope.kind} ${scope.kind === "tag" ? tagCode(probe) : probe}`),
    ),
  );

function keysOfUrl(url: string): string[] {
  const { prefixes, hosts } = purgeTarget(url, []);
  return [
    "everything ",
    `url ${url}`,
    ...prefixes.map((prefix) => `prefix ${prefix}`),
    ...hosts.map((host) => `host ${host}`),
  ];
}
