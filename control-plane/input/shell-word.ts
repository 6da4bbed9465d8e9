// Quotes the words of commands that are printed to be copied. A path with a space, or a URL with `&`, would otherwise
// mean something else to the shell. Double quotes come first, because cmd knows no others.

/** `windows` is both cmd and PowerShell: npx runs every program through cmd, which hides the user's shell. */
export type ShellKind = "posix" | "windows";

/** Matches a word that no shell changes. PowerShell reads a comma as a list, and a leading `@` as a variable. */
const PLAIN = /^(?!@)[\w@%+:./-]+$/;
/** Matches what bash, zsh or fish would interpret between double quotes. */
const ACTIVE_IN_DOUBLE_QUOTES = /["$`!]|\\(?:\\|\n|$)/;

/** The text in single quotes, as bash, zsh and fish read it. */
export const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** The text as one word of a command, in quotes only if it needs them. Most words come out the same for every shell. */
export function wordFor(text: string, shell: ShellKind = "posix"): string {
  if (PLAIN.test(text)) return text;
  if (!ACTIVE_IN_DOUBLE_QUOTES.test(text)) return `"${text}"`;
  return shell === "posix" ? quoted(text) : windowsWord(text);
}

/** cmd and PowerShell share no way to write a backtick, or a `$` before a name in a word that begins with a quote. */
function windowsWord(text: string): string {
  const inQuotes = (part: string): string => `"${part.replaceAll('"', '""')}"`;
  // PowerShell expands `$name` between double quotes, so the quotes end before the name: /a"?$"filter.
  // They also end before a last backslash, which would escape the quote.
  const needsParts = /\$|\\$/.test(text) && /^[\w/]/.test(text);
  return needsParts ? text.replace(/[^\w:./-]*[^\w:./\\-]/g, inQuotes) : inQuotes(text);
}

/** The command that renames a file or folder. */
export const moveCommand = (from: string, to: string, shell: ShellKind): string =>
  `${shell === "posix" ? "mv" : "move"} ${wordFor(from, shell)} ${wordFor(to, shell)}`;

/** How to find the program that listens on a port. */
export const portOwnerHint = (port: number | undefined): string =>
  `lsof -i :${port} shows it, or netstat -ano on Windows`;
