// Limits of the dashboard's page.

export const DASHBOARD_LIMITS = {
  /** Refresh interval of a live page. A refresh makes at most seven requests, well within a token's rate limit. */
  dashboardRefreshMillis: 2_000,
  /** A page is idle after this long without user activity: enough to read a view, or to watch a purge take effect. */
  dashboardIdleAfterMillis: 120_000,
  /**
   * An idle page's refresh interval is this time multiplied by the number of regions. That keeps it below 2,000 Durable
   * Object requests an hour.
   */
  dashboardIdleRegionMillis: 30_000,
  /** The timeout of an API request: as long as five refreshes of the page. Later data would be outdated. */
  dashboardResponseMillis: 10_000,
  /**
   * The period over which current rates are averaged. Regions report in batches, so rates over a shorter period would
   * jump with each batch.
   */
  dashboardRecentMillis: 10_000,
  /** How many refused requests a session remembers, so as not to repeat them. */
  dashboardRefusals: 50,
  /** How many purges are listed: as many as the panel shows with a little scrolling. */
  dashboardPurges: 20,
  /**
   * How many times a new purge's receipt is polled, and the interval. After these five seconds the purge is applied or
   * needs attention.
   */
  dashboardReceiptTries: 20,
  dashboardReceiptMillis: 250,
  /**
   * The maximum number of scopes that an open receipt shows, since the page is redrawn at each refresh. The download
   * has all of them.
   */
  receiptScopeRows: 500,
  /** How long the URL dialog waits for its purge to be applied. */
  dashboardPurgeSeconds: 5,
  /** Requests that the live tail keeps: two screens full. */
  dashboardTailRequests: 40,
  /** Requests on one page of a search of the past. */
  dashboardPastRequests: 100,
  /**
   * The live tail's stream counts as broken after this much silence. The API sends a line at least every five seconds.
   */
  dashboardTailSilenceMillis: 15_000,
  /** How many times in a row the live tail reconnects, and the pause before each attempt. */
  dashboardTailTries: 5,
  dashboardTailRetryMillis: 2_000,
  /**
   * The maximum number of rows in each list of top URLs, routes and the like. On a phone a row takes a quarter of the
   * screen.
   */
  topRows: 10,
  /**
   * How many rows the URL table shows. Its search finds the rest. `versionRows` limits the list of configuration
   * versions.
   */
  urlRows: 20,
  versionRows: 4,
  /**
   * How many URLs the purge form's refill fetches at most, and its timeout, which exceeds the API's one-minute limit.
   */
  dashboardRefillUrls: 200,
  dashboardRefillMillis: 90_000,
} as const;
