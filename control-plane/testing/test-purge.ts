// Turns what a test gives to `cdn.purge` into a request for the control API. Tests are often plain JavaScript, so no
// type is trusted. The API checks the values themselves, and its errors name their places.

import type { PurgeRequest } from "../client/messages.ts";

type Scopes = "urls" | "prefixes" | "tags" | "hosts";
type OneOrMore<Item> = Item | readonly Item[] | undefined;

/**
 * A purge request as `MeridianClient` takes it, except that a single value may replace a list, and `urls` and
 * `prefixes` may be paths.
 */
export interface TestPurge extends Omit<PurgeRequest, "dryRun" | Scopes> {
  readonly urls?: OneOrMore<string | URL>;
  readonly prefixes?: OneOrMore<string | URL>;
  readonly tags?: OneOrMore<string>;
  readonly hosts?: OneOrMore<string>;
}

/**
 * Turns a test's purge into an API request. A path is purged on all `sites` that the test has requested, such as
 * "https://www.example.com". Throws a `TypeError` that names a value of the wrong type.
 */
export function requestOf(purge: TestPurge, sites: ReadonlySet<string>): Omit<PurgeRequest, "dryRun"> {
  if (typeof purge !== "object" || purge === null || Array.isArray(purge) || purge instanceof URL) {
    throw new TypeError(`cdn.purge takes an object such as { urls: ["/a"] }, not ${JSON.stringify(purge)}.`);
  }
  const { urls, prefixes, tags, hosts, ...others } = purge;
  if ("dryRun" in others && others.dryRun)
    throw new TypeError("cdn.purge has no option dryRun. Use new MeridianClient(cdn.control).dryRun(...).");
  // Tests may request a page with one scheme and purge it with the other. To the API, `//host/path` means both.
  const local = (url: string): string => {
    const mayBeSecure = /^https:/i.test(url) || (URL.canParse(url) && sites.has(`https://${new URL(url).host}`));
    return mayBeSecure ? url.replace(/^https?:(?=\/\/)/i, "") : url;
  };
  const whole = (given: string): string[] =>
    /^\/(?!\/)/.test(given) ? [...new Set([...sites].map((site) => local(site + given)))] : [local(given)];
  return {
    ...others,
    ...(urls && { urls: textsOf("urls", urls).flatMap(whole) }),
    ...(prefixes && { prefixes: textsOf("prefixes", prefixes).flatMap(whole) }),
    ...(tags !== undefined && { tags: textsOf("tags", tags) }),
    ...(hosts !== undefined && { hosts: textsOf("hosts", hosts) }),
  };
}

function textsOf(name: Scopes, given: unknown): string[] {
  return [given].flat().map((item) => {
    if (typeof item === "string" || item instanceof URL) return String(item);
    const what = typeof item === "object" && item !== null ? Object.prototype.toString.call(item) : String(item);
    throw new TypeError(`cdn.purge takes a string or an array of strings in ${name}, but it has ${what}.`);
  });
}
