// Decodes a path as the most lenient servers do, which accept more than RFC 3986 section 2.1 allows. A path may be
// decoded several times on its way, so rules that must hold for every origin check the result of each round. Those
// rules guard protected routes and folders, and keep a signed request in its bucket. The result is never sent or
// stored.

/** How often a path may be unescaped on its way: once each by a proxy, a server and a framework. */
export const UNESCAPE_ROUNDS = 3;

/** One round of unescaping, including `%uXXXX`, by a decoder that accepts overlong UTF-8 and full-width letters. */
export function unescapedOnce(text: string): string {
  if (!text.includes("%")) return compatible(text);
  const wide = text.replace(/%u([0-9a-f]{4})/gi, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  const decoded = wide.replace(/(?:%[0-9a-f]{2})+/gi, (run) => {
    const bytes = run
      .slice(1)
      .split("%")
      .map((digits) => Number.parseInt(digits, 16));
    return lenientUtf8(bytes);
  });
  return compatible(decoded);
}

/** Replaces full-width characters by plain ones. Windows' "best fit" maps two more characters to slashes. */
const compatible = (text: string): string =>
  /[^\0-\x7f]/.test(text) ? text.normalize("NFKC").replace(/[\u2044\u2215]/g, "/") : text;

/** Decodes UTF-8 and accepts overlong forms. A byte that starts no sequence becomes the character with its number. */
function lenientUtf8(bytes: readonly number[]): string {
  let text = "";
  for (let at = 0; at < bytes.length; at++) {
    const first = bytes[at] as number;
    const length = first >= 0xf8 ? 0 : first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : first >= 0xc0 ? 1 : 0;
    const rest = bytes.slice(at + 1, at + 1 + length);
    if (length === 0 || rest.length < length || rest.some((byte) => (byte & 0xc0) !== 0x80)) {
      text += String.fromCharCode(first);
      continue;
    }
    const point = rest.reduce((sum, byte) => (sum << 6) | (byte & 0x3f), first & (0x3f >> length));
    text += point > 0x10ffff ? String.fromCharCode(first) : String.fromCodePoint(point);
    at += length;
  }
  return text;
}
