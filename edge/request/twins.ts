// A page's *twins* are the URLs under which a framework's router loads the page's data and sends its forms. React
// Router posts to `/news.data?index` and SvelteKit to `/news?/save`, so RFC 9111 section 4.4 alone would show the
// sender the old page. The rule: a form that is sent to a page or to one of its twins invalidates them all.
// **Decided: no request invalidates another path's page, even if `Referer` names it, and a script's request with an
// unknown query does not count as a form.** Pages send beacons on every view, and shops post to `/?wc-ajax=...`.
// Counting those would keep the pages out of the cache, and each such request would wait for the edges. URLs here are
// normalized by `purgeSpelling`.

import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import type { HeadersList } from "../http/headers-list.ts";

/** The ending of a path from which a router loads a page's data, such as `.data` or `__data.json`. */
const DATA_ENDING = /(?:(?<=\/)_(?:root)?)?\.data$|(?<=\/|\.html)__data\.json$/;
/**
 * A query parameter that selects a part of a page's data. Its values are unpredictable, so a purge cannot enumerate
 * them.
 */
const SELECTS_DATA = /^(?:_routes|_data|_rsc|x-sveltekit-[a-z-]+)(?:=|$)/;
/** A query parameter by which a framework selects one of a page's forms, such as `?/save`. */
const SELECTS_FORM = /^(?:index=?$|_action=|\/[^=/]+=?$)/;

/**
 * Removes parameters such as `_routes` and `_rsc`, by which frameworks request part of a page's data. One purge or
 * change of the result then invalidates all parts.
 */
export const wholeDataUrl = (url: string): string => withoutParameters(SELECTS_DATA, url);

/**
 * The URLs that a submitted form invalidates: its page, and URLs such as `/news.data` that serve the page's data.
 * Usually three, at most 21, and none if the request does not look like a form. `referrer` is the URL in its `Referer`.
 */
export function twinsOfForm(url: string, referrer: string | undefined, request: HeadersList): string[] {
  const { origin } = new URL(url);
  const own = withoutParameters(SELECTS_FORM, wholeDataUrl(url));
  const { path } = partsOfUrl(own);
  const page = path.replace(DATA_ENDING, "");
  // The referring page may be on an alias, so its host is ignored.
  const from = referrer === undefined ? undefined : { path: partsOfUrl(referrer).path, query: queryOf(referrer) };
  const sender = from !== undefined && stemOf(from.path) === stemOf(page) ? from : undefined;
  const isNavigation = request.has("sec-fetch-mode")
    ? request.get("sec-fetch-mode") === "navigate"
    : request.get("accept")?.startsWith("text/html,") === true;
  const isTwin = own !== url || page !== path || request.has("x-sveltekit-action");
  if (!isTwin && !isNavigation && sender?.query !== queryOf(url)) return [];
  // A data URL does not always show whether its page's path ends in a slash, so both are included.
  const paths = page === path ? [page] : [stemOf(page) || "/", `${stemOf(page)}/`];
  // A form's `action` replaces its page's query, so each query that the page may have had is included.
  const queries = [queryOf(own)];
  if (isNavigation) queries.push("");
  if (sender !== undefined) queries.push(withoutParameters(SELECTS_FORM, sender.query));
  const all = new Set([path, ...paths.flatMap((each) => [each, ...dataPathsOf(each)])]);
  return [...new Set(queries)].flatMap((query) => [...all].map((each) => origin + each + query));
}

function dataPathsOf(page: string): string[] {
  const stem = stemOf(page);
  if (stem === page) return [`${page}.data`, `${page}${page.endsWith(".html") ? "" : "/"}__data.json`];
  return [stem === "" ? "/_root.data" : `${stem}.data`, `${page}_.data`, `${page}__data.json`];
}

const stemOf = (path: string): string => path.replace(/\/$/, "");

const queryOf = (url: string): string => (url.includes("?") ? url.slice(url.indexOf("?")) : "");

/** A URL without the parameters whose text, such as `a=1`, matches. */
export function withoutParameters(parameter: RegExp, url: string): string {
  const start = url.indexOf("?");
  if (start < 0) return url;
  const remaining = url
    .slice(start + 1)
    .split("&")
    .filter((text) => !parameter.test(text));
  return url.slice(0, start) + (remaining.length === 0 ? "" : `?${remaining.join("&")}`);
}
