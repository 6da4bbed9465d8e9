// A Durable Object that opens its database as one of several releases would. The path is the release's format, and the
// query says how its second migration ends. Every response shows the database afterwards.

import { DurableObject } from "cloudflare:workers";
import { migrateDatabase, type ObjectDatabase } from "../../../config/runtime/stored/migrate-database.ts";

/** Ten megabytes exceed SQLite's page cache, so that half a migration reaches the disk. */
const firstTables = `CREATE TABLE notes AS
  WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 1000)
  SELECT id, zeroblob(10000) AS body FROM ids`;

const count = ({ kv }: ObjectDatabase): void => kv.put("migrations", Number(kv.get("migrations") ?? 0) + 1);

function rebuild(database: ObjectDatabase, ending: string): void {
  count(database);
  database.sql.exec("CREATE TABLE next AS SELECT id + 1 AS id, body FROM notes; DROP TABLE notes");
  if (ending === "?throws") throw new Error("a faulty migration");
  if (ending === "?hangs") {
    console.log("halfway");
    for (;;);
  }
  database.sql.exec("ALTER TABLE next RENAME TO notes");
}

export class Migrating extends DurableObject {
  override fetch(request: Request): Response {
    const { pathname, search } = new URL(request.url);
    const { storage } = this.ctx;
    const migrations = [count, (database: ObjectDatabase) => rebuild(database, search)].slice(
      0,
      Number(pathname[1]) - 1,
    );
    let error: string | undefined;
    try {
      migrateDatabase(storage, { name: "the notebook", firstTables, migrations });
    } catch (cause) {
      error = String(cause);
    }
    const found = storage.sql.exec("SELECT version, count(*) AS notes, min(id) AS first FROM notes, format").one();
    return Response.json({ ...found, migrations: storage.kv.get("migrations"), error });
  }
}

export default {
  fetch: (request, env) => env.OBJECT.getByName(new URL(request.url).hostname).fetch(request),
} satisfies ExportedHandler<{ OBJECT: DurableObjectNamespace }>;
