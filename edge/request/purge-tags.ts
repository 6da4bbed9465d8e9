// The tags by which a purge reaches a response. Besides the origin's tags, a page gets a tag for all pages of its host,
// and one for each parent domain. An editor's save purges by such a tag (edits.ts), so images, scripts and downloads
// stay cached.

import { hostsOf, pagesTag } from "../../control-plane/purge/purge-target.ts";
import type { StoredResponse } from "../http/stored-response.ts";
import { tagsOf } from "../http/tags.ts";
import { holdsFile, namesFile } from "./static-files.ts";

/** Text that programs may render, such as a calendar. It counts as a page unless its URL ends like a file. */
const RENDERED_TEXT = /^text\/(?!css|javascript)/i;

/**
 * A response's purge tags: the origin's and, for a page, tags for all pages of its host and parent domains. Feeds,
 * JSON, redirects and 404s count as pages. `url` is absolute.
 */
export function purgeTagsOf(url: string, response: Pick<StoredResponse, "status" | "headers">): string[] {
  const { headers } = response;
  const isFile = holdsFile(response) && (namesFile(url) || !RENDERED_TEXT.test(headers.get("content-type") ?? ""));
  if (isFile) return tagsOf(headers);
  // The parent domains' tags come last: they are rarely purged, and a refill knows only a response's first few tags.
  const ofPages = hostsOf(url).map(pagesTag);
  return ofPages.toSpliced(1, 0, ...tagsOf(headers));
}
