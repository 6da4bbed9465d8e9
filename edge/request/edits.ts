// Tells an editor's save from other writes, for routes with `invalidation: "site"` and for the advice that names them.
// In doubt a write is an edit: a needless purge costs a fetch, and a missing one leaves old pages. A cookie proves
// nothing, because anybody can send one. So the hubs pace these purges (control-plane/hub/owed-changes.ts).

import { partsOfUrl } from "../../config/runtime/spelling/normal-url.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Route } from "../../config/schema/schema.ts";
import { isCredential } from "../http/credentials.ts";
import type { Fields } from "../http/fields.ts";
import { isSafe } from "../http/invalidate.ts";
import { type Cookie, cookieSetBy, cookiesOf, isNoLogin, roleOf } from "./cookies.ts";

/** A request that the origin has answered. `url` is normalized. */
export interface AnsweredRequest {
  readonly method: string;
  readonly url: string;
  readonly route: Route;
  readonly request: Fields;
  readonly status: number;
  readonly response: Fields;
  readonly at: EpochMillis;
}

const LOGIN = /\/(?:_|wp-)?(?:log|sign)[-_]?in(?:\.\w+|\/)?$/;

/** Whether the origin has carried out a POST, PUT or the like. Not so for a beacon, a 307, or a redirect to a login. */
export function isWrite({ method, request, status, response }: AnsweredRequest): boolean {
  if (isSafe(method) || status > 303 || status === 301 || request.get("sec-fetch-mode") === "no-cors") return false;
  const [target = ""] = (response.get("location") ?? "").split("?", 1);
  return status < 300 || !LOGIN.test(target);
}

const ACTIONS =
  "(?:wp-)?log-?(?:in|out)|sign[-_]?(?:in|out|up)|register|sessions?|token|search|preview|heartbeat|ping|keep-?alive";
/** In lower case only, because a wiki may have a page named Search. */
const NO_EDIT_PATH = new RegExp(`/(?:carts?|baskets?|checkouts?)(?:[/.]|$)|/_?(?:${ACTIONS})(?:\\.\\w+|/)?$`);
const NO_EDIT_QUERY = new RegExp(`[?&](?:action|do)=(?:${ACTIONS})(?:&|$)`);

/** Whether a URL is named like a login, a cart, a search or a heartbeat. */
export const namesNoEdit = (url: string): boolean => NO_EDIT_PATH.test(partsOfUrl(url).path) || NO_EDIT_QUERY.test(url);

/** Who has sent a request. `maybe-member`: it has a cookie that no list knows, which may be a login. */
export function senderKindOf({ request, route }: AnsweredRequest): "member" | "maybe-member" | "guest" {
  const cookies = cookiesOf(request, route);
  const hasLogin = cookies.some(({ name, role }) => role === "session" || name === route.actions?.jwt?.cookie);
  if (hasLogin || [...request].some(([name]) => isCredential(name))) return "member";
  return cookies.some(({ name, role }) => role === "unknown" && !isNoLogin(name)) ? "maybe-member" : "guest";
}

/** Whether a request may have changed the site's pages. */
export function isEdit(answered: AnsweredRequest): boolean {
  const { url, route, request, response, at } = answered;
  const sender = senderKindOf(answered);
  if (!isWrite(answered) || sender === "guest" || namesNoEdit(url)) return false;
  const isLogin = ({ name }: Cookie): boolean => roleOf({ name, value: "1" }, route) === "session";
  const set = response.all("set-cookie").map((line) => cookieSetBy(line, at));
  if (sender !== "member") return !set.some((cookie) => isLogin(cookie) && !cookie.isDeleted);
  const logins = cookiesOf(request, route).filter(isLogin);
  const ends = ({ name }: Cookie): boolean => set.findLast((cookie) => cookie.name === name)?.isDeleted === true;
  return logins.length === 0 || !logins.every(ends);
}
