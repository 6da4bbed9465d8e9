// What a URL's name suggests about a script or style sheet. A name only chooses which files to fetch or check. It keeps
// no file: only the origin's `immutable` does.

/** Whether a URL's path ends like that of a script or style sheet. */
export const namesScriptOrStyle = (url: string): boolean => /^[^?]*\.(?:m?js|css)(?:\?|$)/i.test(url);

/**
 * A script's or style sheet's name that changes with each build. Vite's hashes of 8 characters and Turbopack's of 13 may
 * have hyphens.
 */
export const HASHED_NAME =
  /^[^?]*?[/.-](?=[\w-]{0,7}[\dA-Z])(?:\w{8,}|[\w-]{8}|\d[\da-z_-]{12})(?:\.\w+)?\.(?:m?js|css)(?:\?|$)/;
