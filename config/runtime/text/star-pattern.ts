// Patterns of names and paths, in which a final `*` stands for any rest.

export const matchesPattern = (text: string, pattern: string): boolean =>
  pattern.endsWith("*") ? text.startsWith(pattern.slice(0, -1)) : text === pattern;
