// The tags by which a purge reaches a response: those of its origin, and one for all pages of its host. An editor's save
// purges that one (edits.ts), so images, scripts and downloads stay cached.

import { pagesTag } from "../../control-plane/purge/purge-target.ts";
import { tagsOf } from "../http/tags.ts";
import type { StoredResponse } from "../http/terms.ts";
import { holdsFile, namesFile } from "./static-files.ts";

/** Text that programs render, such as a calendar or a page's source. */
const RENDERED_TEXT = /^text\/(?!css|javascript)/i;

/** Pages include lists, feeds, JSON, redirects and "not found". `url` is absolute. */
export function purgeTagsOf(url: string, response: Pick<StoredResponse, "status" | "fields">): string[] {
  const { fields } = response;
  const isFile = holdsFile(response) && (namesFile(url) || !RENDERED_TEXT.test(fields.get("content-type") ?? ""));
  return isFile ? tagsOf(fields) : [pagesTag(url), ...tagsOf(fields)];
}
