// Limits of the audit log.

export const AUDIT_LIMITS = {
  /** The maximum length of a subject, such as a purged URL, in an audit entry. */
  auditCharacters: 200,
  /** The maximum number of audit entries on a page. */
  auditPage: 200,
} as const;
