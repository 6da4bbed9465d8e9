// A model of a site whose visitors carry cookies that no list knows. Its 2,000 pages are requested by Zipf's law with a
// slope of 1. Visits begin at equal intervals, and have 2.5 pages on average, 20 s apart. A visitor has each of eight
// cookies with a probability of 60 %. Of the visitors, 40 % are new, and have no cookies until their second page.

import { zipf } from "../cost/visits.ts";
import { type BrowserHeaders, navigationHeaders, withCookie } from "../fixtures/browser-headers.ts";
import type { Chance } from "../sim/chance.ts";

/** The cookies that scripts set, and that change no page. */
export const UNKNOWN_COOKIES = ["banner", "chat", "heatmap", "partner", "player", "popup", "survey", "tour"] as const;

const DAY_MILLIS = 86_400_000;
const PAGES = 2_000;
const VISIT = { meanPages: 2.5, pageMillis: 20_000, newShare: 0.4, cookieShare: 0.6 } as const;

/** One request for a page. */
export interface View {
  /** Milliseconds since the traffic began. */
  readonly at: number;
  readonly visitor: number;
  /** Its rank by traffic, from 0. */
  readonly page: number;
  /** The names of its unknown cookies. Absent for a new visitor's first page, which has no cookies at all. */
  readonly cookies?: readonly string[];
}

const drawPage = zipf(PAGES, 1);

/** The views of `duration` milliseconds at `perDay` views a day, in the order of their times. */
export function viewsOf(perDay: number, duration: number, chance: Chance): View[] {
  const apart = (VISIT.meanPages * DAY_MILLIS) / perDay;
  const views: View[] = [];
  for (let visitor = 0; visitor * apart < duration; visitor++) {
    const cookies = UNKNOWN_COOKIES.filter(() => chance.is(VISIT.cookieShare));
    let at = Math.round(visitor * apart);
    views.push({ at, visitor, page: drawPage(chance), ...(!chance.is(VISIT.newShare) && { cookies }) });
    while (!chance.is(1 / VISIT.meanPages)) {
      at += VISIT.pageMillis;
      views.push({ at, visitor, page: drawPage(chance), cookies });
    }
  }
  return views.filter(({ at }) => at < duration).sort((one, other) => one.at - other.at);
}

/**
 * A browser's headers for this view, with the visitor's own address, analytics cookies, and values of `more` cookies.
 */
export function headersOf({ visitor, cookies }: View, more: readonly string[]): BrowserHeaders {
  const address = {
    "cf-connecting-ip": `2001:db8:${(visitor >> 16).toString(16)}:${(visitor & 0xffff).toString(16)}::1`,
  };
  if (cookies === undefined) return { ...navigationHeaders(), ...address };
  const own = [...cookies, ...more].map((name) => `${name}=${name.length}-${visitor}`);
  return { ...own.reduce(withCookie, navigationHeaders(visitor)), ...address };
}

/** The views that reach the origin through a cache that ignores cookies, and keeps each page for `lifetime` ms. */
export function missesIgnoringCookies(views: readonly View[], lifetime: number): View[] {
  const freshUntil = new Map<number, number>();
  return views.filter(({ at, page }) => {
    const isMiss = at >= (freshUntil.get(page) ?? 0);
    if (isMiss) freshUntil.set(page, at + lifetime);
    return isMiss;
  });
}
