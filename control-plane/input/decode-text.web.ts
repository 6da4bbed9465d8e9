// Decodes a user's text file. Whatever its encoding and line ends, the result is the same text, or a refusal.
// **Decided: no encoding is guessed.** A wrong guess changes a URL or a protected path, and nothing would show it.

export type DecodedText =
  /** The text, without a byte order mark and with `\n` line ends. */
  | { readonly kind: "text"; readonly text: string }
  /** A refusal. `detail` follows "line N" in the message, and says what to do. */
  | { readonly kind: "undecodable"; readonly line: number; readonly detail: string };

const REMEDY = "save the file as UTF-8";

/** Files that are mistaken for text, by their first bytes. Saving them as UTF-8 would not help. */
const BINARY_FORMATS = [
  ["PK\x03\x04", "a workbook or a zip archive; export the sheet as CSV, or unpack the archive"],
  ["\xd0\xcf\x11\xe0", "a workbook or another Office document; export it as CSV"],
  ["\x1f\x8b", "compressed with gzip; unpack it"],
  ["%PDF-", "a PDF document; export its source as CSV or text"],
] as const;

/** The encoding by the byte order mark; UTF-8 without one. */
export function encodingOf(bytes: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  return mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
}

/** Like `decodeText`, but refuses nothing: zero bytes stay, and invalid ones become U+FFFD. */
export const decodeLeniently = (bytes: Uint8Array): string =>
  new TextDecoder(encodingOf(bytes))
    .decode(bytes)
    .replace(/^\uFEFF+/, "")
    .replace(/\r{1,2}\n|\r/g, "\n");

/** Reads UTF-8, or UTF-16 with its byte order mark. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const start = String.fromCharCode(...bytes.subarray(0, 8));
  const format = BINARY_FORMATS.find(([signature]) => start.startsWith(signature))?.[1];
  if (format !== undefined) return { kind: "undecodable", line: 1, detail: `is not text: the file is ${format}` };
  // Invalid bytes become U+FFFD, which gives their position. A file that already has that character is damaged, and is
  // refused too.
  const text = decodeLeniently(bytes);
  const [zero, invalid] = [text.indexOf("\0"), text.indexOf("\uFFFD")];
  if (zero >= 0) {
    return refusal(text, zero, `has a zero byte, as UTF-16 without a byte order mark or a binary file does: ${REMEDY}`);
  }
  if (invalid < 0) return { kind: "text", text };
  const name = encodingOf(bytes) === "utf-8" ? "UTF-8 (perhaps Windows-1252)" : "UTF-16";
  return refusal(
    text,
    invalid,
    `has a character that is not ${name}, or was lost before: ${REMEDY}, and check that line`,
  );
}

function refusal(text: string, index: number, detail: string): DecodedText {
  let line = 1;
  for (let end = text.indexOf("\n"); end >= 0 && end < index; end = text.indexOf("\n", end + 1)) line += 1;
  return { kind: "undecodable", line, detail };
}
