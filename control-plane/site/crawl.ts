// Chooses the URLs that `init`, `doctor` and `deploy` request: the first page, the targets of redirects, and some
// links. Links and redirects contribute only their paths, so no other host is contacted. Invariant: once any link to a
// URL looks like an action, such as a logout, no link to it is followed.

import { isFile, linksOfPage, namesAction, type PageLink } from "./page-links.ts";
import { htmlOf, isThrottled, pathAndQuery, redirectTarget, type SeenResponse } from "./response.ts";

/** A URL to visit on the first page's host, and what a browser would request it as, such as a document or an image. */
export type CrawlStep = Pick<PageLink, "url" | "destination">;

/** A visit's response, with the hosts that count as this site; or an order to skip the URL or stop the crawl. */
export type CrawlOutcome = { readonly response: SeenResponse; readonly hosts: readonly string[] } | "skip" | "stop";

/** A command's limits and callbacks for a crawl. */
export interface Crawler {
  /** The maximum number of URLs to visit, including redirect targets. */
  readonly maxUrls: number;
  readonly linksOf: "first-page" | "every-page";
  visit(step: CrawlStep): Promise<CrawlOutcome>;
  /** Which of a page's harmless links to follow. */
  choose(links: readonly PageLink[]): readonly PageLink[];
}

/** Visits each URL once, one at a time. A rate limit ends the crawl. */
export async function crawl(start: URL, crawler: Crawler): Promise<void> {
  const steps: (CrawlStep & { readonly isRedirect?: true })[] = [{ url: start, destination: "document" }];
  const [visited, actions] = [new Set<string>(), new Set<string>()];
  let wantsLinks = true;
  for (const { url: named, destination, isRedirect } of steps) {
    const path = pathAndQuery(named);
    if (visited.size >= crawler.maxUrls) return;
    if (visited.has(path) || (actions.has(path) && !isRedirect)) continue;
    visited.add(path);
    const url = new URL(start.origin + path);
    const outcome = await crawler.visit({ url, destination });
    if (outcome === "skip") continue;
    if (outcome === "stop" || isThrottled(outcome.response)) return;
    const { response, hosts } = outcome;
    const target = redirectTarget(response, url);
    if (target !== undefined) {
      // Unlike a link, a redirect is followed even with unknown query parameters, as any browser would.
      if (hosts.includes(target.host) && !namesAction(target, destination))
        steps.push({ url: target, destination, isRedirect: true });
    } else if (wantsLinks && htmlOf(response) !== "") {
      wantsLinks = crawler.linksOf === "every-page";
      const links = linksOfPage(response, url).filter((link) => hosts.includes(link.url.host));
      for (const link of links) if (link.isAction) actions.add(pathAndQuery(link.url));
      steps.push(...crawler.choose(oneForEachUrl(links, [...visited, ...actions])));
    }
  }
}

function oneForEachUrl(links: readonly PageLink[], except: readonly string[]): PageLink[] {
  const taken = new Set(except);
  return links.filter(({ url }) => !taken.has(pathAndQuery(url)) && taken.add(pathAndQuery(url)));
}

/** How many links of each kind to follow. */
export type LinkQuota = Readonly<Record<"pages" | "files" | "feeds", number>>;

/** Chooses links up to `quota`, preferring different folders and types, whose caching rules may differ. */
export function someOfEachKind(links: readonly PageLink[], quota: LinkQuota): PageLink[] {
  const groups = Map.groupBy(links, ({ url, destination }) => `${destination} ${url.pathname.split("/")[1]}`);
  const types = Map.groupBy(links, ({ destination }) => destination);
  const firsts = [...types.values(), ...groups.values()].flatMap((alike) => alike.slice(0, 1));
  const ranked = Map.groupBy(new Set([...firsts, ...links]), quotaFor);
  return (["pages", "files", "feeds"] as const).flatMap((kind) => ranked.get(kind)?.slice(0, quota[kind]) ?? []);
}

function quotaFor({ url, destination }: PageLink): keyof LinkQuota {
  if (destination === "empty") return "feeds";
  return destination === "document" && !isFile(url.pathname) ? "pages" : "files";
}
