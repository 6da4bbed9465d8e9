// Tells pages from files in the counts. One hit ratio would hide that no page is cached, because a page has many files.

import type { Content } from "../../config/runtime/metrics/metric-catalogue.ts";
import { namesFile } from "../request/static-files.ts";
import type { RequestRecord } from "./record.ts";

const PAGE_TYPE = /^(?:text\/html|application\/xhtml)/i;
const FILE_TYPE = /^(?:image\/|font\/|audio\/|video\/|text\/css|(?:text|application)\/javascript)/i;

/**
 * Classifies a request as being for a page, a file or something else. For a 304, a redirect or an error, the request's
 * Accept replaces the response's Content-Type.
 */
export function contentOf({ request: { received }, response: { status, given } }: RequestRecord): Content {
  if (received.method !== "GET" && received.method !== "HEAD") return "other";
  const sent = status < 300 ? given?.headers.get("content-type") : undefined;
  if (sent !== undefined && PAGE_TYPE.test(sent)) return "page";
  const type = sent ?? received.headers.get("accept") ?? "";
  if (namesFile(received.url) || FILE_TYPE.test(type)) return "file";
  return PAGE_TYPE.test(type) ? "page" : "other";
}
