// Release 5392365 signed a folder with `|` as it is, where the normal form of URLs has its escape. Signatures of whole
// URLs need no rule: the edge accepts the spelling in the link (edge/action/signed-url.ts).

/** The spellings in which the folder in a normalized query may have been signed. All name the same folder. */
export const signedFolders = (prefix: string): string[] => [...new Set([prefix, prefix.replaceAll("%7C", "|")])];
