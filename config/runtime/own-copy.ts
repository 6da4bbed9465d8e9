// Copies substrings that are stored for long. In V8 a substring (`slice`, `split`, a match) references the whole string
// and keeps it alive: ten characters of a URL can retain eight thousand, which a count by length would miss.

/**
 * Copies a substring, so that V8 can free the longer string that it was cut from. Use it only for text that is stored.
 * `join` makes a flat string. A copy that is itself a slice would be copied once more when it becomes a map's key.
 */
export const ownCopy = (text: string): string => [text.slice(0, 1), text.slice(1)].join("");
