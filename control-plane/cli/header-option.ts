// Reads the `--header "Name: value"` options of a command. An error never quotes a value, which may be a secret. So the
// options are collected first and read afterwards: commander would print the argument that a parser of its own refuses.

/** Request headers, by lower-case name. */
export type GivenHeaders = Readonly<Record<string, string>>;

export type HeaderOptions =
  { readonly kind: "headers"; readonly headers: GivenHeaders } | { readonly kind: "invalid"; readonly detail: string };

/** More than a browser sends. */
const MAX_HEADERS = 32;
/** The longest header that common servers accept. */
const MAX_LINE_LENGTH = 8192;

/** A name is a token (RFC 9110 section 5.1). */
const LINE = /^([\w!#$%&'*+.^`|~-]+):(.*)$/s;

/** Headers that follow from the URL, the connection or the absent body. */
const OF_CONNECTION = /^(?:host|connection|keep-alive|content-length|transfer-encoding|te|trailer|upgrade|expect)$/;

/** Reads the collected options. `detail` is the text of a usage error. */
export function readHeaderOptions(lines: readonly string[] = []): HeaderOptions {
  const invalid = (detail: string): HeaderOptions => ({ kind: "invalid", detail: `--header ${detail}` });
  if (lines.length > MAX_HEADERS) return invalid(`may be given at most ${MAX_HEADERS} times`);
  const headers = new Map<string, string>();
  for (const [index, line] of lines.entries()) {
    const [, written, rest = ""] = LINE.exec(line.trim()) ?? [];
    if (written === undefined || rest.startsWith("//")) {
      const which = lines.length > 1 ? `number ${index + 1} ` : "";
      return invalid(`${which}must be a name, a colon and a value, in quotes: --header "Sec-Fetch-Site: same-origin"`);
    }
    const [name, value] = [written.toLowerCase(), rest.trim()];
    if (line.length > MAX_LINE_LENGTH) return invalid(`${written} is longer than ${MAX_LINE_LENGTH} characters`);
    if (value === "") return invalid(`${written} has no value. Put the name and the value in one pair of quotes`);
    if (/[^\t -~]/.test(value)) return invalid(`${written} must have a value of printable ASCII, on one line`);
    if (OF_CONNECTION.test(name)) return invalid(`cannot set ${written}, which follows from the URL or the connection`);
    if (headers.has(name)) return invalid(`${written} is given twice. Give it once, with all of its values`);
    headers.set(name, value);
  }
  return { kind: "headers", headers: Object.fromEntries(headers) };
}
