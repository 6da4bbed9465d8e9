// Lists what a written URL may stand for, where its end or its spelling is unclear. A purge takes every reading: one too
// many costs a fetch, and one too few leaves an old page. The likeliest reading comes first, and only that one is
// requested by a prefetch.

import { LIMITS } from "../../config/limits.ts";

/**
 * A `cell` ends where its format says. A `quoted` text does too, and its separators belong to it. An `argument` or a
 * `line` may be a table's whole row.
 */
export type Bounds = "quoted" | "cell" | "argument" | "line";

/** Where a URL may end before its text does. `xargs` may pass a row such as `URL,123` as one argument. */
const EARLY_ENDS = {
  quoted: [/\s/],
  cell: [/\s/],
  argument: [/\s/, /(?<=^[^{[]*)[,;|](?=\d)/],
  line: [/\s/, /,/, /;/, /\|/],
};
const FURTHER_ITEM = /[,;|](?=https?:\/\/)|(?<![\s,;|])[\s,;|]+(?=\/(?!\/))/i;
/** The characters of Windows-1252 for the bytes 0x80 to 0x9f. */
const HIGH_BYTES = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";
const MOJIBAKE = new RegExp(`[Â-ô][\xa0-\xbf${HIGH_BYTES}]+`, "g");

/** Scheme, host and port of a whole URL; undefined for other text. */
export const siteOf = (text: string): string | undefined => /^https?:\/\/[^/?#\s,;|]+/i.exec(text)?.[0].toLowerCase();

/** The readings of a URL or prefix. A prefix in a cell or an argument is never shortened, since it would cover more. */
export function readingsOf(url: string, kind: "url" | "prefix", bounds: Bounds): string[] {
  const isPlain = /^[\w\-.~%/:?=+@]*[\w/=]$/.test(url) && url.lastIndexOf("://") <= "https".length;
  if (isPlain || url.length > LIMITS.urlCharacters) return [url];
  const ends = kind === "url" || bounds === "line" ? EARLY_ENDS[bounds] : [];
  const steps: ((text: string) => string[])[] = [
    (text) => [text, ...(kind === "url" ? furtherItems(text) : [])],
    (text) => [text, ...ends.map((end) => text.split(end, 1)[0] as string)],
    // A row's empty cells, or a sentence's punctuation.
    (text) => [bounds === "line" ? text.replace(/(?<![,;|])[,;|]+$/, "") : text, text],
    (text) => [text, text.replace(/[.!:"'’”»…,;]{1,3}$/, "")],
    // Copying adds invisible characters and HTML's escapes. Some scripts need the joiners.
    (text) => [text.replace(/[^\P{Cf}\u200c\u200d]/gu, "").replaceAll("&amp;", "&"), text],
    (text) => [text, text.normalize("NFC"), text.replace(/\p{Cf}/gu, ""), text.replace(MOJIBAKE, percentEncoded)],
    (text) => [text.split("#", 1)[0] as string, text.replaceAll("#", "%23")],
    (text) => [text.replace(/\s/g, encodeURIComponent)],
  ];
  return steps.reduce((texts, step) => [...new Set(texts.flatMap(step))], [url]);
}

/** The parts of a text that may be several items, joined by a separator or by a lost line end. */
function furtherItems(url: string): string[] {
  const site = siteOf(url) ?? "";
  const parts = [...url.split(FURTHER_ITEM), ...(site === "" ? [] : url.split(site).slice(1))];
  return parts.map((part) => (part.startsWith("/") ? site + part : part));
}

/** Repairs UTF-8 that a spreadsheet decoded as Windows-1252: `Ã©` becomes `%c3%a9`. */
function percentEncoded(mojibake: string): string {
  const byteOf = (one: string): number =>
    HIGH_BYTES.includes(one) ? 0x80 + HIGH_BYTES.indexOf(one) : one.charCodeAt(0);
  return [...mojibake].map((one) => `%${byteOf(one).toString(16)}`).join("");
}
