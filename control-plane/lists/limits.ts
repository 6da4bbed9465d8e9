// Limits of lists of URLs and other scopes.

export const LIST_LIMITS = {
  /** Different items of one list. At the API's rate, their purge takes nearly three minutes. */
  listItems: 100_000,
} as const;
