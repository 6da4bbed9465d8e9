// Cleans up tokens and addresses that people paste or save. `set NAME="value"` on Windows and Docker's `--env-file`
// keep the quotes, and a file brings its byte order mark and line end along.

/** `text` without white space, a byte order mark or a pair of quotes around it. */
export const bareValue = (text: string): string =>
  text
    .trim()
    .replace(/^(["'])(.*)\1$/s, "$2")
    .trim();
