// Finds *hazards*, that is, signs that caching a path would do harm: data that visitors write and read back, such as
// /api/comments, pages with a form's token, and paths that refuse or redirect guests. Observed requests decide. Names
// such as /cart are a second defence. In doubt a path gets no TTL, because less advice is better than harmful advice.

import type { Hazard } from "../../config/runtime/metrics/hazard.ts";
import type { Miss } from "../../config/runtime/metrics/push-schemas.ts";
import { TOP_NAME_CHARACTERS } from "../../config/runtime/metrics/tops.ts";
import { partsOfUrl, withTarget } from "../../config/runtime/url/normal-url.ts";
import { kindOfHeader } from "../http/credentials.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { hasUnsharedName } from "../http/unshared-paths.ts";
import { cookiesIn, roleOf } from "../request/cookies.ts";
import { type CompletedRequest, isWrite } from "../request/edits.ts";
import type { RoutedMiss, SharingRisk } from "./forecast.ts";
import { acceptanceOf, hasOwnCookie, isHtml, isRendered, withoutQuery } from "./miss.ts";

/**
 * Matches an asset's file name, which is ignored when paths are judged by name: `cart.js` is the same for everybody.
 */
const ASSET_NAME = /\/(?!captcha)[^/]*$/i;
/** Headers such as `X-Cart-Id`, by which a script says whose data it wants. */
const OWNER_HEADER = /(?<!request|trace|correlation|span|cf|app|application)-id$/;
/** Matches a GraphQL URL. Those get no TTL, because one endpoint serves both the catalogue and the cart. */
const GRAPHQL = /graphql|[?&](?:query|operationName|extensions)=/i;

/** What the development servers of Vite, webpack, Next.js and others add to a page. */
const DEVELOPMENT_PATH =
  /\/(?:@vite\/client|@react-refresh|_*webpack[-_](?:hmr|dev[-_]server)|_next\/static\/development\/|livereload\.js|browser-sync\/)|\.hot-update\.|hmr-client/;

/** Whether a URL shows that its site is a development server. */
export const isOfDevelopment = (url: string): boolean => DEVELOPMENT_PATH.test(partsOfUrl(url).path);

/**
 * Why a response seems personal or momentary, judging only by its URL, status and headers. Undefined if it does not.
 */
export function unsharedByLook({ path, miss }: Pick<RoutedMiss, "path" | "miss">): SharingRisk | undefined {
  const named = miss.wants === "asset" && !isRendered(miss) ? path.replace(ASSET_NAME, "/") : path;
  if (hasUnsharedName(named)) return "name";
  if (!isRendered(miss) || isHtml(miss)) return undefined;
  const { "content-type": type = "", "cache-control": control = "" } = miss.fields;
  // JSON is not searched for tokens, so respect its `no-store`. A 204 may be a guest's response to a "who am I?"
  // request.
  const isMomentary = /json/i.test(type) && /no-store/i.test(control);
  const isOwn = miss.withheld.some((name) => OWNER_HEADER.test(name));
  const isSecret = /jwk/i.test(type) || /token|nonce|[cx]srf/i.test(path);
  return isMomentary || isOwn || isSecret || miss.status === 204 || GRAPHQL.test(miss.url) ? "own-data" : undefined;
}

/** Matches a path's prefix before the resource's name, such as `/api/v2` or `/en`. */
const PREFIX =
  /^(?:\/(?:(?:[\w-]*[-_]|json)?api|rest|wp-json(?:\/\w+)?|v\d+|(?:en|de|fr|es|it|pt|nl|pl|sv|ru|tr|ja|ko|zh)(?:-\w\w)?)(?=\/.))*/i;

/**
 * The URL of the collection that a URL belongs to: `/api/comments` for `/api/comments/7`, and `/notes` for
 * `/notes.json`.
 */
export function resourceOf(url: string): string {
  const { path } = partsOfUrl(url);
  const prefix = PREFIX.exec(path)?.[0] ?? "";
  // A PHP script keeps its whole path: the folder of `/blog/xmlrpc.php` would stand for the whole site.
  const name = /^.*\.php|^\/\.?[^/.]*/.exec(path.slice(prefix.length))?.[0] ?? "";
  return listed(withTarget(url, prefix + name));
}

/** Removes a URL's query, and truncates the rest to the length that the top lists record. */
export const listed = (url: string): string => withoutQuery(url).slice(0, TOP_NAME_CHARACTERS);

export const hasCredential = (names: readonly string[]): boolean =>
  names.some((name) => kindOfHeader(name) === "credential");

const namesIn = (headers: HeadersList): string[] => [...headers].map(([name]) => name);

const pathIn = (reference: string | undefined, url: string): string | undefined =>
  reference !== undefined && URL.canParse(reference, url) ? new URL(reference, url).pathname : undefined;

/** The path in a request's Referer. */
export const senderPathOf = ({ url, request }: CompletedRequest): string | undefined =>
  pathIn(request.get("referer"), url);

/**
 * Whether a form's POST invalidates the form's own page, by targeting that page or redirecting to it (RFC 9111 section
 * 4.4).
 */
export function updatesItsPage(completed: CompletedRequest): boolean {
  const { method, url, route, request, response } = completed;
  const [own, next] = [pathIn(url, url), pathIn(response.get("location"), url)];
  const page = senderPathOf(completed) ?? (next === own && acceptanceOf(request).acceptsHtml ? own : "");
  return method === "POST" && route.invalidation !== "never" && (page === own || page === next);
}

/**
 * Returns the signs that caching is unsafe (hazards) from a successful POST, PUT or the like. Beacons give none. Logins
 * and carts give a kind that still lets pages be cached.
 */
export function writesIn(completed: CompletedRequest): Hazard[] {
  const { method, url, route, request, response } = completed;
  if (!isWrite(completed) || updatesItsPage(completed)) return [];
  const set = response.all("set-cookie").flatMap((line) => line.split(";", 1));
  const hasSession = cookiesIn([...request.all("cookie"), ...set]).some((one) => roleOf(one, route) === "session");
  const isMember = hasSession || hasCredential(namesIn(request));
  const isPersonal = hasUnsharedName(url);
  const write: Hazard = { kind: isMember || isPersonal ? "member-write" : "write", url: resourceOf(url) };
  if (hasSession || isPersonal || !["PUT", "PATCH", "DELETE"].includes(method)) return [write];
  // TiddlyWiki and the like embed the saved data in their page. That is the Referer, or else the start page.
  const home = withTarget(url, "/");
  const page = request.get("referer") ?? (isMember ? "" : home);
  return page.startsWith(home) ? [write, { kind: "editor", url: listed(page) }] : [write];
}

/**
 * Returns a sign that caching is unsafe (a hazard) if a GET was refused or temporarily redirected. Requests with
 * credentials are ignored: only guests matter.
 */
export function refusalsIn({
  method,
  url,
  request,
  status,
}: Omit<CompletedRequest, "route" | "response" | "at">): Hazard[] {
  const kind = REFUSALS.get(status);
  if (kind === undefined || method !== "GET" || hasCredential(namesIn(request))) return [];
  // A redirect of `/?add-to-cart=7` must not be remembered as one of the start page.
  return [{ kind, url: kind === "redirect" && url.includes("?") ? `${listed(url)}?` : listed(url) }];
}

/** The statuses that turn a visitor away. */
export const REFUSALS = new Map<number, Hazard["kind"]>([
  [302, "redirect"],
  [303, "redirect"],
  [307, "redirect"],
  [401, "denial"],
  [403, "denial"],
]);

/** Whether a request had neither a cookie that may matter nor a credential. */
export const isGuest = (miss: Miss): boolean => !hasOwnCookie(miss) && !hasCredential(miss.withheld);

/**
 * Returns a test for whether visitors write to a miss's resource, which makes caching unsafe. Logged-in users' writes
 * to `savedUrls` are ignored, because those purge what they change.
 */
export function writeTest(
  hazards: readonly Hazard[],
  savedUrls: readonly string[],
): (miss: Miss) => SharingRisk | undefined {
  const saved = new Set(savedUrls.map(resourceOf));
  return (miss) => {
    const [own, resource] = [listed(miss.url), resourceOf(miss.url)];
    const concerns = ({ kind, url }: Hazard): boolean => {
      switch (kind) {
        case "write":
        case "create":
          return url === resource;
        case "member-write":
          // Writes by logged-in users (members) make only non-HTML data unsafe. Their pages bypass the cache, but their
          // scripts may fetch data without the login.
          return url === resource && !isHtml(miss) && !saved.has(resource);
        case "editor":
          return url === own;
        case "denial":
        case "redirect":
          // private-paths.ts handles denials and redirects.
          return false;
      }
    };
    return hazards.some(concerns) ? "written" : undefined;
  };
}

/**
 * Whether most responses at a path had a CSRF token; `unread` if no body was searched. Guests' responses take
 * precedence, because logged-in users often get a token for logging out.
 */
export function formOf(ofPath: readonly RoutedMiss[]): "token" | "plain" | "unread" {
  for (const misses of [ofPath.filter(({ miss }) => isGuest(miss)), ofPath]) {
    const count = (kind: keyof NonNullable<RoutedMiss["pages"]>): number =>
      misses.reduce((sum, { pages }) => sum + (pages?.[kind] ?? 0), 0);
    const [withToken, without] = [count("token"), count("plain") + count("fragment")];
    if (withToken + without > 0) return withToken >= without ? "token" : "plain";
  }
  return "unread";
}
