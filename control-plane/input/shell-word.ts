// Words of commands that are printed to be copied: a path with a space, or a URL with `&`, would otherwise mean
// something else to the shell.

/** The text in single quotes, as bash, zsh and fish read it. */
export const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** The text as one word of a command: in quotes only if it needs them. */
export const shellWord = (text: string): string => (/^[\w@%+:,./-]+$/.test(text) ? text : quoted(text));
