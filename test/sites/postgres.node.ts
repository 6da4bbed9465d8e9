// Debian's PostgreSQL in a temporary folder: a primary, and a standby that streams from it, both on 127.0.0.1.
// `recovery_min_apply_delay` holds the standby back for longer than any test. It applies commits only during `catchUp`,
// so its lag does not depend on the machine's speed.

import { randomUUID } from "node:crypto";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Program, run, start } from "./program.node.ts";

/** What `startPostgres` needs. */
export const POSTGRES_PACKAGES: readonly string[] = ["postgresql"];

const VERSIONS = "/usr/lib/postgresql";

/** A running server. */
export interface Database {
  /** The variables with which `psql` connects to it. */
  readonly env: Readonly<Record<string, string>>;
  /** Runs statements, and returns their rows as text. */
  query(sql: string): Promise<string>;
}

/** A running primary with its standby. */
export interface Postgres {
  readonly primary: Database;
  readonly standby: Database;
  /** Lets the standby apply all commits so far, and then holds it back again. */
  catchUp(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts the primary at `port` with the statements of `schema`, and the standby at the next port. */
export async function startPostgres(port: number, schema: string): Promise<Postgres> {
  const programs = `${VERSIONS}/${Math.max(...(await readdir(VERSIONS)).map(Number))}/bin`;
  const folder = await mkdtemp(join(tmpdir(), "meridian-postgres-"));
  const password = randomUUID();
  const [primary, standby] = [databaseAt(port, password, programs), databaseAt(port + 1, password, programs)];
  // PostgreSQL refuses to run as root.
  const owner = process.getuid?.() === 0 ? ["--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
  const asOwner = ({ env }: Database, ...command: string[]): Program =>
    start("setpriv", [...owner, ...command], { cwd: folder, env });

  const servers: Program[] = [];
  const serve = async (database: Database, data: string): Promise<Program> => {
    const server = asOwner(database, "postgres", "-D", data, "-h", "127.0.0.1", "-k", "", "--fsync=off");
    servers.unshift(server);
    await server.until(() => server.output().includes("ready to accept"));
    return server;
  };
  const stop = async (): Promise<void> => {
    for (const server of servers) await server.stop();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await writeFile(join(folder, "password"), password);
    if (owner.length > 0) await run("chown", ["--recursive", "postgres", folder]);
    const access = ["--username=postgres", "--auth=scram-sha-256", "--pwfile=password"];
    await asOwner(primary, "initdb", "-D", "primary", "--no-sync", ...access).result();
    await serve(primary, "primary");
    await primary.query(schema);
    const copying = ["--write-recovery-conf", "--checkpoint=fast", "--no-sync"];
    await asOwner(primary, "pg_basebackup", "-D", "standby", ...copying).result();
    const server = await serve(standby, "standby");
    await server.until(async () => (await primary.query("select state from pg_stat_replication")) === "streaming");
    const catchUp = (): Promise<void> => applyCommits(primary, standby, server);
    await catchUp();
    return { primary, standby, catchUp, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function databaseAt(port: number, password: string, programs: string): Database {
  const env = {
    ...{ PGHOST: "127.0.0.1", PGPORT: String(port), PGDATABASE: "postgres", PGUSER: "postgres", PGPASSWORD: password },
    ...{ PATH: `${programs}:${process.env.PATH}`, LC_ALL: "C" },
  };
  return { env, query: async (sql) => (await run("psql", ["-XAtq", "--command", sql], { env })).trim() };
}

async function applyCommits(primary: Database, standby: Database, server: Program): Promise<void> {
  const until = (sql: string, value: string) => server.until(async () => (await standby.query(sql)) === value);
  const delayBy = async (delay: string): Promise<void> => {
    await standby.query(`alter system set recovery_min_apply_delay = '${delay}'`);
    await standby.query("select pg_reload_conf()");
    await until("show recovery_min_apply_delay", delay);
  };
  await delayBy("0");
  await until(`select pg_last_wal_replay_lsn() >= '${await primary.query("select pg_current_wal_flush_lsn()")}'`, "t");
  await delayBy("1d");
}
