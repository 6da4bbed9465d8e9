// The cookies that an edge has seen origins treat as logins, whatever their names. Guests often have a session cookie
// too, so that many agreeing values say nothing about the next one. Such a cookie is cleared only value by value, and
// only by an equal body (traits.ts). The evidence is in the responses that the edge delivers:
// - `HttpOnly` keeps a cookie from scripts, so it is for the origin. That holds for every cookie of its name.
// - A cookie that is set in answer to a form means something. That holds for this value alone, or one client's form
//   would end sharing for all who have a cookie of that name.
// - A form may log a session in without changing its cookie. So what was cleared for that value before is void.

import { shortHash } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Fields } from "../http/fields.ts";
import { isSafe } from "../http/invalidate.ts";
import type { Admitted } from "../request/admit.ts";
import { type Cookie, cookieSetBy, cookiesOf, isNoLogin, roleOf } from "../request/cookies.ts";
import type { RequestContext } from "../tier/wire.ts";

/** Names and values that an isolate remembers, as hashes, and for how long after it last saw the evidence. */
const MOST_NAMES = 256;
const MOST_VALUES = 4_096;
const LOGIN_KNOWN_MILLIS = 86_400_000;
/** Of one response. */
const MOST_SET_COOKIES = 32;

type Site = Pick<Admitted, "host" | "route">;

export class KnownLogins {
  readonly #names = new Map<string, EpochMillis>();
  readonly #values = new Map<string, EpochMillis>();

  /** Learns from the response to a request. */
  learn(site: Site, request: { readonly method: string; readonly fields: Fields }, response: Fields, now: EpochMillis) {
    const isForm = !isSafe(request.method);
    for (const line of response.all("set-cookie").slice(0, MOST_SET_COOKIES)) {
      const cookie = cookieSetBy(line, now);
      if (cookie.isDeleted || roleOf(cookie, site.route) !== "unknown" || isNoLogin(cookie.name)) continue;
      if (cookie.isHttpOnly) setLatest(this.#names, nameId(site, cookie), now, MOST_NAMES);
      const id = valueId(site, cookie);
      // Many visitors may be given the same value, such as a currency.
      if (isForm && !isKnown(this.#values.get(id), now)) setLatest(this.#values, id, now, MOST_VALUES);
    }
    for (const cookie of isForm ? this.#unknownIn(site, request.fields) : []) {
      if (isKnown(this.#names.get(nameId(site, cookie)), now))
        setLatest(this.#values, valueId(site, cookie), now, MOST_VALUES);
    }
  }

  /** The logins among a request's cookies; undefined if it has none. */
  of(site: Site, fields: Fields, now: EpochMillis): RequestContext["logins"] {
    const logins = this.#unknownIn(site, fields).flatMap((cookie) => {
      const since = this.#values.get(valueId(site, cookie));
      if (isKnown(since, now)) return [{ name: cookie.name, since }];
      return isKnown(this.#names.get(nameId(site, cookie)), now) ? [{ name: cookie.name }] : [];
    });
    return logins.length === 0 ? undefined : logins;
  }

  #unknownIn({ route }: Site, fields: Fields): readonly Cookie[] {
    if (this.#names.size + this.#values.size === 0) return [];
    return cookiesOf(fields, route).filter(({ role }) => role === "unknown");
  }
}

const isKnown = (seenAt: EpochMillis | undefined, now: EpochMillis): seenAt is EpochMillis =>
  seenAt !== undefined && now - seenAt < LOGIN_KNOWN_MILLIS;
const nameId = ({ host }: Site, { name }: Cookie): string => shortHash(`${host} ${name}`);
const valueId = ({ host }: Site, { name, value }: Cookie): string => shortHash(`${host} ${name}=${value}`);
