// Turns the bytes of a file that a user brings into its text. However the file was saved, the result is that of a clean
// one, or a refusal: **Decided: no encoding is guessed.** A wrong guess changes a URL or a protected path, and nothing
// would show it.

export type DecodedText =
  /** Without a byte order mark, and with a line feed for each line end. */
  | { readonly kind: "text"; readonly text: string }
  /** `detail` completes "line N ...", and says what to do. */
  | { readonly kind: "undecodable"; readonly line: number; readonly detail: string };

const REMEDY = "save the file as UTF-8";

/** Reads UTF-8, or UTF-16 with its byte order mark. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  const encoding = mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
  // Invalid bytes become U+FFFD, which shows where they are. A file that has that character was damaged before.
  const text = new TextDecoder(encoding)
    .decode(bytes)
    .replace(/^\uFEFF+/, "")
    .replace(/\r{1,2}\n|\r/g, "\n");
  const [zero, invalid] = [text.indexOf("\0"), text.indexOf("\uFFFD")];
  if (zero >= 0) {
    return refusal(text, zero, `has a zero byte, as UTF-16 without a byte order mark or a binary file does: ${REMEDY}`);
  }
  if (invalid < 0) return { kind: "text", text };
  const name = encoding === "utf-8" ? "UTF-8 (perhaps Windows-1252)" : "UTF-16";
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
