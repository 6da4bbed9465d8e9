// Limits of the audit log.

export const AUDIT_LIMITS = {
  /** Characters of each subject that an entry names. */
  auditCharacters: 200,
  /** Entries on a page. */
  auditPage: 200,
} as const;
