// Chooses the URLs of a comparison: the first page, the targets of its redirects, then some of its links and files. Links
// and redirects contribute only their paths, so nothing is contacted but the site and its configured origins. No word
// tells for certain whether a link acts, so a logged-in user follows only links that have given guests a page too.

import { isComparable } from "./differences.ts";
import {
  hostsOfSite,
  isThrottled,
  mediaTypeOf,
  type ObservedUrl,
  pathAndQuery,
  redirectTarget,
  type UrlPlan,
} from "./observation.ts";
import { linksOfPage, namesAction, type PageLink } from "./page-links.ts";
import { observeAsGuests, observeAsUser, type PlannedUrl, twoGuests, userAndGuest, type VisitPorts } from "./visits.ts";

/** URLs of one walk, with the targets of redirects. */
export const COMPARED_URLS = 12;
/** Pages, files and feeds that are taken from the first page's links. */
export const COMPARED_PAGES = 4;
export const COMPARED_FILES = 4;
const COMPARED_FEEDS = 1;
/** A walk begins no further URL after this time. */
const COMPARISON_MILLIS = 60_000;

export interface WalkPorts extends VisitPorts {
  /** Undefined for a URL that is not to be requested, as when the CDN does not say how it serves it. */
  plan(url: URL): Promise<UrlPlan | undefined>;
}

interface Walker {
  observe(step: PlannedUrl): Promise<ObservedUrl>;
  /** Which of the first page's harmless links to follow. */
  choose(links: readonly PageLink[]): readonly PageLink[];
}

/** What two guests see of the site. */
export function walkAsGuests(start: URL, ports: WalkPorts): Promise<ObservedUrl[]> {
  const guests = twoGuests();
  return walk(start, { observe: (step) => observeAsGuests(step, guests, ports), choose: someOfEachKind }, ports);
}

/** What the owner of these `name=value` pairs and a guest see, after the guests' walk from the same first page. */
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
  const steps: Pick<PageLink, "url" | "destination">[] = [{ url: start, destination: "document" }];
  let hasLinks = false;
  for (const step of steps) {
    if (urls.length >= COMPARED_URLS || ports.now() >= endAt) break;
    const url = new URL(start.origin + pathAndQuery(step.url));
    const plan = urls.some((known) => known.url.href === url.href) ? undefined : await ports.plan(url);
    if (plan === undefined) continue;
    const observed = await walker.observe({ ...step, url, plan });
    urls.push(observed);
    if ([...observed.direct, ...observed.through].flat().some(isThrottled)) break;
    const last = observed.through[0].at(-1);
    const hosts = hostsOfSite(observed);
    const target = redirectTarget(last, url);
    if (target !== undefined) {
      // Every browser follows a redirect, so its parameters are no reason for suspicion.
      if (hosts.includes(target.host) && !namesAction(target, step.destination)) steps.push({ ...step, url: target });
    } else if (!hasLinks && last !== undefined && mediaTypeOf(last) === "text/html") {
      hasLinks = true;
      const links = linksOfPage(last.body, url).filter((link) => hosts.includes(link.url.host));
      steps.push(...walker.choose(harmlessLinks(links, url)));
    }
  }
  return urls;
}

/** One link for each other URL, unless any link to that URL is an action. */
function harmlessLinks(links: readonly PageLink[], page: URL): PageLink[] {
  const taken = new Set([page, ...links.filter(({ isAction }) => isAction).map(({ url }) => url)].map(pathAndQuery));
  return links.filter(({ url }) => !taken.has(pathAndQuery(url)) && taken.add(pathAndQuery(url)));
}

/** Some pages, files and feeds. Those of different folders and types come first, because they differ in their rules. */
function someOfEachKind(links: readonly PageLink[]): PageLink[] {
  const kinds = new Set<string>();
  const [distinct, similar]: [PageLink[], PageLink[]] = [[], []];
  for (const link of links) {
    const kind = link.destination === "document" ? `/${link.url.pathname.split("/")[1]}` : link.destination;
    (kinds.has(kind) ? similar : distinct).push(link);
    kinds.add(kind);
  }
  const ranked = [...distinct, ...similar];
  const pages = ranked.filter(({ destination }) => destination === "document");
  const feeds = ranked.filter(({ destination }) => destination === "empty");
  const files = ranked.filter(({ destination }) => destination !== "document" && destination !== "empty");
  return [...pages.slice(0, COMPARED_PAGES), ...files.slice(0, COMPARED_FILES), ...feeds.slice(0, COMPARED_FEEDS)];
}
