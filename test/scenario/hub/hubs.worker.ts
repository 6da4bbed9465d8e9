// Real hubs in one workerd process, with a path for each, and a switch that makes one ignore the others, like a cut
// link. Another object runs the log's test suite on its own SQLite database, which a test runner cannot access.

import { DurableObject } from "cloudflare:workers";
import { epochMillis } from "../../../config/runtime/units.ts";
import { Hub as RealHub } from "../../../control-plane/hub/hub.worker.ts";
import { Ledger } from "../../../control-plane/hub/log/ledger.ts";
import { SqlLog } from "../../../control-plane/hub/log/log.worker.ts";
import type { PurgeEvent } from "../../../control-plane/purge/event.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { liftTimeouts } from "../../../edge/local/lift-timeouts.ts";
import { LOG_SUITE } from "../../control-plane/hub/log-suite.ts";

interface DoorEnvironment {
  readonly HUB: DurableObjectNamespace;
  readonly LOG_CASE: DurableObjectNamespace;
  readonly LEDGER_CASE: DurableObjectNamespace;
}

liftTimeouts();

const deaf = new Set<string>();

export class Hub extends RealHub {
  override fetch(request: Request): Promise<Response> {
    const isFromPeer = new URL(request.url).pathname === "/exchange";
    if (isFromPeer && deaf.has(this.ctx.id.name ?? "")) return Promise.reject(new Error("the link is cut"));
    return super.fetch(request);
  }
}

/** A shard that acknowledges purges without applying them, because this tests the hub. */
export class Shard extends DurableObject {
  override async fetch(request: Request): Promise<Response> {
    const { vector } = await request.json<{ vector?: unknown }>();
    if (new URL(request.url).pathname === "/apply") return Response.json({ v: 1, vector });
    return Response.json({ v: 1, entries: 3, bytes: 300 });
  }
}

export class LogCase extends DurableObject {
  override async fetch(request: Request): Promise<Response> {
    const name = decodeURIComponent(new URL(request.url).pathname.slice(1));
    const found = LOG_SUITE.find((one) => one.name === name);
    if (found === undefined) return new Response("no such case", { status: 404 });
    try {
      found.run(new SqlLog(this.ctx.storage), () => new SqlLog(this.ctx.storage));
      return new Response("passed");
    } catch (failure) {
      return new Response(String(failure), { status: 500 });
    }
  }
}

/**
 * A hub's ledger on SQLite, with a log of the requested length. It logs purges, and returns what it knows after a
 * restart, and how many rows its start has read. `sql` is run before the start.
 */
export class LedgerCase extends DurableObject {
  override async fetch(request: Request): Promise<Response> {
    const { searchParams } = new URL(request.url);
    const limits = { events: Number(searchParams.get("events")), bytes: 32 * 2 ** 20 };
    const { storage } = this.ctx;
    const found = searchParams.getAll("sql").flatMap((query) => storage.sql.exec(query).toArray());
    const cursors: { readonly rowsRead: number }[] = [];
    const exec = (query: string, ...bindings: unknown[]) => {
      const cursor = storage.sql.exec(query, ...bindings);
      cursors.push(cursor);
      return cursor;
    };
    const log = new SqlLog({ sql: { exec }, transactionSync: storage.transactionSync.bind(storage) } as never);
    const ledger = new Ledger({ log, now: () => epochMillis(Date.now()), random: Math.random }, "oc", limits);
    const rowsRead = cursors.reduce((sum, cursor) => sum + cursor.rowsRead, 0);
    const count = Number(searchParams.get("purges"));
    const padding = "x".repeat(Number(searchParams.get("padding")));
    for (let index = 0; index < count; index++) {
      const scopes = [{ kind: "tag", tag: `product-${(index * 7919) % 50_000}${padding}` }] as const;
      ledger.append<PurgeEvent>({ kind: "purge", severity: "hard", scopes, by: "test", requestDigest: "0".repeat(64) });
    }
    const { purges, vector, base } = ledger;
    const tags = Array.from({ length: Math.min(count, 500) }, (_, index) => `product-${(index * 7919) % 50_000}`);
    const alive = tags.filter((tag) => purges.verdict(purgeTarget("https://site.test/", [tag]), {}) !== "hard");
    const size = { events: log.length(), bytes: log.bytes(), disk: this.ctx.storage.sql.databaseSize };
    const records = purges.records.length;
    return Response.json({ vector, dropped: base?.vector, ...size, alive, records, rowsRead, found });
  }
}

export default {
  fetch(request: Request, env: DoorEnvironment): Promise<Response> {
    const url = new URL(request.url);
    const [, door, name = "", ...path] = url.pathname.split("/");
    if (door === "ledger") {
      return env.LEDGER_CASE.getByName(name).fetch(new Request(`https://node/${url.search}`, request));
    }
    if (door === "log") return env.LOG_CASE.getByName(name).fetch(`https://node/${name}`);
    if (door === "deaf") {
      if (request.method === "PUT") deaf.add(`hub:${name}`);
      else deaf.delete(`hub:${name}`);
      return Promise.resolve(new Response("done"));
    }
    return env.HUB.getByName(`hub:${name}`).fetch(new Request(`https://node/${path.join("/")}${url.search}`, request));
  },
};
