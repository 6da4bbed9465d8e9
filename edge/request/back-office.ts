// Finds the route whose `invalidation: "site"` applies to a request. Owners know where editors work, but not where those
// pages send their saves. So a write from a page of the back office counts on other routes too, and so does a link that
// acts and then redirects, such as WordPress's Trash. A forged `Referer` can only cause a purge, as a forged cookie can.

import { withoutAlias } from "../../config/runtime/url/host-aliases.ts";
import { normalizeUrl, partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import { comparable, compiled, hostOf } from "../route/match-route.ts";
import type { Admitted } from "./admit.ts";
import { meets } from "./conditions.ts";
import {
  type CompletedRequest,
  isBackOffice,
  isEdit,
  isLoggingIn,
  isWrite,
  namesLogin,
  senderKindOf,
} from "./edits.ts";

/** The back offices whose hosts and paths cover a normalized URL, whichever route takes its requests. */
export function backOfficesAt(routes: readonly Route[], url: string): Route[] {
  const { host, path } = partsOfUrl(url);
  return compiled(routes)
    .filter(({ route, hosts, paths }) => isBackOffice(route) && hosts(hostOf(host)) && paths(comparable(path)))
    .map(({ route }) => route);
}

/**
 * The back offices in whose folders a page lies: they also cover everything below it. A single path, such as a shop's
 * order, and a route with `methods` only say where writes go. Customers may use the pages there.
 */
function backOfficesOfPage(routes: readonly Route[], page: string): Route[] {
  const below = backOfficesAt(routes, page.replace(/\?.*|$/, "/*"));
  return backOfficesAt(routes, page).filter((route) => route.match.methods === undefined && below.includes(route));
}

/** Whether the owner has put `route` before a back office to exempt this URL's writes, as for WordPress's heartbeat. */
export function isExempted(routes: readonly Route[], route: Route, url: string): boolean {
  if (route.invalidation === "site" || route.match.paths === undefined) return false;
  const position = routes.findIndex(({ name }) => name === route.name);
  return backOfficesAt(routes, url).some((one) => routes.indexOf(one) > position);
}

/** The route on whose behalf a request purges the site's pages; undefined if the request is no edit. */
export function purgingRouteOf(completed: CompletedRequest, { config, place }: Admitted): Route | undefined {
  const { url, route, request } = completed;
  if (route.invalidation === "site" && isEdit(completed)) return route;
  const isLink = isActingLink(completed, config);
  if (!isLink && (!isWrite(completed) || isExempted(config.routes, route, url))) return undefined;
  const page = urlOnSite(request.get("referer"), url, config);
  if (page === undefined || isLoggingIn(completed)) return undefined;
  return backOfficesOfPage(config.routes, page).find((office) => {
    const { mode, match } = office;
    if (match.when && !meets(match.when, { headers: request, country: place.country })) return false;
    const inOffice = { ...completed, route: office };
    const sender = senderKindOf(inOffice);
    // Guests may read the pages of a route that caches, such as `/wiki/*`.
    if (mode === "cache" && sender !== "member") return false;
    return sender !== "guest" && (isLink || isEdit(inOffice));
  });
}

/** Whether a link was redirected within the site, other than for a login or to correct its final slash or scheme. */
function isActingLink({ method, url, request, status, response }: CompletedRequest, config: Config): boolean {
  if (method !== "GET" || status < 301 || status > 303) return false;
  // Images and scripts' calls are no links. A script that follows one for the browser requests HTML.
  if (request.has("sec-fetch-dest") && !request.get("accept")?.includes("text/html")) return false;
  const next = urlOnSite(response.get("location"), url, config);
  const plain = (one: string): string => one.replace(/^https?|\/(?=\?|$)/g, "");
  return next !== undefined && plain(next) !== plain(url) && !namesLogin(next.toLowerCase());
}

/** The normalized URL that a header names; undefined unless it has the host of `url`, or an alias of it. */
function urlOnSite(reference: string | undefined, url: string, { aliases }: Config): string | undefined {
  if (!reference || !URL.canParse(reference, url)) return undefined;
  const normal = normalizeUrl(new URL(reference, url).href.replace(/#.*/, ""));
  const named = normal.kind === "url" ? withoutAlias(aliases, normal.url) : undefined;
  return named !== undefined && partsOfUrl(named).host === partsOfUrl(url).host ? named : undefined;
}
