// The hashes that a folded scope leaves behind (folded-hashes.ts). Invariant: if a scope matches a response under any key
// rules, its hashes name that response. Hubs apply no key rules, and the rules may change. But they only drop
// parameters, so a URL has one hash for its path and one for each parameter. `/a?x&y` then names `/a?x` and `/a` too.

import { hash32 } from "../../config/runtime/hash.ts";
import { normalizeUrl } from "../../config/runtime/url/normal-url.ts";
import { purgeSpelling } from "../../config/runtime/url/purge-spelling.ts";
import type { Scope } from "./event.ts";
import { type PurgeTarget, probesOf } from "./purge-target.ts";
import { absoluteUrls } from "./scope.ts";

/**
 * Hashes are stored, and cannot be respelt. Raise this whenever a scope gets other hashes, as when URLs are normalized
 * differently, or purges are lost. Hashes of another spelling acquit nothing.
 */
export const SPELLING = 1;

/** The hashes of a scope, possibly with repetitions. */
export function hashesOf(scope: Scope): readonly number[] {
  if (scope.kind !== "url") return probesOf(scope, absoluteUrls).map(hashOfProbe);
  // An earlier release may have logged the URL in another normal form.
  const urls = absoluteUrls(scope.url).map((url) => normalizeUrl(url));
  return urls.flatMap((normal) => (normal.kind === "url" ? hashesOfUrl(purgeSpelling(normal.url)) : []));
}

/** A test of whether some listed hashes name this response. */
export function namedBy({ url, tags, prefixes, hosts }: PurgeTarget): (isListed: (hash: number) => boolean) => boolean {
  const ofUrl = hashesOfUrl(url);
  const ofOthers = ["", ...hosts, ...prefixes, ...tags].map(hashOfProbe);
  return (isListed) => ofUrl.every(isListed) || ofOthers.some(isListed);
}

const hashOfProbe = (probe: string): number => hash32(probe, 1);

/** Both schemes have the same hashes, so that a URL without one takes no more room. */
function hashesOfUrl(url: string): readonly number[] {
  const query = url.indexOf("?");
  const path = hash32(url.slice(url.indexOf("//"), query < 0 ? url.length : query));
  const parameters = query < 0 ? [] : url.slice(query + 1).split("&");
  return [path, ...parameters.map((parameter) => hash32(parameter, path))];
}
