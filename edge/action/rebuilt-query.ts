// Guesses the original text of a signed link whose query was parsed and rewritten by a query builder, such as
// URLSearchParams or a video player. A guess grants nothing by itself: it counts only if the signature covers exactly
// that text. The request is then forwarded with the URL as it was signed. A signed folder is always taken from the
// request's own path.

/** Decodes `escapes`, by default all, as UTF-8. Invalid bytes become U+FFFD. */
export const unescaped = (text: string, escapes = /(?:%[\da-f]{2})+/gi): string =>
  text.replace(escapes, (run) =>
    new TextDecoder().decode(Uint8Array.from(run.slice(1).split("%"), (digits) => Number.parseInt(digits, 16))),
  );

/** Decodes a text for comparison, with "+" as a space, because query builders disagree on whether it is one. */
const folded = (text: string): string => unescaped(text).replaceAll("+", " ");

/**
 * The leading folders of a normalized `path` that equal a signature's `prefix` once both are decoded; undefined if none
 * do. A query builder that was given the prefix as a value has escaped it twice, so both forms are tried.
 */
export function folderNamedBy(prefix: string, path: string): string | undefined {
  const names = [folded(prefix), folded(unescaped(prefix))];
  let folder = "";
  let name = "";
  for (const segment of path.split("/").slice(0, -1)) {
    folder += `${segment}/`;
    name += `${folded(segment)}/`;
    if (names.includes(name)) return folder;
  }
  return undefined;
}

/** Matches characters that mean the same in a query parameter's value whether escaped or not, such as `/` and `%2F`. */
const OPTIONAL = /[!$()*,/:;=?@[\]]|%(?:2[1489ACF]|3[ABDF]|40|5[BD])/g;
/**
 * The characters left unescaped by each way of building a query: by hand; `encodeURIComponent`; `URLSearchParams`; PHP,
 * Python and Go.
 */
const STYLES = ["!$()*,/:;=?@[]", "!()*", "*", ""];

/**
 * The longest query for which Meridian guesses how a signed link was spelt before a query builder rewrote it. Each
 * guess costs an HMAC, even for a forged link.
 */
const MAX_QUERY_CHARACTERS = 2048;

/**
 * Respells optional escapes in a query parameter, such as `/` or `%2F`. Characters in `plain` are decoded, and the
 * others are escaped. The "=" after the name stays.
 */
function restyled(parameter: string, plain: string): string {
  const end = parameter.indexOf("=");
  return parameter.replace(OPTIONAL, (found: string, at: number) => {
    const character = decodeURIComponent(found);
    if (character === "=" && (end < 0 || at <= end)) return found;
    return plain.includes(character) ? character : `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  });
}

/**
 * Guesses up to 20 normalized targets that a query builder may have turned into `target`. They have the same path, and
 * the same names and values in the same order, except for `CMCD`, which players add (CTA-5004).
 */
export function targetsBeforeRebuilding(target: string): string[] {
  const start = target.indexOf("?");
  if (start < 0 || target.length - start > MAX_QUERY_CHARACTERS) return [];
  const sent = target.slice(start + 1).split("&");
  const own = sent.filter((parameter) => !parameter.startsWith("CMCD="));
  const queries = [own, ...STYLES.map((plain) => own.map((parameter) => restyled(parameter, plain)))];
  const targets = [...new Set(queries.map((parameters) => parameters.join("&")))]
    .flatMap((text) => [text.replaceAll("+", "%20"), text.replaceAll("%20", "+")])
    // Query builders turn `?download` into `?download=`, so also try it without the "=".
    .flatMap((text) => [text, text.replace(/(?<=^|&)([^&=]+)=(?=&|$)/g, "$1")])
    .map((text) => target.slice(0, start) + (text === "" ? "" : `?${text}`));
  return [...new Set(targets)].filter((other) => other !== target);
}
