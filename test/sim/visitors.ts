// The clients of the simulation, and what each sends. All but `program` send a real browser's headers. Cookies, tokens
// and campaign parameters contain the visitor's number, so the origin's log shows whose input a response was made from.

import { HeadersList } from "../../edge/http/headers-list.ts";
import {
  type BrowserHeaders,
  fetchHeaders,
  navigationHeaders,
  subresourceHeaders,
  withCookie,
} from "../fixtures/browser-headers.ts";

/** The cookie of the visitor `regular`. */
export const REGULAR = "guest=regular";
/** How the cookie of a `member` begins. */
export const MEMBER = "h3=member-";
const LAPSED = ["h3=lapsed-0", "h3=lapsed-1"] as const;

const HEADERS = {
  /** A first visit, without cookies. */
  new: () => navigationHeaders(),
  analytics: navigationHeaders,
  /** Follows a link with campaign parameters. */
  campaign: navigationHeaders,
  reload: (number) => ({ ...navigationHeaders(number), "cache-control": "max-age=0" }),
  /** Has the cookie that the origin gives to guests. */
  guest: (number) => withCookie(navigationHeaders(number), `guest=${number}`),
  /** The one guest who returns. */
  regular: (number) => withCookie(navigationHeaders(number), REGULAR),
  session: (number) => withCookie(navigationHeaders(number), `PHPSESSID=${number}`),
  /** A member's request for an image. Unlike one for a page, it waits for others at the edge. */
  "session-image": (number) => withCookie(subresourceHeaders("image", number), `PHPSESSID=${number}`),
  /** Has logged in at a site whose cookie no list knows. */
  member: (number) => withCookie(navigationHeaders(number), `${MEMBER}${number}`),
  /** Has a value of that cookie which the origin no longer knows. */
  expired: (number) => withCookie(navigationHeaders(number), `h3=expired-${number}`),
  /** The same, with one of only two values. */
  lapsed: (number) => withCookie(navigationHeaders(number), LAPSED[number % 2] as string),
  token: (number) => ({ ...fetchHeaders(number), authorization: `Bearer ${number}` }),
  /** Sends nothing that a shared fill would withhold. */
  program: () => ({ "accept-encoding": navigationHeaders()["accept-encoding"] ?? "" }),
} satisfies Record<string, (number: number) => BrowserHeaders>;

export type VisitorKind = keyof typeof HEADERS;
const RARE: readonly VisitorKind[] = ["regular", "session-image", "member", "expired", "lapsed"];
/** Those who may come in any run, once. */
export const VISITORS = (Object.keys(HEADERS) as VisitorKind[]).filter((kind) => !RARE.includes(kind));
/** Those who get a cacheable page from the store. */
export const ANONYMOUS: readonly VisitorKind[] = ["new", "analytics", "campaign", "guest"];

/** A request as a client sends it, or as the origin receives it. */
export interface HttpRequest {
  readonly url: string;
  readonly headers: HeadersList;
}

/** The request of visitor `number` for `url`. */
export const requestOf = (kind: VisitorKind, number: number, url: string): HttpRequest => ({
  url: kind === "campaign" ? `${url}?utm_source=letter&gclid=${number}` : url,
  headers: HeadersList.from(Object.entries(HEADERS[kind](number))),
});

/** A route that forwards all headers trusts the origin's `Vary` for those that are no credentials. */
const UNKEYED = {
  key: ["cookie", "authorization", "referer", "sec-fetch-mode", "sec-ch-ua"],
  all: ["cookie", "authorization"],
} as const;

/** What a request contains of its client's input outside the cache key; empty if nothing. */
export const unkeyedInputOf = ({ url, headers }: HttpRequest, forward: keyof typeof UNKEYED = "key"): string =>
  [url.split("?")[1] ?? [], ...UNKEYED[forward].map((name) => headers.all(name))].flat().join(" | ");

export const hasCookie = (headers: HeadersList, name: string): boolean =>
  headers.get("cookie")?.includes(`${name}=`) === true;
