// Which lifetimes `init` and `doctor` warn of: long ones, on URLs that stay the same when their content changes. An
// edit, a deletion or a page that becomes private then goes unseen until somebody purges.

import { isImmutable } from "../../edge/http/immutable.ts";
import { headersOf, mediaTypeOf, type SeenResponse } from "./response.ts";

const HOUR_SECONDS = 3600;
/** The shortest lifetime that counts as long. Up to an hour is a delay that sites accept on purpose. */
const LONG_SECONDS = 2 * HOUR_SECONDS;

/** A query with a number, or a word that looks like a hash: `?ver=6.4`, `app.3f2a9c1b.js`, `index-BxKqLmNo.js`. */
const VERSION = /\?.*\d|(?=\w*(?:\d|[A-Z]\w*[A-Z]))\w{8,}|[@/]v?\d+\.\d+\.\d+/;

/**
 * Whether caching a response for `seconds` would hide a change for hours. False if the response is immutable, or has a
 * versioned path and is not HTML, JSON or XML.
 */
export function staysOldForLong(path: string, response: SeenResponse, seconds: number): boolean {
  const { status } = response;
  if (status !== 200 || seconds < LONG_SECONDS || isImmutable({ status, headers: headersOf(response) })) return false;
  return /html|json|(?<!svg\+)xml/.test(mediaTypeOf(response)) || !VERSION.test(path);
}

export function longTimeText(seconds: number): string {
  const hours = Math.round(seconds / HOUR_SECONDS);
  return hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`;
}
