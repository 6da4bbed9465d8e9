// Numbers of things and shortened lists, in the words of all messages.

/** Formats a count with its noun: `1 region`, `3 regions`. */
export const formatPlural = (count: number, noun: string, plural = `${noun}s`): string =>
  `${count} ${count === 1 ? noun : plural}`;

/** Lists some names out of a total of `all`: `a, b and 3 more`. */
export const someOf = (named: readonly string[], all: number): string =>
  named.join(", ") + (all > named.length ? ` and ${all - named.length} more` : "");

/** Whole seconds in the largest unit that fits, rounded down, such as `3 min`. */
export function inLargestUnit(seconds: number): string {
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 86_400 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} d`;
}
