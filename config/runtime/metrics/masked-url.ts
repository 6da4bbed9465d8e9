// Removes what may be a secret from a URL that meters store: `;` parameters, and every segment or query value that
// looks random, such as the token of a link that resets a password. It decides by the characters alone, so a secret
// that reads like words or is a short number stays. In doubt it masks. Masking twice changes nothing.

/** Replaces a secret in a URL. No normalized URL has this character. */
export const MASK = "…";

/**
 * Matches known forms of secrets: Meridian's tokens, JWTs, UUIDs, keys in groups such as `7KQ2-M9XD-AB3F`, and email
 * addresses.
 */
const KNOWN_FORM =
  /mrd_|eyJ[\w-]{8}|[\da-fA-F]{8}(?:-[\da-fA-F]{4}){3}|^(?:[A-Z\d]{4,6}-){2,}[A-Z\d]{4,6}$|\w@[a-zA-Z][\w-]*\.[a-zA-Z]/;
/** Matches likely secrets: a number longer than a date, or a long run of hexadecimal digits. */
const LONG_NUMBER = /\d{9}|^[\da-f]{10,}$|^(?=.*\d[a-f]+\d)[\da-f]{8,}$/i;
/** Splits a word where its case changes or digits begin: `iPhone15Pro` has four parts. Random text has short parts. */
const PARTS = /[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g;
const EXTENSION = /\.[a-z]{2,4}\d?$/;

const countOf = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

function isRandomWord(word: string): boolean {
  if (word.length < 8) return false;
  const [parts, hasDigit] = [countOf(word, PARTS), /\d/.test(word)];
  if (LONG_NUMBER.test(word) || (parts >= 4 && word.length / parts < (hasDigit ? 2.8 : 2.5))) return true;
  if (word.length < 12) return false;
  const isUnspeakable = countOf(word, /[aeiouy]/gi) < 0.22 * countOf(word, /[a-z]/gi);
  if (word.length < 16) return isUnspeakable && (hasDigit || /[^aeiouy]{6}/i.test(word));
  return (
    isUnspeakable ||
    word.length >= (hasDigit ? 20 : 28) ||
    /[a-z]\d+[a-z]+\d|\d[a-z]+\d+[a-z]/i.test(word) ||
    /[^aeiouy\d]{7}|q[^u]/i.test(word)
  );
}

function looksRandom(written: string): boolean {
  // Non-ASCII letters decode to bytes that count as separators between words.
  const text = written.replace(/%(?:25)*([\da-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)));
  if (text.length < 8) return false;
  const words = text.match(/[a-z\d]+/gi) ?? [];
  if (KNOWN_FORM.test(text) || words.some(isRandomWord)) return true;
  // Hyphens may cut base64url into short words, so count the changes of case and digits in all words together.
  const changes = countOf(text, PARTS) - words.length;
  return changes >= 5 && changes >= text.length / 4;
}

/** An absolute URL without its secrets: `https://a.example/reset/…`. A masked file keeps its extension. */
export function maskedUrl(url: string): string {
  const [, site = "", path = "", query = ""] = /^(.*?\/\/[^/?]*)?([^?]*)(.*)$/s.exec(url) ?? [];
  const masked = (part: string): string =>
    looksRandom(part) ? MASK + (/@|%40/.test(part) ? "" : (EXTENSION.exec(part)?.[0] ?? "")) : part;
  return site + path.replace(/;[^/]*/g, "").replace(/[^/]+/g, masked) + query.replace(/[^?&=;]+/g, masked);
}

/** Turns a path into a URL. Otherwise `maskedUrl` would take everything before a `//` in the path for the site. */
const ANY_SITE = "http://host";

/** Like `maskedUrl`, for a path with its query. */
export const maskedPath = (path: string): string => maskedUrl(ANY_SITE + path).slice(ANY_SITE.length);
