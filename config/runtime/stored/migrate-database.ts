// Brings a Durable Object's database to the present format, before the object uses it. The number is in a table,
// because the platform does not allow `PRAGMA user_version`. Invariant: a migration and its number are written in one
// transaction, so a crash leaves the format before it. A database that is up to date costs one row read, and no write.

import { FIRST_FORMAT, planMigration, type StoredFormat } from "./format.ts";

/** The synchronous part of a Durable Object's storage. */
export interface ObjectDatabase {
  readonly sql: { exec(query: string, ...bindings: unknown[]): Iterable<Readonly<Record<string, unknown>>> };
  readonly kv: { get(key: string): unknown; put(key: string, value: unknown): void };
  transactionSync(act: () => void): void;
}

export interface DatabaseFormat extends StoredFormat<(database: ObjectDatabase) => void> {
  /** SQL that creates the tables of format 1. A database without a format number may already have some of them. */
  readonly firstTables?: string;
}

/** Selects the format's number as `version`. */
export const FORMAT_QUERY = "SELECT version FROM format";

/**
 * Migrates a database to the present format. Throws if this release does not know its format, or if a migration fails.
 * The object must not start then.
 */
export function migrateDatabase(database: ObjectDatabase, format: DatabaseFormat): void {
  const { sql } = database;
  sql.exec("CREATE TABLE IF NOT EXISTS format (version INTEGER NOT NULL)");
  const [row] = [...sql.exec(FORMAT_QUERY)];
  const plan = planMigration(format, row?.version);
  if (plan.kind === "refused") throw new Error(plan.detail);
  if (row === undefined) {
    database.transactionSync(() => {
      if (format.firstTables !== undefined) sql.exec(format.firstTables);
      sql.exec("INSERT INTO format (version) VALUES (?)", FIRST_FORMAT);
    });
  }
  for (const { to, migrate } of plan.steps) {
    database.transactionSync(() => {
      migrate(database);
      sql.exec("UPDATE format SET version = ?", to);
    });
  }
}
