// Finds out how a site may have spelt the URL or folder that it signed. A signature covers a text, and that text can
// change on its way here:
//
// 1. A site signs `/café?q=it's`, and links to it.
// 2. The browser sends `/caf%C3%A9?q=it%27s`.
// 3. The HMAC of that text is not the signature, although the link is right.
//
// So each spelling is tried. Invariant: all of them name the requested resource, so a signature never opens another.

import { normalizePart, normalizeUrl, targetOfUrl } from "../../config/runtime/url/normal-url.ts";
import { SIGNABLE_PREFIX, signedTarget } from "../../config/runtime/url/signed-url.ts";
import { isBelow } from "../route/folded-path.ts";
import { folderNamedBy, unescaped } from "./rebuilt-query.ts";

/**
 * The spellings in which a site may have signed the folder `prefix`. They come from `prefix` and from the path of
 * `target`. Each must contain that path, so a signature never opens another folder.
 */
export function foldersOf(target: string, prefix: string): string[] {
  const path = target.split("?", 1)[0] ?? "";
  const named = folderNamedBy(prefix, path);
  const inPath = named === undefined ? [] : [named, unescaped(named, /%5[BD]/g), unescaped(named, NON_ASCII)];
  // A site may sign a bar unescaped, although its link has `%7C`.
  const spellings = new Set([prefix, ...inPath].flatMap((folder) => [folder, folder.replaceAll("%7C", "|")]));
  return [...spellings].filter((folder) => SIGNABLE_PREFIX.test(folder) && isSignedFor(path, normalizePart(folder)));
}

const NON_ASCII = /(?:%[89A-F][\dA-F])+/g;

/**
 * The spellings in which a site may have signed a normalized target: the documented one, with unescaped brackets, as
 * the client sent it, and as it was before a browser escaped apostrophes in the query and non-ASCII characters. A
 * spelling counts only if its normal form is the target, so a signature never opens another resource.
 */
export function spellingsOf(target: string, sent: string): string[] {
  const withApostrophes = sent.replace(/\?.*/, (query) => query.replaceAll("%27", "'"));
  const written = [sent, withApostrophes].flatMap((text) => [text, unescaped(text, NON_ASCII)]);
  const isSame = (text: string): boolean => {
    const normal = normalizeUrl(`http://host${text}`);
    return normal.kind === "url" && targetOfUrl(normal.url) === target;
  };
  return [...new Set([signedTarget(target), target, ...written.filter((text) => text !== target && isSame(text))])];
}

/**
 * Whether a path is inside the signed folder `prefix`. Folders are signed with plain slashes, so a path with an escaped
 * slash or backslash after the prefix is not.
 */
function isSignedFor(path: string, prefix: string): boolean {
  return isBelow(path, prefix) && !/%2f|%5c/i.test(path.slice(prefix.length));
}
