// Limits of the dashboard's page.

export const DASHBOARD_LIMITS = {
  /** Refresh interval of a live page: at most six requests each, well within a token's rate. */
  dashboardRefreshMillis: 2_000,
  /** A page is idle after this long without a touch: enough to read a view, or to watch a purge take effect. */
  dashboardIdleAfterMillis: 120_000,
  /** An idle page's refresh interval, for each region. It keeps the page below 2,000 requests to objects an hour. */
  dashboardIdleRegionMillis: 30_000,
  /** Request timeout: a later response would be five refreshes old. */
  dashboardResponseMillis: 10_000,
  /** The window of current traffic: regions report in batches, and a shorter one would only show the batches. */
  dashboardRecentMillis: 10_000,
  /** Receipts listed: as many as the panel shows with a little scrolling. */
  dashboardPurges: 20,
  /** Polls of a receipt after a purge, and their interval: five seconds, by when it is applied or needs attention. */
  dashboardReceiptTries: 20,
  dashboardReceiptMillis: 250,
  /** Scopes that an open receipt lists. The page is redrawn at each refresh, and the download has all of them. */
  receiptScopeRows: 500,
  /** How long the purge of one URL waits to be applied. */
  dashboardPurgeSeconds: 5,
  /** Requests that the live tail keeps: two screens full. */
  dashboardTailRequests: 40,
  /** A silent stream is broken after this: the API sends a line at least every five seconds. */
  dashboardTailSilenceMillis: 15_000,
  /** Reconnections of a stream in a row, and the pause before each. */
  dashboardTailTries: 5,
  dashboardTailRetryMillis: 2_000,
  /** Rows in each list of what is requested most: on a phone each takes a quarter of the screen. */
  topRows: 10,
  /** Rows of the table of URLs, which has a search for the others, and of the list of versions beside the map. */
  urlRows: 20,
  versionRows: 4,
  /** The URLs that the form's refill fetches, and the timeout for its result: the API ends it after a minute. */
  dashboardRefillUrls: 200,
  dashboardRefillMillis: 90_000,
} as const;
