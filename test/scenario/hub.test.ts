// Hubs as Durable Objects in workerd, with SQLite and real alarms: the shell keeps the promises of the pure core, also
// after a restart of the process.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { compiledText } from "../../config/version/compiled.ts";
import type { HubState, Receipt, ReceiptPage } from "../../control-plane/hub/commands.ts";
import { bundleWorker } from "../../control-plane/local/bundle/bundle.node.ts";
import { LOG_SUITE } from "../control-plane/hub/log-suite.ts";

const CONFIG = {
  origins: { shop: { url: "http://127.0.0.1:9" } },
  regions: { enam: {}, weur: {}, apac: {} },
  routes: [{ name: "all", origin: "shop" }],
};

let script = "";
let folder = "";
let miniflare: Miniflare;
let door: URL;

async function start(): Promise<void> {
  const object = (className: string) => ({ className, useSQLite: true });
  miniflare = new Miniflare(
    convertV4MiniflareOptions({
      modules: [{ type: "ESModule", path: "worker.js", contents: script }],
      compatibilityDate: "2026-10-01",
      compatibilityFlags: ["nodejs_compat"],
      cf: false,
      host: "127.0.0.1",
      port: 0,
      resourcePersistencePath: folder,
      bindings: { MERIDIAN_CONFIG: compiledText(CONFIG), CLUSTER_KEY: "x".repeat(43) },
      durableObjects: {
        HUB: object("Hub"),
        SHARD: object("Shard"),
        METER: object("Shard"),
        LOG_CASE: object("LogCase"),
        LEDGER_CASE: object("LedgerCase"),
      },
    }),
  );
  door = await miniflare.ready;
}

beforeAll(async () => {
  script = await bundleWorker(fileURLToPath(new URL("./hub/hubs.worker.ts", import.meta.url)));
  folder = await mkdtemp(join(tmpdir(), "meridian-hub-"));
  await start();
});
afterAll(async () => {
  await miniflare?.dispose();
  await rm(folder, { recursive: true, force: true });
});

async function callHub(region: string, path: string, body?: unknown): Promise<{ status: number; result: unknown }> {
  const init =
    body === undefined ? {} : { method: "POST", body: typeof body === "string" ? body : JSON.stringify(body) };
  const response = await fetch(new URL(`/hub/${region}/${path}`, door), init);
  const text = await response.text();
  return {
    status: response.status,
    result: response.headers.get("content-type") === "application/json" ? JSON.parse(text) : text,
  };
}
const command = (more: object = {}) => ({
  v: 1,
  scopes: [{ kind: "tag", tag: "t" }],
  severity: "hard",
  by: "tester",
  wait: "applied",
  timeoutSeconds: 10,
  ...more,
});

describe("a log in SQLite", () => {
  test.each(LOG_SUITE)("$name", async ({ name }) => {
    const response = await fetch(new URL(`/log/${encodeURIComponent(name)}`, door));
    expect(await response.text()).toBe("passed");
  });
});

describe("hubs as objects", () => {
  test("accept a purge, notify shards and each other, and list it everywhere", async () => {
    await callHub("apac", "sync", { v: 1, shard: 1, isolate: "a", vector: {} });
    const { status, result } = await callHub("weur", "purges", command());
    expect({ status, result }).toMatchObject({ status: 200, result: { state: "complete", hub: "weur", missing: [] } });
    const { id } = result as Receipt;
    for (const region of ["enam", "weur", "apac"]) {
      expect((await callHub(region, `purges/${id}`)).result).toMatchObject({ id, state: "complete" });
      expect(((await callHub(region, "purges?limit=1")).result as ReceiptPage).purges[0]?.id).toBe(id);
      const brief = (await callHub(region, "purges?limit=1&scopes=none")).result as ReceiptPage;
      expect(brief.purges[0]).toMatchObject({ id, scopes: [] });
    }
    const many = Array.from({ length: 101 }, (_, index) => ({ kind: "tag", tag: `tag-${index}` }));
    await callHub("weur", "purges", command({ scopes: many }));
    for (const [query, count] of Object.entries({ "scopes=few": 0, "brief=true": 10, "scopes=all": 101 })) {
      const { purges } = (await callHub("weur", `purges?limit=2&${query}`)).result as ReceiptPage;
      expect(purges.map(({ scopes }) => scopes.length)).toEqual([count, 1]);
      expect(purges[0]?.omittedScopes?.tags).toBe(query === "brief=true" ? 91 : undefined);
    }
    expect((await callHub("apac", "dry-run", { v: 1, scopes: [] })).result).toEqual({ v: 1, entries: 12, bytes: 1200 });
  });

  test("refuse with the status that the API forwards", async () => {
    const first = await callHub("weur", "purges", command({ idempotencyKey: "k" }));
    const again = await callHub("apac", "purges", command({ idempotencyKey: "k" }));
    const id = (first.result as Receipt).id;
    expect(again).toMatchObject({ status: 200, result: { id } });
    const other = await callHub("apac", "purges", command({ idempotencyKey: "k", severity: "soft" }));
    expect(other).toMatchObject({ status: 409, result: { code: "idempotency-conflict", id } });
    expect(await callHub("apac", "purges/weur.zzzz.1")).toMatchObject({
      status: 404,
      result: { code: "no-such-purge" },
    });
    expect(await callHub("apac", "purges/nonsense")).toMatchObject({ status: 404, result: { code: "no-such-purge" } });
  });

  test.each([
    ["purges", "{"],
    ["purges", { v: 1 }],
    ["purges", { ...command(), scopes: [] }],
    ["purges", { ...command(), scopes: [{ kind: "regex", regex: ".*" }] }],
    ["exchange", { v: 2 }],
    ["exchange", { v: 1, from: "weur.aaaa", region: "weur", regions: "weur", vector: { "weur.aaaa": -1 }, events: [] }],
    ["sync", { v: 1, shard: 256, isolate: "a", vector: {} }],
    ["drain", { v: 1, region: "moon", drained: true, by: "tester" }],
  ])("respond to a bad message to /%s with 400, and log nothing: %j", async (path, body) => {
    const before = (await callHub("weur", "state")).result as HubState;
    expect((await callHub("weur", path, body)).status).toBe(400);
    expect(((await callHub("weur", "state")).result as HubState).vector).toEqual(before.vector);
  });

  test.each(["purges?limit=0", "purges?cursor=x", "purges?state=new", "purges/weur.aaaa.1?wait=forever"])(
    "respond to GET /%s with 400",
    async (path) => {
      expect((await callHub("weur", path)).status).toBe(400);
    },
  );

  test("deliver to a hub that was cut off when the alarm fires, without a request", async () => {
    await fetch(new URL("/deaf/apac", door), { method: "PUT" });
    const { result } = await callHub("weur", "drain", { v: 1, region: "apac", drained: true, by: "tester" });
    expect(result).toMatchObject({ drained: ["apac"] });
    expect((await callHub("apac", "state")).result).toMatchObject({ drained: [] });
    await fetch(new URL("/deaf/apac", door), { method: "DELETE" });
    await vi.waitFor(async () => expect((await callHub("apac", "state")).result).toMatchObject({ drained: ["apac"] }), {
      timeout: 20_000,
      interval: 200,
    });
  });

  test("are the same members with the same log after a restart of the process", async () => {
    const { result } = await callHub("enam", "purges", command({ reason: "before the end" }));
    const before = (await callHub("weur", "state")).result as HubState;
    await miniflare.dispose();
    await start();
    const after = (await callHub("weur", "state")).result as HubState;
    expect(after).toMatchObject({ hub: before.hub, vector: before.vector, joined: true, drained: ["apac"] });
    expect((await callHub("weur", `purges/${(result as Receipt).id}`)).result).toMatchObject({
      state: "complete",
      reason: "before the end",
    });
    expect((await callHub("weur", "purges", command())).status).toBe(200);
  });
});

interface Said {
  readonly vector: Record<string, number>;
  readonly dropped: Record<string, number>;
  readonly events: number;
  readonly bytes: number;
  readonly alive: readonly string[];
  readonly records: number;
  readonly rowsRead: number;
  readonly found: readonly Record<string, string>[];
}

/** Starts the ledger of this name, whose log has room for so many events. */
const ledgerOf =
  (name: string, events: number) =>
  async (query: string): Promise<Said> =>
    (await (await fetch(new URL(`/ledger/${name}?events=${events}&${query}`, door))).json()) as Said;

describe("a hub's start", () => {
  test("reads a long log once, and from then on a few rows and the newer events", async () => {
    const ledger = ledgerOf("long", 20_000);
    const { vector, events, bytes, records } = await ledger("purges=3000");
    expect((await ledger("purges=0")).rowsRead).toBeGreaterThan(3_000);
    const again = await ledger("purges=0");
    expect(again).toMatchObject({ vector, events, bytes, records });
    expect(again.rowsRead).toBeLessThan(50);
    await ledger("purges=100");
    const later = await ledger("purges=0");
    expect(later).toMatchObject({ events: events + 100, records });
    expect(later.rowsRead).toBeLessThan(250);
  });

  test("opens the log of an earlier release, which has neither parts nor a checkpoint", async () => {
    const ledger = ledgerOf("earlier", 20_000);
    const { vector, events, bytes, records } = await ledger("purges=300");
    expect(await ledger("purges=0&sql=DROP TABLE parts")).toMatchObject({ vector, events, bytes, records });
  });

  test("ignores a checkpoint that an earlier release has left behind when it dropped events", async () => {
    const ledger = ledgerOf("stale", 20_000);
    const { vector } = await ledger("purges=300");
    await ledger("purges=0");
    const dropped = Object.fromEntries(Object.keys(vector).map((hub) => [hub, 400]));
    const base = JSON.stringify({ v: 1, vector: dropped, at: 1, standing: { events: [], replaced: [] } });
    const after = await ledger(`purges=0&sql=DELETE FROM events&sql=INSERT INTO base VALUES (0, '${base}')`);
    expect(after).toMatchObject({ vector: dropped, dropped, events: 0 });
  });
});

test("the row of a purge that is too long for it holds a purge of everything", async () => {
  const ledger = ledgerOf("wide", 20_000);
  await ledger("purges=1&padding=2000000");
  const { found } = await ledger("purges=0&sql=SELECT body FROM events WHERE kind = 'purge'");
  const purge = { v: 1, kind: "purge", dot: { counter: 2 }, severity: "hard", scopes: [{ kind: "everything" }] };
  expect(found.map(({ body = "" }) => JSON.parse(body))).toMatchObject([purge]);
});

describe("a compacted log", () => {
  const ledger = ledgerOf("short", 200);

  test("gives the same responses after a restart of the process", async () => {
    const before = await ledger("purges=500");
    expect(before.events).toBeLessThanOrEqual(200);
    expect(before).toMatchObject({ alive: [], records: 500 });
    await miniflare.dispose();
    await start();
    const { vector, dropped, records } = await ledger("purges=0");
    expect({ vector, dropped, records }).toEqual({ vector: before.vector, dropped: before.dropped, records: 500 });
    const after = await ledger("purges=1");
    expect(after).toMatchObject({ alive: [], records: 500 });
    expect(Object.values(after.vector)).toEqual([502]);
  });
});
