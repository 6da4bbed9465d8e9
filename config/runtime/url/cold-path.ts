// URLs that `meridian latency` and `meridian chaos` make up to get a miss. Nobody requests one twice.

const PARAMETER = "meridian-probe=";

/** Adds a query parameter to `path`, so that no cache has its URL. `token` must not have been used before. */
export const coldPath = (path: string, token: string): string =>
  `${path}${path.includes("?") ? "&" : "?"}${PARAMETER}${token}`;

/** Whether a cache key has the parameter that `coldPath` adds. */
export const isColdKey = (key: string): boolean => key.includes(PARAMETER);
