// Finds the readings, or possible interpretations, of a list's item. A comma can be part of a URL or end it, and a
// zero-width space may have been pasted by accident. So a purge takes every reading: one too many costs a fetch, but
// one too few leaves an old page behind a receipt that says `complete`.

import type { Item } from "./items.ts";

/** The possible interpretations of one entry in a purge list, the likeliest first. */
export type Readings = readonly [string, ...string[]];

/**
 * Matches zero-width characters that were pasted by accident. Joiners are excluded, since Persian and emoji need them.
 */
const ACCIDENTAL = /[^\P{Cf}\u200c\u200d]/gu;
const INVISIBLE = /\p{Cf}/gu;
/** Matches a URL without ambiguous characters, as most are. */
const ORDINARY = /^[\w\-.~%/:?=+@]*[\w/=]$/;

/** The possible interpretations of a URL or a path. */
export function urlReadings({ kind, text, rivals = [], isDelimited = false }: Item): Readings {
  const others = kind === "url" ? [...rivals, ...joinedUrls(text)] : rivals;
  if (others.length === 0 && ORDINARY.test(text)) return [text];
  // A prefix from a cell, argument or JSON string is never cut at a separator: a shorter one would purge more.
  const separators = !isDelimited ? [/\s/, /,/, /;/, /\|/] : kind === "url" ? [/\s/] : [];
  const likeliest = isDelimited ? text : withoutNote(text);
  return distinct([likeliest, text, ...others].flatMap((one) => beginningsOf(one, separators)).flatMap(spellings));
}

/** Splits URLs that have run together, such as `https://a.com/xhttps://a.com/y`. Empty if `text` has just one. */
export function joinedUrls(text: string): readonly string[] {
  const parts = text.split(/(?<=[\p{L}\d/_.)-])(?=https?:\/\/)/iu);
  return parts.length > 1 ? parts : [];
}

/**
 * Strips trailing words or columns of numbers from a URL. Text that ends in a file extension stays whole, since file
 * names may have spaces.
 */
function withoutNote(text: string): string {
  if (/^\S+ .*\.[a-z]\w{1,4}$/i.test(text)) return text;
  const word = text.split(/\s/, 1)[0] ?? "";
  const separator = word.search(/[,;|]/);
  // A separator probably belongs to the URL if it is between digits, directly before `_`, or followed later by a slash
  // or a query.
  if (separator < 0 || /^\d.\d|^.._|^..[^/?]*[/?]/.test(word.slice(separator - 1))) return word;
  return word !== text || /[,;|]\d[\d.%]{0,20}$/.test(word) ? word.slice(0, separator) : word;
}

/**
 * Lists the URLs that `text` may stand for: the whole text, and versions cut off at a separator or trailing
 * punctuation.
 */
function beginningsOf(text: string, separators: readonly RegExp[]): string[] {
  const whole = withoutEnd(text, /[\s,;|\p{Cf}]/u);
  const cuts = separators.map((separator) => withoutEnd(whole.split(separator, 1)[0] ?? "", /[,;|]/));
  return [...new Set([...[whole, ...cuts].flatMap(withoutPunctuation), text.trim()])];
}

/** Splits a text into tags or hosts, each with its possible interpretations. */
export function nameReadings(text: string): Readings[] {
  const names = text.replace(INVISIBLE, "").split(/[\s,]+/);
  return names.flatMap((name): Readings[] => {
    // An IPv6 address keeps its brackets.
    if (/^\[[\da-f]*:[\da-f:.]+\]$/i.test(name)) return [[name]];
    const parts = name.split(/[;|]/).map((part) => part.replace(/^["'`“‘„«[]+|["'`”’“»\]]+$/g, ""));
    const bare = parts.filter((part) => part !== "");
    return bare.map((part) => distinct([part, name, withoutEnd(name, /[;|]/)]));
  });
}

/** The URLs that pasted text may stand for, allowing for invisible characters, `&amp;`, wrong encodings and `#`. */
function spellings(text: string): string[] {
  const visible = [text.replace(ACCIDENTAL, ""), text.replace(INVISIBLE, ""), text];
  const unescaped = [...new Set(visible)].flatMap((one) => [one.replaceAll("&amp;", "&"), one]);
  // Adds the composed form (NFC), since macOS writes accents in file names as separate characters.
  const letters = [...new Set(unescaped)].flatMap((one) => [decodedAgain(one) ?? one, one, one.normalize("NFC")]);
  // A `#` may begin a fragment, which is dropped, or be part of a file's name, and is then escaped.
  const sent = [...new Set(letters)].flatMap((one) => [one.split("#", 1)[0] as string, one.replaceAll("#", "%23")]);
  return [...new Set(sent.map((one) => one.replace(/\s/g, encodeURIComponent)))];
}

/** The text, and its forms without up to three trailing punctuation marks. */
function withoutPunctuation(text: string): string[] {
  const forms = [text];
  for (let last = text; forms.length <= 3 && endsInPunctuation(last); forms.push(last)) last = last.slice(0, -1);
  return forms;
}

const endsInPunctuation = (text: string): boolean =>
  /[.!:"'`”’»>…]$/.test(text) || isUnopened(text, "(", ")") || isUnopened(text, "[", "]");

const isUnopened = (text: string, opener: string, closer: string): boolean =>
  text.endsWith(closer) && text.split(closer).length > text.split(opener).length;

/** The characters that Windows-1252 has for the bytes from 0x80 on, where it differs from Latin-1. */
const WINDOWS_1252 = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";

/** Repairs UTF-8 that a spreadsheet decoded as Windows-1252: `cafÃ©` becomes `café`. Undefined for other text. */
function decodedAgain(text: string): string | undefined {
  if (!/[Â-ô]/.test(text)) return undefined;
  const escaped = text.replaceAll("%", "%25").replace(/[^\0-\x7f]/g, (character) => {
    const index = WINDOWS_1252.indexOf(character);
    const byte = index < 0 ? character.charCodeAt(0) : 0x80 + index;
    return byte > 0xff ? "%" : `%${byte.toString(16)}`;
  });
  try {
    return decodeURIComponent(escaped);
  } catch {
    // These bytes are not UTF-8, so the text is what it seems.
    return undefined;
  }
}

function withoutEnd(text: string, character: RegExp): string {
  let end = text.length;
  while (end > 0 && character.test(text[end - 1] as string)) end -= 1;
  return text.slice(0, end);
}

function distinct([first = "", ...rest]: readonly string[]): Readings {
  return [first, ...new Set(rest.filter((other) => other !== first))];
}
