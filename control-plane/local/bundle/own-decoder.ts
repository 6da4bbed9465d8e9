// Finds out whether a team's code decompresses responses itself, as it had to up to 0.9.0. Such code gets the
// compressed bytes when it requests an encoding (edge/own-code/encoded.worker.ts). Nothing at run time tells it from
// code that expects plain bytes, so its sources are searched. Installed packages are not, because many contain a
// decoder for other data.

import { ENCODINGS } from "../../../edge/http/accept-encoding.ts";

export type OwnDecoder =
  /** The code mentions Accept-Encoding. `encodings` are its string literals that could be that header's value. */
  | { readonly kind: "asks"; readonly encodings: readonly string[] }
  /** The code never mentions Accept-Encoding, so it gets plain bytes. `file` and `line` locate its first decoder. */
  | { readonly kind: "does-not-ask"; readonly file: string; readonly line: number };

/**
 * Matches the decompression functions of the runtime, node:zlib, pako and fflate. A `DecompressionStream` for `deflate`
 * is excluded, because it is often for data other than responses.
 */
const DECODER =
  /\bDecompressionStream\b(?!\(\s*["'`]deflate)|\b(?:create|async)?(?:gunzip|ungzip|unzip|inflate|(?:brotli|zstd)?decompress)(?:Sync)?\b/i;
const STRING = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/g;
const STRING_OR_COMMENT = new RegExp(String.raw`(${STRING.source})|//.*|/\*[^]*?\*/`, "g");
/** Matches an import without `as`. Such an import does not count as a decoder, since it may be unused. */
const PLAIN_IMPORT = /^import\s*\{(?:(?!\bas\b)[^}])*\}/gm;
const LIST_OF_ENCODINGS = new RegExp(String.raw`^(?:${ENCODINGS.join("|")}|deflate|identity|[\s,;q=.\d])+$`);

const blank = (text: string): string => text.replaceAll(/[^\n]/g, " ");

/**
 * Searches the team's source texts, given by path, for a decoder. Undefined if they have none, or do not import
 * "meridian/worker".
 */
export function ownDecoder(sources: ReadonlyMap<string, string>): OwnDecoder | undefined {
  const files = [...sources.keys()].sort().map((file) => ({
    file,
    code: (sources.get(file) ?? "").replaceAll(STRING_OR_COMMENT, (all, string) => string ?? blank(all)),
  }));
  const [first] = files.flatMap(({ file, code }) => {
    const at = code.replaceAll(PLAIN_IMPORT, blank).search(DECODER);
    return at < 0 ? [] : [{ file, line: code.slice(0, at).split("\n").length }];
  });
  const all = files.map(({ code }) => code).join("\n");
  if (first === undefined || !/\bimport\s+(?!type\b|\{\s*type\b)[^;"']*["']meridian\/worker["']/.test(all))
    return undefined;
  if (!/accept-encoding/i.test(all)) return { kind: "does-not-ask", ...first };
  const texts = [...all.matchAll(STRING)].map(([text]) => text.slice(1, -1));
  return { kind: "asks", encodings: [...new Set(texts.filter((text) => LIST_OF_ENCODINGS.test(text)))] };
}
