// URLs that `meridian latency` and `meridian chaos` make up to get a miss. Nobody requests one twice.

const PARAMETER = "meridian-probe=";

/** `path` with a query parameter that makes its URL one that no cache has. `token`: not used before. */
export const coldPath = (path: string, token: string): string =>
  `${path}${path.includes("?") ? "&" : "?"}${PARAMETER}${token}`;

/** Whether a cache key has that parameter. */
export const isColdKey = (key: string): boolean => key.includes(PARAMETER);
