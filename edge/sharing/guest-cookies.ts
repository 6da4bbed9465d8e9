// Pages that are the same for all, but give a cookie to each visitor who lacks it, as middleware does for guests and
// experiments. A shared fill has no cookies, so its response always sets one. That response is stored without the
// cookie, and answers only visitors who have a cookie of this name. All others go to the origin and get their own.
// The origin must give the page a lifetime itself: a form whose token matches the cookie has none.

import { INTERNAL_PREFIX } from "../../config/schema/reserved-fields.ts";
import type { Fields } from "../http/fields.ts";
import { hasExplicitLifetime } from "../http/freshness.ts";
import { isToken } from "../http/list.ts";
import { isOriginError } from "../http/store.ts";
import type { Policy } from "../http/terms.ts";
import { nameSetBy } from "../request/cookies.ts";
import { holdsFile, namesFile } from "../request/static-files.ts";
import type { UpstreamAnswer } from "../tier/tier.ts";
import type { RequestContext } from "../tier/wire.ts";
import type { VisitorFacts } from "./visitor.ts";

/** Names of a visitor's cookies that travel with a shared fill, and their length. Others cannot be guest cookies. */
const MOST_COOKIE_NAMES = 96;
const COOKIE_NAME_CHARACTERS = 96;

/** The names of the cookies that were removed from a response. As a field, they reach every tier and the disk. */
export const GUEST_COOKIES_FIELD = `${INTERNAL_PREFIX}guest-cookies`;

/** The cookies that a visitor must have to get this stored response. */
export const guestCookiesOf = (stored: Fields): string[] => stored.get(GUEST_COOKIES_FIELD)?.split(";") ?? [];

/** The names of the cookies that a response sets (RFC 6265 section 4.1). */
export const cookiesSetBy = (fields: Fields): string[] => fields.all("set-cookie").map(nameSetBy);

/** What a shared fill tells the next tier about its visitor: the names of its cookies, without their values. */
export function fillFor({ cookies }: VisitorFacts): RequestContext["fill"] {
  const names = cookies.filter((name) => name.length <= COOKIE_NAME_CHARACTERS && isToken(name));
  return { cookies: names.slice(0, MOST_COOKIE_NAMES) };
}

/** The answer to a shared fill without its guest cookies; unchanged unless the fill's visitor has all that it sets. */
export function withoutGuestCookies(answer: UpstreamAnswer, context: RequestContext, policy: Policy): UpstreamAnswer {
  const names = cookiesSetBy(answer.fields);
  if (names.length === 0 || policy.storeSetCookie !== "never" || isOriginError(answer.status)) return answer;
  const isForAll =
    answer.status === 304 ||
    hasExplicitLifetime({ fields: answer.fields, bornAt: answer.responseAt }, policy) ||
    (namesFile(context.url) && holdsFile(answer));
  if (!isForAll || !names.every((name) => context.fill?.cookies.includes(name))) return answer;
  const fields = answer.fields.only((name) => name !== "set-cookie");
  fields.set(GUEST_COOKIES_FIELD, names.join(";"));
  return { ...answer, fields };
}
