// Chooses extra headers for the doctor's requests: those that real visitors send for a URL whose fills the origin
// refuses. The CDN keeps only their names, so the values are guesses. That finds a header that must merely be present,
// as in CSRF protection.

import type { Advice } from "../../../config/runtime/explain/advice.ts";

/** The maximum number of headers to try. Each costs one more origin request. */
const MAX_HEADERS = 7;

/** Headers that are not worth trying: the doctor sends them anyway, or they tell an origin nothing. */
const OF_BROWSERS = /^(?:sec-.*|accept(?:-language)?|user-agent|origin|priority|dnt|upgrade-insecure-requests)$/;

/** The extra headers that real visitors send for `url` according to `advice`, with guessed values. */
export function visitorHeadersFor(url: URL, advice: readonly Advice[]): Readonly<Record<string, string>> {
  const likely = new Map([
    ["content-type", "application/json"],
    ["x-requested-with", "XMLHttpRequest"],
    ["referer", `${url.origin}/`],
  ]);
  const names = advice
    .flatMap(({ paths, withheld = [] }) => (paths.includes(url.pathname) ? withheld : []))
    .filter((name) => /^[\w-]+$/.test(name) && !OF_BROWSERS.test(name));
  return Object.fromEntries(names.slice(0, MAX_HEADERS).map((name) => [name, likely.get(name) ?? "1"]));
}
