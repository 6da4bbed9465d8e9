// Limits of lists of URLs and other scopes.

export const LIST_LIMITS = {
  /** The most distinct items in a list. At the API's rate limit, purging them takes nearly three minutes. */
  listItems: 100_000,
  /** The most wrong cells that a refusal quotes. More would scroll out of a terminal. */
  quotedErrors: 100,
  /** The most skipped rows that a result quotes. A shop's export can have thousands of rows without a picture. */
  quotedNotes: 20,
} as const;
