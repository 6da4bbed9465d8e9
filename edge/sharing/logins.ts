// Recognizes login cookies by how the origin uses them, whatever their names. Guests often have a session cookie too: a
// hundred values of `sid` may get the guests' page, and the next may be a member's. So such a cookie is cleared only
// value by value (traits.ts). An edge finds the evidence in the traffic that it handles:
//
// - `POST /login` with `sid=7` may log in without changing the cookie, so `sid=7` must be compared again. A value that
//   many clients send, such as `consent=yes`, is exempt.
// - If the response to a POST sets `cart=3`, that value must be compared, even if the name `cart` is cleared.
// - Scripts cannot read an `HttpOnly` cookie, so the origin does. How it was set shows whether it is a login
//   (`CookieStatus`).

import { hash32, shortHash } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { hasExplicitLifetime } from "../http/freshness.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { isSafe } from "../http/invalidate.ts";
import { decideStore } from "../http/store.ts";
import { policyOf, type StoredResponse } from "../http/stored-response.ts";
import type { Admitted } from "../request/admit.ts";
import { type Cookie, cookieSetBy, cookiesOf, isNoLogin, roleOf } from "../request/cookies.ts";
import type { RequestContext } from "../tier/wire.ts";

/**
 * How many possible login cookies an isolate remembers, by name and by value, and how long it remembers each after the
 * last evidence.
 */
const MAX_NAMES = 256;
const MAX_VALUES = 4_096;
const LOGIN_KNOWN_MILLIS = 86_400_000;
/** The maximum number of cookies that are examined in one request or response. */
const MAX_COOKIES = 32;
/**
 * Once this many addresses have used a cookie value, such as `consent=yes`, a POST with that value does not suggest a
 * login. One phone may have a few addresses a day.
 */
export const COMMON_VALUE_CLIENTS = 8;

/**
 * How an `HttpOnly` cookie was set, from weakest to strongest evidence. `hidden`: purpose unknown. `issued`: after a
 * POST or with a redirect, like a login. `guest`: with a cacheable page, like a visitor's id. `replaced`: a POST
 * changed its value.
 */
const COOKIE_STATUSES = ["hidden", "issued", "guest", "replaced"] as const;
type CookieStatus = (typeof COOKIE_STATUSES)[number];

interface Remembered {
  readonly at: EpochMillis;
}

type Site = Pick<Admitted, "host" | "route" | "config" | "client">;
type Login = NonNullable<RequestContext["logins"]>[number];

type ResponseHead = Pick<StoredResponse, "status" | "headers">;

export class KnownLogins {
  readonly #names = new Map<string, Remembered & { readonly status: CookieStatus }>();
  readonly #values = new Map<string, Remembered & { readonly clients: readonly number[] }>();

  /**
   * Learns login cookies from a request and its response. `response` is absent if the request failed: the origin may
   * still have carried it out.
   */
  learn(
    site: Site,
    request: { readonly method: string; readonly headers: HeadersList },
    response: ResponseHead | undefined,
    now: EpochMillis,
  ): void {
    const isForm = !isSafe(request.method);
    const lines = response?.headers.all("set-cookie").slice(0, MAX_COOKIES) ?? [];
    if (!isForm && lines.length === 0) return;
    const sent = unknownIn(site, request.headers).slice(0, MAX_COOKIES);
    for (const cookie of isForm ? sent : []) {
      // With `unknownCookies: "ignore"`, only login cookies must be compared again after a form.
      if (site.route.unknownCookies !== "ignore" || this.#isLogin(site, cookie, now)) this.#void(site, cookie, now);
    }
    for (const cookie of lines.map((line) => cookieSetBy(line, now))) {
      if (cookie.isDeleted || roleOf(cookie, site.route) !== "unknown" || isNoLogin(cookie.name)) continue;
      if (isForm) this.#void(site, cookie, now);
      if (!cookie.isHttpOnly || response === undefined) continue;
      const earlier = sent.find(({ name }) => name === cookie.name);
      const isReplaced = earlier !== undefined && earlier.value !== cookie.value;
      const byForm = isReplaced ? "replaced" : earlier === undefined ? "issued" : "hidden";
      this.#raise(site, cookie, isForm ? byForm : cookieStatusBy(site, response, earlier, now), now);
    }
  }

  /** The logins among a request's cookies; undefined if it has none. */
  of(site: Site, headers: HeadersList, now: EpochMillis): RequestContext["logins"] {
    if (this.#names.size + this.#values.size === 0) return undefined;
    const logins = unknownIn(site, headers).flatMap((cookie): Login[] => {
      const { name } = cookie;
      const value = recent(this.#values.get(valueId(site, cookie)), now);
      if (value !== undefined && value.clients.length < COMMON_VALUE_CLIENTS) return [{ name, since: value.at }];
      if (this.#isLogin(site, cookie, now)) return [{ name }];
      return this.#statusOf(site, cookie, now) === "hidden" ? [{ name, isGuess: true }] : [];
    });
    return logins.length === 0 ? undefined : logins;
  }

  #isLogin(site: Site, cookie: Cookie, now: EpochMillis): boolean {
    const status = this.#statusOf(site, cookie, now);
    return status === "issued" || status === "replaced";
  }

  #statusOf(site: Site, cookie: Cookie, now: EpochMillis): CookieStatus | undefined {
    return recent(this.#names.get(nameId(site, cookie)), now)?.status;
  }

  #raise(site: Site, cookie: Cookie, status: CookieStatus, now: EpochMillis): void {
    const earlier = this.#statusOf(site, cookie, now);
    if (earlier !== undefined && COOKIE_STATUSES.indexOf(earlier) > COOKIE_STATUSES.indexOf(status)) return;
    setLatest(this.#names, nameId(site, cookie), { status, at: now }, MAX_NAMES);
  }

  #void(site: Site, cookie: Cookie, now: EpochMillis): void {
    const id = valueId(site, cookie);
    const earlier = recent(this.#values.get(id), now)?.clients ?? [];
    const clients = [...new Set([...earlier, hash32(site.client.address ?? "")])].slice(0, COMMON_VALUE_CLIENTS);
    setLatest(this.#values, id, { clients, at: now }, MAX_VALUES);
  }
}

/** Classifies an `HttpOnly` cookie that is set in response to a GET. `sent`: the request's cookie of that name. */
function cookieStatusBy(
  site: Site,
  { status, headers }: ResponseHead,
  sent: Cookie | undefined,
  now: EpochMillis,
): CookieStatus {
  if (sent !== undefined) return "hidden";
  if (status >= 300 && status < 400 && status !== 304) return "issued";
  const policy = policyOf(site.route, site.config.maxRetentionSeconds);
  const page = { status, headers: headers.only((name) => name !== "set-cookie"), bornAt: now, receivedAt: now };
  const decision = decideStore({ method: "GET", headers, personal: false }, page, policy);
  const isCacheable = decision.kind === "store" && decision.freshness.freshFor > 0 && hasExplicitLifetime(page, policy);
  return status === 200 && isCacheable ? "guest" : "hidden";
}

const unknownIn = ({ route }: Site, headers: HeadersList): readonly Cookie[] =>
  cookiesOf(headers, route).filter(({ name, role }) => role === "unknown" && !isNoLogin(name));

const recent = <Of extends Remembered>(known: Of | undefined, now: EpochMillis): Of | undefined =>
  known !== undefined && now - known.at < LOGIN_KNOWN_MILLIS ? known : undefined;
const nameId = ({ host }: Site, { name }: Cookie): string => shortHash(`${host} ${name}`);
const valueId = ({ host }: Site, { name, value }: Cookie): string => shortHash(`${host} ${name}=${value}`);
