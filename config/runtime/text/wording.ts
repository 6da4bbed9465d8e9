// Numbers of things and shortened lists, in the words of all messages.

/** Formats a count with its noun: `1 region`, `3 regions`. */
export const formatPlural = (count: number, noun: string, plural = `${noun}s`): string =>
  `${count} ${count === 1 ? noun : plural}`;

/** Lists some names out of a total of `all`: `a, b and 3 more`. */
export const someOf = (named: readonly string[], all: number): string =>
  named.join(", ") + (all > named.length ? ` and ${all - named.length} more` : "");
