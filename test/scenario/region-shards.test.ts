// A region changes from 4 to 16 shards and back while it serves: no request fails, the origin hardly notices, and what
// was purged or changed by an unsafe method meanwhile never returns. Shards in isolates of their own are in the
// simulation (test/sim/ring-changes.ts).

import type { IncomingMessage, ServerResponse } from "node:http";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { buildRing } from "../../edge/hashing/ring.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const PAGES = Array.from({ length: 1_000 }, (_, number) => `/pages/${number}`);
const NEWS = ["/news/1", "/news/2", "/news/3"];
/** Clients that request pages all the time. */
const CLIENTS = 4;

/** Stored in segments. */
const FILM = Buffer.alloc(12 * MiB, "a film in many parts ");

let edition = 1;
let orders = 0;
const requestCounts = new Map<string, number>();
/** Pages are fresh for an hour. Each POST changes `/orders`. */
const origin = await serve((request, response) => {
  const path = request.url ?? "";
  requestCounts.set(path, (requestCounts.get(path) ?? 0) + 1);
  if (path === "/film") return void serveFilm(request, response);
  if (request.method === "POST") orders += 1;
  const text = path === "/orders" ? `${orders} orders` : path.startsWith("/news") ? `edition ${edition}` : path;
  response.writeHead(200, { "cache-control": "max-age=3600", "cache-tag": path.split("/")[1] as string }).end(text);
});
function serveFilm({ headers }: IncomingMessage, response: ServerResponse): void {
  const [, first = "0", last = `${FILM.length - 1}`] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "") ?? [];
  const part = FILM.subarray(Number(first), Number(last || FILM.length - 1) + 1);
  const range = { "content-range": `bytes ${first}-${Number(first) + part.length - 1}/${FILM.length}` };
  const filmHeaders = { "cache-control": "max-age=3600", etag: '"film"', "content-length": part.length };
  response.writeHead(headers.range ? 206 : 200, headers.range ? { ...filmHeaders, ...range } : filmHeaders).end(part);
}

let cdn: Running;

beforeAll(async () => {
  cdn = await startCdn({
    input: {
      origins: { shop: { url: origin.url, shield: "weur" } },
      regions: { weur: { shards: 4 }, enam: { shards: 1 } },
      routes: [{ name: "pages", origin: "shop", edgeCache: "never" }],
    },
  });
});
afterAll(() => cdn?.end());

const get = (path: string) => cdn.request(`${cdn.cluster.edges.weur}${path}`);

/** The origin's requests for what does not change meanwhile. */
const originRequests = (): number => [...PAGES, "/film"].reduce((sum, path) => sum + (requestCounts.get(path) ?? 0), 0);

/** Requests each path once, with some at a time. */
async function visitAll(paths: readonly string[]): Promise<void> {
  const left = [...paths];
  const client = async (): Promise<void> => {
    for (let path = left.pop(); path !== undefined; path = left.pop()) expect((await get(path)).text).toBe(path);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

/** Changes the region's shards, and waits until the new ring is in force. */
async function changeTo(shards: number): Promise<void> {
  expect((await cdn.api("/v1/regions/weur/shards", { shards })).status).toBe(200);
  const region = async () => (await cdn.api("/v1/regions/weur")).json as { shards: number; ring: { next?: unknown } };
  await vi.waitFor(
    async () => {
      const { shards: now, ring } = await region();
      expect([now, ring.next]).toEqual([shards, undefined]);
    },
    { timeout: 20_000, interval: 100 },
  );
}

/** Until `signal` fires, clients request pages, and what they purge or change must be new at once. */
async function traffic(signal: AbortSignal): Promise<number> {
  let requests = 0;
  const reads = async (client: number): Promise<void> => {
    for (let turn = client; !signal.aborted; turn += CLIENTS, requests += 1) {
      const path = PAGES[(turn * 7) % PAGES.length] as string;
      expect(await get(path)).toMatchObject({ status: 200, text: path });
    }
  };
  const publishes = async (): Promise<void> => {
    for (; !signal.aborted; requests += NEWS.length) {
      edition += 1;
      const { json } = await cdn.api("/v1/purges", { tags: ["news"], wait: "complete" });
      expect(json).toMatchObject({ state: "complete" });
      for (const path of NEWS) expect(await get(path)).toMatchObject({ status: 200, text: `edition ${edition}` });
    }
  };
  const buys = async (): Promise<void> => {
    for (; !signal.aborted; requests += 2) {
      const ordered = await cdn.request(`${cdn.cluster.edges.weur}/orders`, { method: "POST" });
      expect(await get("/orders")).toMatchObject({ status: 200, text: ordered.text });
    }
  };
  await Promise.all([...Array.from({ length: CLIENTS }, (_, client) => reads(client)), publishes(), buys()]);
  return requests;
}

test("a change from 4 to 16 shards and back fails no request, and costs hardly any at the origin", async () => {
  await visitAll(PAGES);
  expect(originRequests()).toBe(PAGES.length);
  expect((await get("/film")).text).toBe(FILM.toString());
  const before = originRequests();
  const [four, sixteen] = [4, 16].map((shards) => buildRing("weur", new Array<number>(shards).fill(1)));
  const moved = PAGES.filter((path) => four?.owner(path) !== sixteen?.owner(path)).length;
  expect(moved).toBeGreaterThan(PAGES.length / 2);

  const end = new AbortController();
  const load = traffic(end.signal);
  for (const shards of [16, 4]) {
    await changeTo(shards);
    await visitAll(PAGES);
    expect((await get("/film")).text === FILM.toString()).toBe(true);
  }
  end.abort();
  const requests = await load;
  expect(requests).toBeGreaterThan(100);
  expect(originRequests() - before).toBeLessThanOrEqual(moved / 100);
}, 120_000);
