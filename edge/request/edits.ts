// Tells an editor's save from other writes, for routes with `invalidation: "site"` and for the advice that names them.
// If the owner has named the editors' paths, every write there is a save, except a login. On a route for the whole
// site, URLs and cookies must tell saves from carts and searches. In doubt a write is an edit: a needless purge costs a
// fetch, and a missing one leaves old pages. Anybody can send a cookie, so the hubs limit the rate of these purges
// (control-plane/hub/follow-ups.ts).

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Route } from "../../config/schema/schema.ts";
import { isCredential } from "../http/credentials.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { isSafe } from "../http/invalidate.ts";
import { type Cookie, cookieSetBy, cookiesOf, isNoLogin, roleOf } from "./cookies.ts";

/** A request that the origin has responded to. `url` is normalized. */
export interface CompletedRequest {
  readonly method: string;
  readonly url: string;
  readonly route: Route;
  readonly request: HeadersList;
  /** The request had the site's password, which the edge has removed from `request`. */
  readonly hasPassword?: boolean | undefined;
  readonly status: number;
  readonly response: HeadersList;
  readonly at: EpochMillis;
}

/** Whether the origin has carried out a POST, PUT or the like. Not so for a beacon, a 307, or a redirect to a login. */
export function isWrite({ method, request, status, response }: CompletedRequest): boolean {
  if (isSafe(method) || status > 303 || request.get("sec-fetch-mode") === "no-cors") return false;
  return status < 300 || !namesLogin(response.get("location") ?? "");
}

const pathOf = (url: string): string => url.replace(/^\w+:\/\/[^/?#]*|[?#].*/g, "");

/**
 * Builds a test of whether a URL's last path segment, or its `action` or `do` parameter, is one of `names`. Case
 * matters: a wiki's page `Search` is not `search`.
 */
function actionTest(names: string): (url: string) => boolean {
  const inPath = new RegExp(`(?:^|/)_?(?:${names})(?:\\.\\w+|/)?$`);
  const inQuery = new RegExp(`[?&](?:action|do)=(?:${names})(?:&|$)`);
  return (url) => inPath.test(pathOf(url)) || inQuery.test(url);
}

const namesHeartbeat = actionTest("heartbeat|ping|keep-?alive");
/** Whether an absolute or relative URL is named like a login or a logout. */
export const namesLogin = actionTest("(?:wp-)?(?:log|sign)[-_]?(?:in|out)");
const namesOtherAction = actionTest("sign[-_]?up|register|sessions?|token|search|preview");
const CART = /\/(?:carts?|baskets?|checkouts?)(?:[/.]|$)/;

/** Whether a URL's name suggests that writes to it change no page, such as `/login`, `/cart`, `/search` or `/ping`. */
export const namesNoEdit = (url: string): boolean =>
  namesHeartbeat(url) || namesLogin(url) || namesOtherAction(url) || CART.test(pathOf(url));

/**
 * Whether a request logs in or out, judged by its URL or `Referer`. Only GET and POST count: a PUT to `/wiki/Login`
 * saves a page.
 */
export const isLoggingIn = ({ method, url, request }: CompletedRequest): boolean =>
  (method === "POST" || method === "GET") &&
  [url, request.get("referer") ?? ""].some((one) => namesLogin(one.toLowerCase()));

/**
 * Whether a route covers a site's admin area, such as `/wp-admin/*`: it has `invalidation: "site"` for only some paths.
 */
export const isBackOffice = ({ invalidation, match: { paths } }: Route): boolean =>
  invalidation === "site" && paths !== undefined && !paths.some((path) => path === "/*" || path === "*");

/**
 * Whether a request's sender is logged in (`member`). `maybe-member`: it has an unknown cookie, which may be a login.
 */
export function senderKindOf({ request, route, hasPassword }: CompletedRequest): "member" | "maybe-member" | "guest" {
  const cookies = cookiesOf(request, route);
  const hasLogin = cookies.some(({ name, role }) => role === "session" || name === route.actions?.jwt?.cookie);
  if (hasLogin || hasPassword || [...request].some(([name]) => isCredential(name))) return "member";
  return cookies.some(({ name, role }) => role === "unknown" && !isNoLogin(name)) ? "maybe-member" : "guest";
}

/** Whether a write may have changed the site's pages. */
export function isEdit(completed: CompletedRequest): boolean {
  const { url, route, request, status, response, at } = completed;
  if (!isWrite(completed)) return false;
  const sender = senderKindOf(completed);
  const isLogin = ({ name }: Cookie): boolean => roleOf({ name, value: "1" }, route) === "session";
  const set = response.all("set-cookie").map((line) => cookieSetBy(line, at));
  const logsIn = set.some((cookie) => isLogin(cookie) && !cookie.isDeleted);
  if (isBackOffice(route)) {
    if (namesHeartbeat(url) || isLoggingIn(completed)) return false;
    // A sender with only a guest's cookies may still be an editor. But if it gets a session cookie, or the same form
    // again, it is logging in.
    const isFormAgain = status === 200 && pathOf(request.get("referer") ?? "") === pathOf(url);
    return sender !== "guest" || (request.has("cookie") && !logsIn && !isFormAgain);
  }
  if (sender === "guest" || namesNoEdit(url)) return false;
  if (sender !== "member") return !logsIn;
  const logins = cookiesOf(request, route).filter(isLogin);
  const ends = ({ name }: Cookie): boolean => set.findLast((cookie) => cookie.name === name)?.isDeleted === true;
  return logins.length === 0 || !logins.every(ends);
}
