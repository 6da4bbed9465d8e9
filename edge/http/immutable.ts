// Which responses are *immutable files*: the origin promises that their URL never gets other content (RFC 8246). A purge
// may spare them, and they outlast their removal from the origin.
// **Decided: an HTML page, a redirect or an error never counts.** Servers set the directive for a whole folder, so it
// is also on their responses for missing files, such as the start page of a single-page application. Such a response
// must not survive the deployment that brings the file.

import { saysImmutable } from "./cache-control.ts";
import type { StoredResponse } from "./stored-response.ts";

type Head = Pick<StoredResponse, "status" | "headers">;

const HTML = /^\s*(?:text\/html|application\/xhtml\+xml)\b/i;

/** Whether a response has all or part of a file, rather than a page, a redirect or an error. */
export const hasFile = ({ status, headers }: Head): boolean =>
  (status === 200 || status === 206) && !HTML.test(headers.get("content-type") ?? "");

/** Whether a response is an immutable file. It depends on no setting, so all tiers and versions agree. */
export function isImmutable(response: Head): boolean {
  // mutant: pages-are-spared
  return hasFile(response) && saysImmutable(response.headers);
}
