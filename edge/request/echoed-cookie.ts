// Detects a page that contains the value of a cookie that its response sets. Tomcat, and PHP with `use_trans_sid`, write
// a new session's id into their links for a client without cookies, and every fill is such a client. Sharing that page
// would give all guests one cart and one login, even if the cookie is dropped.
// The search needs no list of sessions' names. It misses ids of under 16 characters, and ids that are only in a header.

import { cookiesIn } from "./cookies.ts";

/** Shorter values, such as a currency or a language, occur in pages by chance. */
const MIN_ID_CHARACTERS = 16;
/** Matches the end of a long word. A page may omit a cookie's prefix, its signature or a node's name. */
const WORD_END = new RegExp(`[\\w-]{${MIN_ID_CHARACTERS}}(?![\\w-])`, "g");

/** The URL of a page, and the `Set-Cookie` lines that came with it. */
export interface NewCookies {
  readonly url: string;
  readonly setCookies: readonly string[];
}

/** Whether a page contains a new cookie's value, plain or percent-encoded. A part of the page's URL is no secret. */
export function echoesCookie(html: string, { url, setCookies }: NewCookies): boolean {
  const publicText = decoded(url);
  return setCookies
    .flatMap(idsIn)
    .filter((id) => !publicText.includes(decoded(id)))
    .some((id) => html.includes(id));
}

/** The texts by which a page can give away a cookie. */
function idsIn(setCookie: string): string[] {
  const value = cookiesIn(setCookie.split(";", 1))[0]?.value.trim() ?? "";
  const plain = decoded(value);
  if (plain.length < MIN_ID_CHARACTERS) return [];
  return [...new Set([value, plain, encodeURIComponent(plain), ...(plain.match(WORD_END) ?? [])])];
}

/** Decodes the escapes of ASCII characters. Unlike `decodeURIComponent`, it accepts any text. */
const decoded = (text: string): string => text.replace(/%[0-7][\da-f]/gi, decodeURIComponent);
