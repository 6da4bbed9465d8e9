// Reads lists of tags that programs write as regular expressions for Varnish. It recognizes the shapes that these
// programs generate, and never runs an expression. Any other expression is refused. Drupal and Magento do not escape
// their tags, so a dot is taken literally.

/** One tag: escaped punctuation, and characters without a meaning in a regular expression. */
const TAG = String.raw`(?:\\[^0-9A-Za-z]|[^\\^$|?*+()[\]{}])+`;
const TAGS = String.raw`${TAG}(?:\|${TAG})*`;
/** Matches `(^|,)`, which precedes a tag. */
const START = String.raw`\(\^\|\\?,\)`;
/** Matches what follows a tag: `(,|$)`, `($|\,)` or `(,.+)?$`. */
const END = String.raw`(?:\(\\?,\|\$\)|\(\$\|\\?,\)|\(,\.\+\)\?\$)`;

/** Matches tags separated by bars or spaces, as Drupal sends them: `a|b` or `a b`. */
const BARE = new RegExp(`^(${TAGS})$`);
/** FOSHttpCache's `(^|,)(a|b)(,|$)` and its older `(a|b)(,.+)?$`, and API Platform's `(a|b)($|\,)`. */
const GROUPED = new RegExp(String.raw`^(?:${START})?\((${TAGS})\)${END}$`);
/**
 * Matches one tag in Magento's pattern `((^|,)a(,|$))|((^|,)b(,|$))`. The outer brackets are optional, because older
 * API Platform releases omit them around a lone tag.
 */
const DELIMITED = new RegExp(String.raw`(?:\(${START}(${TAG})${END}\)|${START}(${TAG})${END})(?:\|(?!$)|$)`, "gy");

/** The tags that a pattern lists; undefined if it is another regular expression. */
export function tagsOfPattern(pattern: string): readonly string[] | undefined {
  const list = (BARE.exec(pattern) ?? GROUPED.exec(pattern))?.[1];
  const written = list === undefined ? delimitedTags(pattern) : list.match(new RegExp(TAG, "g"));
  // A pattern of only dots would match every response, so it is no tag.
  if (!written || written.some((tag) => /^\.+$/.test(tag))) return undefined;
  return written.flatMap((tag) => tagsOfList(tag.replace(/\\(.)/g, "$1")));
}

function delimitedTags(pattern: string): readonly string[] | undefined {
  const parts = [...pattern.matchAll(DELIMITED)];
  const isWhole = parts.length > 0 && parts.map(([text]) => text).join("") === pattern;
  return isWhole ? parts.map(([, bracketed, single]) => bracketed ?? (single as string)) : undefined;
}

/** The tags of a plain list. Commas and spaces separate them, as in a response's header. */
export const tagsOfList = (list: string): readonly string[] => list.split(/[ \t,]+/).filter((tag) => tag !== "");
