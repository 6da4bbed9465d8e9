// Recognises errors of a node's storage, and describes the remedy. A Durable Object whose write fails is reset by the
// platform, and one whose database cannot be opened does not start: callers get an error instead of a response. The
// first has SQLite's code; the second is an "internal error" without a reason, which locally has no other cause.

import { refusalIn } from "../stored/format.ts";

const INTERNAL = /\binternal error; reference = /;

/** The storage failure behind `cause`, and the remedy; undefined for any other error. */
export function describeStorageError(cause: unknown): string | undefined {
  const text = String(cause);
  if (/\bSQLITE_FULL\b/.test(text)) return "its disk is full; free space where its state is stored";
  if (/\bSQLITE_(?:CORRUPT|NOTADB)\b/.test(text)) return "its database is damaged; restart the region";
  if (/\bSQLITE_(?:IOERR|CANTOPEN|READONLY|PERM)/.test(text) || INTERNAL.test(text)) {
    return "its storage is unusable; check whether the disk with its state is full, read-only or damaged";
  }
  return refusalIn(text);
}

/** The status of a node whose storage cannot be used (RFC 4918 section 11.5). */
export const STORAGE_FAILED_STATUS = 507;

/** The error that callers get from a node whose storage has failed. `who` names the node in the message. */
export const storageRefusal = (who: string, error: string) => ({
  code: "storage-failed" as const,
  detail: `${who} could not do this: ${error}, then retry`,
});
