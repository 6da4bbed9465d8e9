// Limits of lists of URLs and other scopes.

export const LIST_LIMITS = {
  /** Different items of one list. At the API's rate, their purge takes nearly three minutes. */
  listItems: 100_000,
  /** Its scopes with those of a table's further columns, and with all readings of a line. */
  listScopes: 1_000_000,
} as const;
