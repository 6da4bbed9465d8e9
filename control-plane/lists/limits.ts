// Limits of lists of URLs and other scopes.

export const LIST_LIMITS = {
  /** The most distinct items in a list. At the API's rate limit, purging them takes nearly three minutes. */
  listItems: 100_000,
} as const;
