// Limits of the dashboard's page.

export const DASHBOARD_LIMITS = {
  /** Refresh interval of a live page. A refresh makes at most six requests, well within a token's rate limit. */
  dashboardRefreshMillis: 2_000,
  /** A page is idle after this long without user activity: enough to read a view, or to watch a purge take effect. */
  dashboardIdleAfterMillis: 120_000,
  /**
   * An idle page's refresh interval is this time multiplied by the number of regions. That keeps it below 2,000 Durable
   * Object requests an hour.
   */
  dashboardIdleRegionMillis: 30_000,
  /** The timeout of an API request. A later response would be five refreshes old. */
  dashboardResponseMillis: 10_000,
  /**
   * The period over which current rates are averaged. Regions report in batches, so rates over a shorter period would
   * jump with each batch.
   */
  dashboardRecentMillis: 10_000,
  /** How many purges are listed: as many as the panel shows with a little scrolling. */
  dashboardPurges: 20,
  /**
   * How many times a new purge's receipt is polled, and the interval. After these five seconds the purge is applied or
   * needs attention.
   */
  dashboardReceiptTries: 20,
  dashboardReceiptMillis: 250,
  /**
   * The most scopes that an open receipt shows, since the page is redrawn at each refresh. The download has all of
   * them.
   */
  receiptScopeRows: 500,
  /** How long the purge of one URL waits to be applied. */
  dashboardPurgeSeconds: 5,
  /** Requests that the live tail keeps: two screens full. */
  dashboardTailRequests: 40,
  /**
   * The live tail's stream counts as broken after this much silence. The API sends a line at least every five seconds.
   */
  dashboardTailSilenceMillis: 15_000,
  /** How many times in a row the live tail reconnects, and the pause before each attempt. */
  dashboardTailTries: 5,
  dashboardTailRetryMillis: 2_000,
  /** The most rows in each list of top URLs, routes and the like. On a phone each takes a quarter of the screen. */
  topRows: 10,
  /** The most rows in the table of URLs, whose search finds the rest, and in the list of versions beside the map. */
  urlRows: 20,
  versionRows: 4,
  /**
   * The most URLs that the purge form's refill fetches. The timeout below exceeds the minute after which the API ends a
   * refill.
   */
  dashboardRefillUrls: 200,
  dashboardRefillMillis: 90_000,
} as const;
