// Comma-separated lists as in HTTP before Structured Fields (RFC 9110 section 5.6.1): members with optional whitespace,
// empty members that are ignored, and quoted strings that may contain commas. An unclosed quote is an ordinary
// character, so that it cannot hide what follows: a `no-store` after it still counts. Time is linear in the length of
// any value, because clients and origins control these values.

/**
 * The members of a list, trimmed and without empty ones; with `;`, the parameters of one member (RFC 9110 section
 * 5.6.6).
 */
export function membersOf(value: string, separator: "," | ";" = ","): string[] {
  const members: string[] = [];
  let start = 0;
  let position = 0;
  let quotesClose = true;
  while (position < value.length) {
    const character = value[position];
    if (character === '"' && quotesClose) {
      const end = closingQuote(value, position);
      quotesClose = end !== undefined;
      position = end ?? position;
    } else if (character === separator) {
      keep(members, value, start, position);
      start = position + 1;
    }
    position += 1;
  }
  keep(members, value, start, value.length);
  return members;
}

/** The end of the quoted string that begins at `open`; undefined if it is unclosed. */
function closingQuote(value: string, open: number): number | undefined {
  for (let position = open + 1; position < value.length; position += 1) {
    if (value[position] === "\\") position += 1;
    else if (value[position] === '"') return position;
  }
  return undefined;
}

function keep(members: string[], value: string, from: number, to: number): void {
  let start = from;
  let end = to;
  while (start < end && isWhitespace(value[start])) start += 1;
  while (end > start && isWhitespace(value[end - 1])) end -= 1;
  if (start < end) members.push(value.slice(start, end));
}

/**
 * Optional whitespace is only space and tab (RFC 9110 section 5.6.3). `trim` would remove characters that may belong to
 * a value.
 */
const isWhitespace = (character: string | undefined): boolean => character === " " || character === "\t";

/** Whether a text is a token, the syntax of header and directive names (RFC 9110 section 5.6.2). */
export const isToken = (text: string): boolean => /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(text);
