// Finds out whether phones get other pages, by comparing pages for two user agents as `doctor` does. A difference
// counts only if each browser gets the same page twice, apart from times and tokens.

import { DEVICE_AGENTS } from "../../config/runtime/http/browser-headers.ts";
import { DESKTOP_AGENT, PHONE_AGENT } from "../site/agents.ts";
import { htmlOf, pathOnly } from "../site/response.ts";
import { departureFrom, patternOf, wordsOf } from "../site/stable-text.ts";
import type { FetchSite } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

/** How many pages are compared. A theme is on every page, so a few are enough. Each costs three to five requests. */
const COMPARED_PAGES = 3;

/**
 * How a site recognizes phones. `by-device`: the one `User-Agent` that Meridian sends for all phones gets the mobile
 * page. `by-browser`: the site needs a real phone's `User-Agent`.
 */
export type MobileTheme = "by-device" | "by-browser";

/** How the site chooses its pages for phones; undefined if they get the same. */
export async function findMobileTheme(
  fetchSite: FetchSite,
  { seen, host }: SiteSurvey,
): Promise<MobileTheme | undefined> {
  for (const { path } of seen.filter((one) => one.status === 200 && htmlOf(one) !== "").slice(0, COMPARED_PAGES)) {
    const wordsFor = async (agent: string): Promise<string[]> => {
      const page = await fetchSite(path, { host, "user-agent": agent }).catch(() => undefined);
      if (page === undefined || page.status >= 400) return [];
      return wordsOf(`${page.status} ${pathOnly(page.headers.location ?? "")} ${htmlOf(page)}`, [host]);
    };
    const [desktop, phone] = [await wordsFor(DESKTOP_AGENT), await wordsFor(PHONE_AGENT)];
    const usual = patternOf([desktop, await wordsFor(DESKTOP_AGENT)]);
    if (!usual?.length || phone.length === 0 || departureFrom(usual, phone) === undefined) continue;
    const mobile = patternOf([phone, await wordsFor(PHONE_AGENT)]);
    if (mobile === undefined || departureFrom(mobile, desktop) === undefined) continue;
    return departureFrom(mobile, await wordsFor(DEVICE_AGENTS.mobile)) === undefined ? "by-device" : "by-browser";
  }
  return undefined;
}
