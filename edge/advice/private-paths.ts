// Finds the paths that are not the same for everybody: there a visitor was refused, redirected or given something
// private. Advice keeps its patterns off them (patterns.ts), or takes them out by an earlier route (exceptions.ts).
// A 404 and a server error say nothing about who may read a path, so they do not count.
// A path that never had content, such as a scanner's guess, needs no exception from `pageSeconds` or `key.query`,
// because those cache no refusal or redirect.

import { memoizedFor } from "../../config/runtime/memoized.ts";
import type { Hazard } from "../../config/runtime/metrics/hazard.ts";
import type { Miss } from "../../config/runtime/metrics/push-schemas.ts";
import { partsOfUrl, withTarget } from "../../config/runtime/url/normal-url.ts";
import type { Route } from "../../config/schema/schema.ts";
import { targetsOf } from "../http/stored-response.ts";
import { selectDirectives } from "../http/targeted.ts";
import { roleOf } from "../request/cookies.ts";
import { hasCredential, isGuest, listed, REFUSALS } from "./hazards.ts";
import { isHtml, responseOf } from "./miss.ts";

/** A URL without its query, and what a visitor got there. */
export interface PrivatePath {
  readonly url: string;
  readonly path: string;
  /**
   * Why the path is private. `turned-away`: some visitor was refused or redirected. `moved`: only permanent redirects
   * were seen. `private`: both private and public responses. `members`: only private responses, none to a guest.
   */
  readonly kind: "turned-away" | "moved" | "private" | "members";
  /** Whether any visitor got a successful response at this path. False for paths that a scanner only guessed. */
  readonly hasContent: boolean;
}

export const isSuccess = ({ status }: Miss): boolean => status < 300 || status === 304;

export const isMoved = ({ status }: Miss): boolean => status === 301 || status === 308;

const isRedirect = (miss: Miss): boolean => isMoved(miss) || REFUSALS.get(miss.status) === "redirect";

/** The part of the evidence (evidence.ts) that shows private paths. */
interface Observations {
  readonly routes: readonly Route[];
  readonly misses: readonly { readonly miss: Miss }[];
  readonly hitUrls: readonly string[];
  readonly hazards: readonly Hazard[];
}

export const privatePathsOf = memoizedFor((evidence: Observations): readonly PrivatePath[] => {
  const { hazards, hitUrls } = evidence;
  const misses = evidence.misses.map(({ miss }) => miss);
  const byUrl = Map.groupBy(misses, ({ url }) => listed(url));
  const hits = new Set(hitUrls.map(listed));
  const refusals = hazards.filter(({ kind }) => kind === "denial" || kind === "redirect");
  // A host that only redirects, as `www` often does, says nothing about the same paths on another host.
  const sites = new Set(misses.filter(isSuccess).map(({ url }) => withTarget(url, "/")));
  return [...new Set([...byUrl.keys(), ...refusals.map(({ url }) => listed(url))])].flatMap((url) => {
    if (!sites.has(withTarget(url, "/"))) return [];
    const ofPath = byUrl.get(url) ?? [];
    const counted = refusals.filter((one) => listed(one.url) === url);
    const kind = refusalAt(ofPath, counted) ?? privacyAt(ofPath, hits.has(url), evidence.routes);
    const hasContent = ofPath.some(isSuccess) || hits.has(url);
    return kind === undefined ? [] : [{ url, path: partsOfUrl(url).path, kind, hasContent }];
  });
});

/**
 * Classifies a path by its refusals and redirects; undefined if they do not make it private. `counted` lists refusals
 * that are remembered longer than misses.
 */
function refusalAt(ofPath: readonly Miss[], counted: readonly Hazard[]): PrivatePath["kind"] | undefined {
  if (counted.some(({ kind }) => kind === "denial") || ofPath.some(({ status }) => REFUSALS.get(status) === "denial"))
    return "turned-away";
  const [redirects, served] = [ofPath.filter(isRedirect), ofPath.filter(isSuccess)];
  if (redirects.length + counted.length === 0) return undefined;
  if (served.length === 0) return counted.length === 0 && redirects.every(isMoved) ? "moved" : "turned-away";
  // `/index.php` may be a whole site, in which `?page=account` redirects. That says nothing about its other pages.
  const isOtherPage = ({ url }: Miss | Hazard): boolean =>
    url.includes("?") && !served.some((other) => other.url === url);
  const hasPublicPages = served.some((miss) => isHtml(miss) && isGuest(miss));
  return hasPublicPages && (redirects.length > 0 ? redirects : counted).every(isOtherPage) ? undefined : "turned-away";
}

function privacyAt(
  ofPath: readonly Miss[],
  hasHits: boolean,
  routes: readonly Route[],
): PrivatePath["kind"] | undefined {
  const served = ofPath.filter(isSuccess).flatMap((miss) => {
    const route = routes.find(({ name }) => name === miss.route);
    if (route === undefined || isLoginsPage(miss, route)) return [];
    const { directives } = selectDirectives(responseOf(miss, []), targetsOf(route));
    return [{ miss, isPrivate: directives.private || directives.noStore }];
  });
  const closed = served.filter(({ isPrivate }) => isPrivate).map(({ miss }) => miss);
  // A path that is private for anonymous visitors too needs no protection, because no setting would cache it.
  if (closed.length === 0 || closed.some(isGuest)) return undefined;
  return hasHits || closed.length < served.length ? "private" : "members";
}

/** Whether a miss is a page for a logged-in visitor. Most sites mark all such pages `private`, even at public paths. */
const isLoginsPage = (miss: Miss, route: Route): boolean =>
  isHtml(miss) &&
  (hasCredential(miss.withheld) || miss.cookies.some((name) => roleOf({ name, value: "1" }, route) === "session"));
