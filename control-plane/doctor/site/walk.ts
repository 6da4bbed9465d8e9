// The doctor's two crawls of a site: one as two guests, and one as a logged-in user beside a guest. Any link may
// trigger an action, so the user follows only links that have also given guests a page.

import { type Crawler, crawl, someOfEachKind } from "../../site/crawl.ts";
import { isThrottled, pathAndQuery } from "../../site/response.ts";
import { isComparable } from "./differences.ts";
import { hostsOfSite, type ObservedUrl, type UrlPlan } from "./observation.ts";
import { observeAsGuests, observeAsUser, type PlannedUrl, twoGuests, userAndGuest, type VisitPorts } from "./visits.ts";

/** The maximum number of URLs in one crawl, including redirect targets. */
export const COMPARED_URLS = 12;
/** The maximum number of linked pages to visit. */
export const COMPARED_PAGES = 4;
export const COMPARED_FILES = 4;
const COMPARED_FEEDS = 1;
/** A crawl starts no new URL after this time. */
const COMPARISON_MILLIS = 60_000;

export interface WalkPorts extends VisitPorts {
  /** How the CDN serves a URL. Undefined if the URL must be skipped, as when the CDN does not say. */
  plan(url: URL): Promise<UrlPlan | undefined>;
}

interface Walker extends Pick<Crawler, "choose"> {
  observe(step: PlannedUrl): Promise<ObservedUrl>;
}

/** What two guests see of the site. */
export function walkAsGuests(start: URL, ports: WalkPorts): Promise<ObservedUrl[]> {
  const guests = twoGuests();
  const quota = { pages: COMPARED_PAGES, files: COMPARED_FILES, feeds: COMPARED_FEEDS };
  const choose: Walker["choose"] = (links) => someOfEachKind(links, quota);
  return walk(start, { observe: (step) => observeAsGuests(step, guests, ports), choose }, ports);
}

/**
 * Crawls the site as a logged-in user and as a guest, following only links that gave status 200 in the guests' crawl
 * (`ofGuests`).
 */
export function walkAsUser(
  cookies: readonly string[],
  ofGuests: readonly [ObservedUrl, ...ObservedUrl[]],
  ports: WalkPorts,
): Promise<ObservedUrl[]> {
  const visitors = userAndGuest(cookies, ports.now());
  const open = ofGuests.filter(
    (seen) => isComparable(seen) && seen.direct.flat().every(({ status }) => status === 200),
  );
  const paths = new Set(open.map(({ url }) => pathAndQuery(url)));
  const choose: Walker["choose"] = (links) => links.filter(({ url }) => paths.has(pathAndQuery(url)));
  return walk(ofGuests[0].url, { observe: (step) => observeAsUser(step, visitors, ports), choose }, ports);
}

/** Observes at most `COMPARED_URLS` URLs. It stops early when its time is over, or when it meets a rate limit. */
async function walk(start: URL, walker: Walker, ports: WalkPorts): Promise<ObservedUrl[]> {
  const endAt = ports.now() + COMPARISON_MILLIS;
  const urls: ObservedUrl[] = [];
  await crawl(start, {
    maxUrls: COMPARED_URLS,
    linksOf: "first-page",
    choose: walker.choose,
    async visit(step) {
      if (ports.now() >= endAt) return "stop";
      const plan = await ports.plan(step.url);
      if (plan === undefined) return "skip";
      const observed = await walker.observe({ ...step, plan });
      urls.push(observed);
      if ([...observed.direct, ...observed.through].flat().some(isThrottled)) return "stop";
      const response = observed.through[0].at(-1);
      return response === undefined ? "skip" : { response, hosts: hostsOfSite(observed) };
    },
  });
  return urls;
}
