// Makes foreign text (a purge's reason, an origin's message, another server's response) safe for a terminal: characters
// that would move its cursor, change its title or colours, or reverse text direction are escaped.

// biome-ignore-all lint/suspicious/noControlCharactersInRegex: control characters are what this file looks for
/**
 * Control characters (C0 without tab and line feed, DEL, C1), which terminals interpret, and line separators, paragraph
 * separators and characters that reverse the text direction, which change how a line reads.
 */
const UNPRINTABLE = /[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/**
 * Escapes the characters that are unsafe for a terminal, as in `\u001b`. That is JSON's notation, so JSON keeps its
 * value.
 */
export const printable = (text: string): string =>
  text.replace(UNPRINTABLE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

/**
 * Whether a text has no tab, no line end and no character that is unsafe for a terminal. Names and notes must pass this
 * check.
 */
export const isPlain = (text: string): boolean => text.search(UNPRINTABLE) === -1 && !/[\t\n]/.test(text);
