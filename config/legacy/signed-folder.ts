// Keeps links valid that release 5392365 signed for a whole folder. That release signed a literal `|`, where the normal
// form of URLs has `%7C`. Signatures of single URLs need no rule: the edge accepts the spelling in the link
// (edge/action/signed-url.ts).

/**
 * The spellings in which a link's folder may have been signed: as given, and with `|` for `%7C`. Both name the same
 * folder.
 */
export const signedFolders = (prefix: string): string[] => [...new Set([prefix, prefix.replaceAll("%7C", "|")])];
