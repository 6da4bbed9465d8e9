// Regions whose processes are killed serve from their disks afterwards, so the origin hardly notices, and nothing that
// was purged meanwhile comes back.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { LiveRegion } from "../../config/runtime/explain/explanation-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { MiB } from "../../config/runtime/units.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { type Page, type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { Faults } from "./soak/faults.node.ts";

const REGIONS: readonly RegionId[] = ["enam", "weur"];
const PATHS = Array.from({ length: 40 }, (_, index) => `/page/${index}`);
const CLIENTS = { enam: "US", weur: "NL" } as const;

let origin: PlainOrigin;
let cdn: Running;
const notices: string[] = [];
beforeAll(async () => {
  origin = await startPlainOrigin();
  for (const path of PATHS) {
    const headers = { "cache-control": "max-age=3600", "cache-tag": path === PATHS[0] ? "news" : "other" };
    origin.pages.set(path, { body: Buffer.from(`${path} `.repeat(500)), headers });
  }
  const routes = [{ name: "all", origin: "site", edgeCache: "never" as const }];
  const regions = Object.fromEntries(REGIONS.map((region) => [region, { shards: 2 }]));
  cdn = await startCdn({
    regions: REGIONS,
    input: { origins: { site: { url: origin.url, shield: "enam" } }, regions, routes },
    onEvent: (event) => void (event.kind === "notice" && notices.push(event.text)),
  });
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

const requests = (): number => PATHS.reduce((sum, path) => sum + origin.requests(path), 0);

async function visitAll(): Promise<string[]> {
  const texts: string[] = [];
  for (const country of Object.values(CLIENTS)) {
    for (const path of PATHS) texts.push((await cdn.prime(path, country)).text);
  }
  return texts;
}

/** Whether each region, or `only` that one, has a page on the disk of one of its shards. */
async function isOnDisk(path: string, { api, cluster }: Running = cdn, only?: RegionId): Promise<boolean> {
  const { json } = await api(`/v1/explain?live=true&url=${encodeURIComponent(`${cluster.frontDoor}${path}`)}`);
  const { live } = json as { live: readonly LiveRegion[] };
  const selected = live.filter(({ region }) => region === (only ?? region));
  return selected.every(({ stored }) => stored.some(({ tiers }) => tiers.includes("disk")));
}

test("all regions are killed: the origin gets no request for what they had stored, except for what was purged", async () => {
  const before = await visitAll();
  // A scout and a fill for each page.
  expect(requests()).toBe(2 * PATHS.length);
  // Each region writes what is requested again.
  await vi.waitFor(
    async () => {
      await visitAll();
      for (const path of PATHS) expect(await isOnDisk(path), path).toBe(true);
    },
    { timeout: 60_000, interval: 100 },
  );
  const faults = new Faults(cdn, REGIONS);
  const starts = [];
  for (const region of REGIONS) starts.push(await faults.kill(region, "kept"));
  for (const start of starts) await start();
  await vi.waitFor(
    async () => expect((await cdn.api("/v1/purges", { tags: ["news"], wait: "complete" })).status).toBe(200),
    {
      timeout: 60_000,
      interval: 200,
    },
  );
  expect(await visitAll()).toEqual(before);
  expect(requests()).toBe(2 * PATHS.length + 2);
  // The tags work here, but would not in a deployment. That is said once, for all pages and restarts.
  expect(notices.filter((text) => text.includes("sends tags only in Cache-Tag"))).toHaveLength(1);
}, 180_000);

test("a file that is larger than memory costs the origin a scout and one download", async () => {
  const body = Buffer.alloc(60 * MiB, "a film ");
  origin.pages.set("/film.mp4", { body, headers: { etag: '"1"', "content-type": "video/mp4" } });
  for (const country of [CLIENTS.weur, CLIENTS.weur, CLIENTS.enam]) {
    const response = await fetch(`${cdn.cluster.frontDoor}/film.mp4`, { headers: { "meridian-from": country } });
    expect(body.equals(await response.bytes())).toBe(true);
  }
  expect(["GET", "HEAD"].map((method) => origin.requests("/film.mp4", method))).toEqual([2, 0]);
}, 120_000);

test("files that one visitor requested outlast a deployment and a restart, in every region and encoding", async () => {
  const text = "export const build = 1;\n".repeat(200);
  const fileHeaders = { "content-type": "text/javascript", "cache-control": "public, max-age=31536000, immutable" };
  const encoded = { "content-encoding": "gzip", vary: "Accept-Encoding" };
  const files = new Map<string, Page>([
    ["/build/tagged.js", { body: Buffer.from(text), headers: { ...fileHeaders, etag: '"1"' } }],
    ["/build/plain.js", { body: Buffer.from(text), headers: fileHeaders }],
    ["/build/encoded.js", { body: gzipSync(text), headers: { ...fileHeaders, ...encoded } }],
  ]);
  const pages = new Map([...files, ["/build/", { body: Buffer.from("old"), headers: {} }]]);
  for (const [path, page] of pages) {
    origin.pages.set(path, page);
    await cdn.prime(path, CLIENTS.enam);
  }
  for (const path of files.keys()) await expect.poll(() => isOnDisk(path, cdn, "enam")).toBe(true);

  for (const path of files.keys()) origin.pages.delete(path);
  origin.pages.set("/build/", { body: Buffer.from("new") });
  const purge = { prefixes: [`${cdn.cluster.frontDoor}/build`], wait: "complete" };
  const dryRun = await cdn.api("/v1/purges", { ...purge, keepImmutable: true, dryRun: true });
  expect(dryRun.json).toMatchObject({ keepImmutable: true, entries: 1, spared: 3 });
  const { json } = await cdn.api("/v1/purges", { ...purge, keepImmutable: true });
  expect(json).toMatchObject({ state: "complete", keepImmutable: true });
  await (await new Faults(cdn, REGIONS).kill("enam", "kept"))();

  const visits: Record<string, string>[] = [{ "accept-encoding": "identity" }, { "cache-control": "no-cache" }, {}];
  for (const path of files.keys()) {
    for (const headers of visits) expect((await cdn.visit(path, CLIENTS.weur, { headers })).text, path).toBe(text);
  }
  expect((await cdn.visit("/build/", CLIENTS.weur)).text).toBe("new");
  await expect.poll(async () => (await cdn.api("/v1/purges", purge)).status, { timeout: 60_000 }).toBe(200);
  for (const path of files.keys()) expect((await cdn.visit(path, CLIENTS.weur)).status).toBe(404);
}, 180_000);

test("a page that changed while shards stored nothing on disk does not return with the earlier configuration", async () => {
  const stateFolder = await mkdtemp(join(tmpdir(), "meridian-"));
  // The port is part of the site's URLs, so all releases need the same one.
  const frontDoor = await freeFrontDoor();
  const path = "/changes";
  const publish = (text: string) =>
    origin.pages.set(path, { body: Buffer.from(text), headers: { "cache-control": "max-age=3600" } });
  /** Runs one release after the other on the same disk. */
  const release = async (shelfMiB: number, use: (running: Running) => Promise<void>): Promise<void> => {
    const routes = [{ name: "all", origin: "site", edgeCache: "never" as const }];
    const input = { origins: { site: { url: origin.url } }, regions: { weur: { shards: 1 } }, routes, shelfMiB };
    const running = await startCdn({ regions: ["weur"], frontDoor, stateFolder, input });
    await use(running).finally(() => running.end());
  };
  try {
    publish("old");
    await release(64, async (running) => {
      const visit = async () => {
        await running.visit(path);
        return isOnDisk(path, running);
      };
      await expect.poll(visit).toBe(true);
    });
    await release(0, async (running) => {
      publish("new");
      await running.visit(path, undefined, { method: "POST" });
    });
    await release(64, async (running) => expect((await running.visit(path)).text).toBe("new"));
  } finally {
    await rm(stateFolder, { recursive: true, force: true });
  }
}, 120_000);
