// Appends lines to a file that its user may have saved in another encoding, or without a last line end. The lines that
// it has keep their bytes, unless they are UTF-16: git cannot read that, so such a file is saved as UTF-8 first.

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { decodeText, encodingOf } from "../../input/decode-text.web.ts";
import { replaceFile } from "../../input/replace-file.node.ts";

/**
 * Appends lines to a file, creating it if needed. A UTF-16 file is first rewritten as UTF-8, and the result is then
 * `converted`. Throws if decoding or writing fails.
 */
export function appendLines(file: string, lines: readonly string[]): "appended" | "converted" {
  let bytes = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
  const isConverted = encodingOf(bytes) !== "utf-8";
  if (isConverted) {
    const decoded = decodeText(bytes);
    if (decoded.kind === "undecodable") throw new Error(`${file}, line ${decoded.line} ${decoded.detail}`);
    bytes = Buffer.from(decoded.text);
    replaceFile(file, bytes);
  }
  const isLineOpen = bytes.length > 0 && bytes.at(-1) !== 0x0a;
  if (lines.length > 0) appendFileSync(file, `${isLineOpen ? "\n" : ""}${lines.join("\n")}\n`);
  return isConverted ? "converted" : "appended";
}
