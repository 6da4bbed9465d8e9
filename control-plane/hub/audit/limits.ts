// Limits of the audit log.

export const AUDIT_LIMITS = {
  /**
   * Entries that a hub keeps of changes other than purges, as many of refused requests, and as many of warming. They
   * are apart from its log, so that no number of purges displaces them: years of a team's work, and a week of an
   * attack.
   */
  auditEntries: 10_000,
  /** What an entry names of a purge's scopes, and characters of each. */
  auditSubjects: 10,
  auditCharacters: 200,
  /** Entries on a page, and how many are read for one with a filter. */
  auditPage: 200,
  auditScanned: 2_000,
  /**
   * Refused requests of one name that an isolate reports to a hub at once, and how often afterwards. Later entries
   * count the rest.
   */
  refusalBurst: 10,
  refusalSeconds: 30,
  /** The same for what a hub logs, whichever isolates report it: 300 entries a day for each name and region. */
  loggedRefusalBurst: 20,
  loggedRefusalSeconds: 300,
  /** Names whose refusals are counted apart. Only valid tokens have names. */
  refusalNames: 256,
} as const;
