// Limits of the audit log.

export const AUDIT_LIMITS = {
  /** The most characters of a subject, such as a purged URL, in an audit entry. */
  auditCharacters: 200,
  /** The most audit entries on a page. */
  auditPage: 200,
} as const;
