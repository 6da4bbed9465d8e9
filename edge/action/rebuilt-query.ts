// What a signed link was before a query builder, such as URLSearchParams or a player, parsed and rewrote its query.
// These are guesses, and they grant nothing: a guess counts only if the signature covers exactly that text, and the
// request is then held to it. A folder is taken from the request's own path, and a URL is forwarded as it was signed.

/** Decodes `escapes`, by default all, as UTF-8. Invalid bytes become U+FFFD. */
export const unescaped = (text: string, escapes = /(?:%[\da-f]{2})+/gi): string =>
  text.replace(escapes, (run) =>
    new TextDecoder().decode(Uint8Array.from(run.slice(1).split("%"), (digits) => Number.parseInt(digits, 16))),
  );

/** Builders disagree on whether "+" is a space, so both count as one. */
const folded = (text: string): string => unescaped(text).replaceAll("+", " ");

/**
 * The folder of a normalized path that `prefix` names, if any. The builder has either parsed the prefix from the link,
 * or was given it as a value, and has then escaped its escapes.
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

/** The characters that mean the same in a value with and without an escape. */
const OPTIONAL = /[!$()*,/:;=?@[\]]|%(?:2[1489ACF]|3[ABDF]|40|5[BD])/g;
/** Those that stay unescaped: by hand, in `encodeURIComponent`, in `URLSearchParams`, and in PHP, Python and Go. */
const STYLES = ["!$()*,/:;=?@[]", "!()*", "*", ""];

/** Each guess costs an HMAC, also for a forged link, so longer queries must arrive as they were signed. */
const MAX_QUERY_CHARACTERS = 2048;

/** A parameter in one of the `STYLES`. Its first "=" ends its name. */
function restyled(parameter: string, plain: string): string {
  const end = parameter.indexOf("=");
  return parameter.replace(OPTIONAL, (found: string, at: number) => {
    const character = decodeURIComponent(found);
    if (character === "=" && (end < 0 || at <= end)) return found;
    return plain.includes(character) ? character : `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  });
}

/**
 * At most 20 other normalized targets that a builder may have turned into `target`. They have the same path, and the
 * same names and values in the same order, except for `CMCD`, which players add (CTA-5004).
 */
export function targetsBeforeRebuilding(target: string): string[] {
  const start = target.indexOf("?");
  if (start < 0 || target.length - start > MAX_QUERY_CHARACTERS) return [];
  const sent = target.slice(start + 1).split("&");
  const own = sent.filter((parameter) => !parameter.startsWith("CMCD="));
  const queries = [own, ...STYLES.map((plain) => own.map((parameter) => restyled(parameter, plain)))];
  const targets = [...new Set(queries.map((parameters) => parameters.join("&")))]
    .flatMap((text) => [text.replaceAll("+", "%20"), text.replaceAll("%20", "+")])
    // Builders write `download` as `download=`.
    .flatMap((text) => [text, text.replace(/(?<=^|&)([^&=]+)=(?=&|$)/g, "$1")])
    .map((text) => target.slice(0, start) + (text === "" ? "" : `?${text}`));
  return [...new Set(targets)].filter((other) => other !== target);
}
