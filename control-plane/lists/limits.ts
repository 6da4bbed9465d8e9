// Limits of lists of URLs and other scopes.

import { KiB } from "../../config/runtime/units.ts";

export const LIST_LIMITS = {
  /** Different items of one list. At the API's rate, their purge takes nearly three minutes. */
  listItems: 100_000,
  /** Scopes of one purge of a longer list: five seconds of the API's rate, so progress shows. */
  batchScopes: 2_500,
  /** Characters of their values, which leaves room for the rest of a request's body of 1 MiB. */
  batchCharacters: 1_000 * KiB,
  /** How often in a row one batch waits for the API's rate. Beyond that, somebody else is using up the token's. */
  rateWaits: 20,
  /** Quotes within quotes that are removed, as of code in a spreadsheet's cell. */
  nestedQuotes: 4,
  /** Characters of a line that a message quotes. */
  quotedCharacters: 120,
} as const;
