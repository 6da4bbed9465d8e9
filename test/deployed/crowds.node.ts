// Guests of one private page, and crawlers, at origins of several sizes, behind the deployed script on virtual time.

import type { StartIsolate } from "../cost/isolate.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";
import type { Visited } from "./whole-site.node.ts";

/** A site whose page /a is private, and known to be so in every region. `takes`: a page's time at the origin. */
export async function privateSite(start: StartIsolate, workers: number, takes: (path: string) => number) {
  const pageAt = (path: string) => ({ takes: takes(path), cacheControl: "private" });
  const site = await SlowSite.start(start, { workers, pageAt });
  await site.until(guests(site, 2, 4));
  return site;
}

/** Guests from all regions open /a. */
export const guests = (site: SlowSite, perSecond: number, seconds: number): Promise<Visited[]> =>
  site.visits(perSecond * seconds, 1_000 / perSecond, (n) => ({
    from: DATA_CENTRES[n % DATA_CENTRES.length],
    headers: { ...navigationHeaders(), "cf-connecting-ip": `198.18.${n >> 8}.${n & 255}` },
  }));

/** A crawler with these headers requests a new search each time. */
export const crawl = (site: SlowSite, perSecond: number, seconds: number, headers: object): Promise<Visited[]> =>
  site.visits(perSecond * seconds, 1_000 / perSecond, (n) => ({
    path: `/search?q=${n}`,
    headers: { ...headers, "cf-connecting-ip": `198.19.${n >> 8}.${n & 255}` },
  }));

/** The most requests at an origin that serves four pages a second, while twenty guests a second come. */
export async function mostInCrowd(start: StartIsolate): Promise<number> {
  const site = await privateSite(start, 2, () => 500);
  await site.until(guests(site, 20, 10));
  return site.mostAtOnce;
}

/** For how long such an origin stays busy after a crawler has stopped, in milliseconds. */
export async function busyAfterCrawl(start: StartIsolate): Promise<number> {
  const site = await privateSite(start, 2, () => 500);
  await site.until(crawl(site, 3, 10, { "user-agent": "ExampleBot/1.0" }));
  const endsAt = site.time.now + 20_000;
  await site.until(crawl(site, 12, 20, { "user-agent": "ExampleBot/1.0" }));
  return site.time.now - endsAt;
}
