// The tags by which a purge reaches a response: those of its origin, and those for all pages of its host and of its parents.
// An editor's save purges these (edits.ts), so images, scripts and downloads stay cached.

import { hostsOf, pagesTag } from "../../control-plane/purge/purge-target.ts";
import type { StoredResponse } from "../http/stored-response.ts";
import { tagsOf } from "../http/tags.ts";
import { holdsFile, namesFile } from "./static-files.ts";

/** Text that programs render, such as a calendar or a page's source. */
const RENDERED_TEXT = /^text\/(?!css|javascript)/i;

/** Pages include lists, feeds, JSON, redirects and "not found". `url` is absolute. */
export function purgeTagsOf(url: string, response: Pick<StoredResponse, "status" | "headers">): string[] {
  const { headers } = response;
  const isFile = holdsFile(response) && (namesFile(url) || !RENDERED_TEXT.test(headers.get("content-type") ?? ""));
  if (isFile) return tagsOf(headers);
  // A refill knows only the first few tags, so the rarely purged ones come last.
  const ofPages = hostsOf(url).map(pagesTag);
  return ofPages.toSpliced(1, 0, ...tagsOf(headers));
}
