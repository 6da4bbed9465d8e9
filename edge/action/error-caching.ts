// Which of a route's rules for response headers apply to an error. A rule that sets a TTL of a year on files would also
// set it on a 404 during a deployment, and no purge reaches a browser. Invariant: no rule lets a cache store a response
// with a status of 400 or more for longer than the origin allows. Rules for other headers apply, and so do rules that
// forbid caching. A single-page app's server reports a missing script with its start page and a 200. **Decided: if a
// rule changes that page's `Cache-Control`, it becomes `no-store`.** Skipping the rule is not enough: the browser would
// store the page and revalidate it, and the 304, which has no media type, would get the rule's TTL.

import type { Actions } from "../../config/schema/action-schema.ts";
import { parseCacheControl } from "../http/cache-control.ts";
import { isHtml } from "../http/freshness.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { parseHttpDate } from "../http/http-date.ts";
import { membersOf } from "../http/list.ts";

type Rules = NonNullable<Actions["response"]>;

/** The headers that control browsers' caches, and those for caches in between, such as `CDN-Cache-Control`. */
const FOR_BROWSERS = /^(?:cache-control|expires|pragma)$/i;
const FOR_PROXIES = /^(?:.+-cache-control|surrogate-control)$/i;

/**
 * Filters a route's header rules for an error response, so that none lets it be cached for longer. `error` is its
 * headers.
 */
export function rulesForError({ remove = [], set = {}, add = {} }: Rules, error: HeadersList): Rules {
  const applies = ([name, value]: readonly [string, string]): boolean =>
    !(FOR_BROWSERS.test(name) || FOR_PROXIES.test(name)) || forbidsReuse(name, value, error);
  // Rules may not remove an error's caching headers for browsers, which could then guess a lifetime for a 404 (RFC 9111
  // section 4.2.2).
  const mayRemove = (name: string): boolean =>
    !FOR_BROWSERS.test(name) &&
    !(FOR_PROXIES.test(name) && forbidsReuse(name, error.get(name.toLowerCase()) ?? "", error));
  // If a rule such as `private, max-age=60` is skipped, its `private` still applies.
  const privately = [...Object.entries(set), ...Object.entries(add)]
    .filter((rule) => !applies(rule) && parseCacheControl(rule[1]).private)
    .map(([name]) => [name, "private"] as const);
  return {
    remove: remove.filter(mayRemove),
    set: Object.fromEntries(Object.entries(set).filter(applies)),
    add: Object.fromEntries([...privately, ...Object.entries(add).filter(applies)]),
  };
}

/** Whether a browser gets a page where it has requested a script or a style sheet. */
export const isPageForScript = (request: HeadersList, status: number, response: HeadersList): boolean =>
  status === 200 &&
  isHtml(response.get("content-type")) &&
  /^(?:script|style)$/.test(request.get("sec-fetch-dest") ?? "");

/**
 * Headers that a route's rules may not change on Meridian's own redirects and errors. Rules for these headers are meant
 * for the origin's content, or for admitted visitors.
 */
const FOR_ORIGIN_ONLY = /^(?:content-(?:type|disposition|language)|location|set-cookie)$/i;

/**
 * Filters a route's header rules for a redirect or error that Meridian itself made. Drops rules that would give the
 * response a TTL or remove its `no-store`.
 */
export function rulesForOwn(rules: Rules, own: HeadersList): Rules {
  const { remove = [], set = {}, add = {} } = rulesForError(rules, own);
  const applies = (name: string): boolean =>
    !FOR_ORIGIN_ONLY.test(name) && !(FOR_BROWSERS.test(name) && own.has("cache-control"));
  const applying = (values: typeof set): typeof set =>
    Object.fromEntries(Object.entries(values).filter(([name]) => applies(name)));
  return { remove: remove.filter(applies), set: applying(set), add: applying(add) };
}

/** Whether this value of a caching header makes every cache revalidate the response before using it. */
function forbidsReuse(name: string, value: string, error: HeadersList): boolean {
  if (name.toLowerCase() === "expires") {
    // An invalid date, such as "0", is in the past (RFC 9111 section 5.3).
    return (parseHttpDate(value) ?? 0) <= (parseHttpDate(error.get("date")) ?? 0);
  }
  const { noStore, maxAge, sMaxAge, staleWhileRevalidate, staleIfError } = parseCacheControl(value);
  // With an argument, `no-cache` applies only to the headers that it names (RFC 9111 section 5.2.2.4).
  if (noStore || membersOf(value).some((member) => member.toLowerCase() === "no-cache")) return true;
  return maxAge === 0 && !sMaxAge && !staleWhileRevalidate && !staleIfError;
}
