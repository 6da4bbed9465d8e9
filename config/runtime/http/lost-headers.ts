// Warns of an origin that sends tags or a TTL only in headers that Cloudflare reserves for its own cache. Such an
// origin works in the local run, and silently stops working once Meridian is deployed. According to Cloudflare's
// documentation, `Cache-Tag` is removed before a Worker gets a response ("Cloudflare HTTP headers").
// `Cloudflare-CDN-Cache-Control` is not passed downstream ("CDN-Cache-Control"), and it is not said whether that
// includes Workers. Origins behind a service binding or an R2 binding are not fetched through that proxy.

import type { ReadableHeaders } from "./sign-of-cache.ts";
import { tagsIn } from "./tag-headers.ts";

/**
 * An origin's header with tags or a TTL, which Cloudflare would hide from a deployed Meridian. `example` is an affected
 * tag, or the header's value.
 */
export interface HeaderLoss {
  readonly kind: "tags" | "lifetime";
  readonly example: string;
}

/**
 * Finds the tags and TTLs that Cloudflare would hide in one origin's responses. Returns at most one example of each
 * kind.
 */
export function lostHeaders(responses: readonly ReadableHeaders[]): readonly HeaderLoss[] {
  return (
    [
      ["tags", lostTag],
      ["lifetime", lostControl],
    ] as const
  ).flatMap(([kind, find]) => {
    const example = responses.map(find).find((found) => found !== undefined);
    return example === undefined ? [] : [{ kind, example }];
  });
}

/** Finds a tag that appears only in `Cache-Tag`. Tags are compared ignoring case, as in purges. */
function lostTag(headers: ReadableHeaders): string | undefined {
  if (headers.get("cache-tag") === undefined) return undefined;
  const arriving = tagsIn({ get: (name) => (name === "cache-tag" ? undefined : headers.get(name)) });
  const arrived = new Set(arriving.map((tag) => tag.toLowerCase()));
  return tagsIn(headers).find((tag) => !arrived.has(tag.toLowerCase()));
}

/**
 * The value of `Cloudflare-CDN-Cache-Control`, if losing it would matter. Undefined if `Meridian-CDN-Cache-Control`
 * overrides it, or the header that would apply instead has the same value.
 */
function lostControl(headers: ReadableHeaders): string | undefined {
  const value = headers.get("cloudflare-cdn-cache-control");
  if (!value || headers.get("meridian-cdn-cache-control") !== undefined) return undefined;
  const next = headers.get("cdn-cache-control") ?? headers.get("surrogate-control") ?? headers.get("cache-control");
  return value === next ? undefined : value;
}

/**
 * The warning about a header that Cloudflare would hide, without final full stops. `finding` is printed after the
 * origin's name.
 */
export function lossText({ kind, example }: HeaderLoss): { readonly finding: string; readonly advice: string } {
  // The example comes from the origin, so make it safe for a terminal.
  const shown = example.replace(/[^ -~]/g, "?").replace(/^(.{60}).+/, "$1...");
  switch (kind) {
    case "tags":
      return {
        finding: `sends tags only in Cache-Tag (such as "${shown}"). Cloudflare removes that field before a Worker sees it, so once Meridian is deployed, a purge of these tags removes nothing`,
        advice: "Send them in Surrogate-Key too, separated by spaces, or rename the field to Edge-Cache-Tag",
      };
    case "lifetime":
      return {
        finding: `sends Cloudflare-CDN-Cache-Control: ${shown}. Cloudflare may remove that field before a Worker sees it, so once Meridian is deployed, the response's other fields may decide whether and how long it is stored`,
        advice: "Send the same value in Meridian-CDN-Cache-Control too",
      };
  }
}
