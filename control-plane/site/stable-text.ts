// Compares texts that are never quite equal. Two responses for one page differ in nonces, times and the site's host.
// Words of those forms are masked, and so is every position in which the origin's own responses differ. A text whose
// length changes from one response to the next cannot be compared at all.

const MONTH = "(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}\\.?";

const VOLATILE = new RegExp(
  [
    "nonce(?:=[\"']?|-)[\\w+/=-]+",
    "\\d{4}-\\d\\d-\\d\\dT?|\\b\\d{1,4}[./]\\d\\d?[./]\\d{4}\\b",
    `\\b(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]{0,6},? )?(?:\\d\\d? ${MONTH}|${MONTH} \\d\\d?),? \\d{4}`,
    "\\d\\d?:\\d\\d(?::\\d\\d(?:\\.\\d+)?)?(?:\\s?[ap]m)?",
    "\\b\\d{1,9}(?:\\.\\d+)? ?(?:ms|seconds?|secs?|(?:minute|min|hour|day)s? ago)\\b",
  ].join("|"),
  "gi",
);

/** Whether a word is a random token or a timestamp. A hash in a file's name is not: it identifies a release. */
const isToken = (word: string): boolean => !word.includes(".") && /\d{10}|\d[a-z]+\d|^[\da-f-]+$/i.test(word);

/** The words of a text, with `hosts` removed from its URLs and volatile parts replaced by `*`. */
export function wordsOf(text: string, hosts: readonly string[]): string[] {
  const names = hosts
    .flatMap((host) => [host, encodeURIComponent(host)])
    .sort((left, right) => right.length - left.length)
    .map((host) => host.replace(/[^\w%:-]/g, "\\$&"));
  // URLs also occur in JSON, with escaped slashes, and in queries.
  const own = new RegExp(`(?:(?:https?(?::|%3A))?(?:\\\\?/|%2F){2})?(?:${names.join("|")})(?![\\w-])`, "gi");
  const masked = text
    .replace(own, "")
    .replace(VOLATILE, "*")
    .replace(/[\w+-]{10,}(?:\.[a-z]{2,5}\b)?/gi, (word) => (isToken(word) ? "*" : word));
  return masked.match(/[^\s"'<>&?]+/g) ?? [];
}

/** The words that all samples have in each position, undefined where they differ. */
export type TextPattern = readonly (string | undefined)[];

/** The words that all samples share. Undefined for fewer than two samples, or if their lengths differ. */
export function patternOf([first, ...others]: readonly (readonly string[])[]): TextPattern | undefined {
  if (first === undefined || others.length === 0 || others.some(({ length }) => length !== first.length))
    return undefined;
  return first.map((word, index) => (others.every((other) => other[index] === word) ? word : undefined));
}

/**
 * Compares `words` with the expected `pattern`. Returns an excerpt of each at the first difference; undefined if they
 * match.
 */
export function departureFrom(
  pattern: TextPattern,
  words: readonly string[],
): { readonly expected: string; readonly found: string } | undefined {
  // The first differing word. `isMaskOf` tolerates a random token that happened not to look like one, and so was not
  // masked.
  const index = pattern.findIndex((word, at) => word !== undefined && word !== words[at] && !isMaskOf(word, words[at]));
  if (index < 0 && words.length === pattern.length) return undefined;
  const start = index < 0 ? Math.min(pattern.length, words.length) : index;
  const excerpt = (all: TextPattern): string =>
    all
      .slice(start, start + 4)
      .map((word = "*") => word)
      .join(" ")
      .slice(0, 80);
  return { expected: excerpt(pattern), found: excerpt(words) };
}

const isMaskOf = (masked: string, word = ""): boolean =>
  masked.includes("*") && word.startsWith(masked.slice(0, masked.indexOf("*"))) && word.length >= masked.length + 9;
