// Finds what an origin says only in headers that Cloudflare reserves for its own cache, and words the warning. Such an
// origin works in the local run, and silently stops working once Meridian is deployed. According to Cloudflare's
// documentation, `Cache-Tag` is removed before a Worker gets a response ("Cloudflare HTTP headers").
// `Cloudflare-CDN-Cache-Control` is not passed downstream ("CDN-Cache-Control"), and it is not said whether that
// includes Workers. Origins behind a service binding or an R2 binding are not fetched through that proxy.

import type { ReadableHeaders } from "./sign-of-cache.ts";
import { tagsIn } from "./tag-headers.ts";

/** What a deployment would not learn from an origin, with an example: a tag, or the header's value. */
export interface HeaderLoss {
  readonly kind: "tags" | "lifetime";
  readonly example: string;
}

/** The losses in these responses of one origin, at most one of each kind. */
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

/** A tag that is in `Cache-Tag` and in no other header. Purges ignore case. */
function lostTag(headers: ReadableHeaders): string | undefined {
  if (headers.get("cache-tag") === undefined) return undefined;
  const arriving = tagsIn({ get: (name) => (name === "cache-tag" ? undefined : headers.get(name)) });
  const arrived = new Set(arriving.map((tag) => tag.toLowerCase()));
  return tagsIn(headers).find((tag) => !arrived.has(tag.toLowerCase()));
}

/** The value of Cloudflare's header, unless Meridian's own overrides it, or the next one says the same. */
function lostControl(headers: ReadableHeaders): string | undefined {
  const value = headers.get("cloudflare-cdn-cache-control");
  if (!value || headers.get("meridian-cdn-cache-control") !== undefined) return undefined;
  const next = headers.get("cdn-cache-control") ?? headers.get("surrogate-control") ?? headers.get("cache-control");
  return value === next ? undefined : value;
}

/** The words for a loss, without final full stops. `finding` follows the origin's name. */
export function lossText({ kind, example }: HeaderLoss): { readonly finding: string; readonly advice: string } {
  // The origin wrote it, and it goes to a terminal.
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
