// Copies substrings that are stored for long. In V8 a substring (`slice`, `split`, a match) references the whole string
// and keeps it alive: ten characters of a URL can retain eight thousand, which a count by length would miss.

/** The same text in memory of its own. Costs one copy, so use it only for stored text. */
export const ownCopy = (text: string): string => ` ${text}`.slice(1);
