// Finds out whether a team's code decompresses responses itself, as it had to up to 0.9.0. Such code gets the
// compressed bytes when it requests an encoding (edge/own-code/encoded.worker.ts). Nothing at run time tells it from
// code that expects plain bytes, so its sources are searched. Installed packages are not, because many contain a
// decoder for other data.

import { ENCODINGS } from "../../../edge/http/accept-encoding.ts";

export type OwnDecoder =
  /** `encodings`: the texts in the code that could be its Accept-Encoding. */
  | { readonly kind: "asks"; readonly encodings: readonly string[] }
  /** The code never names that header, so it gets plain bytes. The place is that of its first decoder. */
  | { readonly kind: "does-not-ask"; readonly file: string; readonly line: number };

/** Those of the runtime, node:zlib, pako and fflate. Data other than responses is often in `deflate`. */
const DECODER =
  /\bDecompressionStream\b(?!\(\s*["'`]deflate)|\b(?:create|async)?(?:gunzip|ungzip|unzip|inflate|(?:brotli|zstd)?decompress)(?:Sync)?\b/i;
const STRING = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/g;
const STRING_OR_COMMENT = new RegExp(String.raw`(${STRING.source})|//.*|/\*[^]*?\*/`, "g");
/** One that renames nothing. It may be left over from a decoder. */
const PLAIN_IMPORT = /^import\s*\{(?:(?!\bas\b)[^}])*\}/gm;
const LIST_OF_ENCODINGS = new RegExp(String.raw`^(?:${ENCODINGS.join("|")}|deflate|identity|[\s,;q=.\d])+$`);

const blank = (text: string): string => text.replaceAll(/[^\n]/g, " ");

/** `sources`: the texts of the team's files by path. Undefined if they have no decoder, or do not call Meridian. */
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
