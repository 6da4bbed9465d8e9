// A route with `edgeLeaseSeconds` on real processes: its page comes from a new isolate after a pause, purges and versions wait
// for that and say so, and once the setting is removed they no longer do.

import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Receipt } from "../../control-plane/client/messages.ts";
import { SHARD_LIMITS } from "../../edge/limits.ts";
import { cacheStatusOf, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { replaceIsolate } from "../fixtures/new-isolates.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";

const LEASE_SECONDS = 5;
const [FRANKFURT, CENTRE] = ["50.03,8.57", "FRA"];
const SLOW = { timeout: 60_000 };

let cdn: Running;
let origin: PlainOrigin;
const settings = (edgeLeaseSeconds: number) => ({
  origins: { site: { url: origin.url, shield: "enam" as const } },
  routes: [{ name: "pages", origin: "site", whenCutOff: "revalidate" as const, edgeLeaseSeconds }],
});

beforeAll(async () => {
  origin = await startPlainOrigin();
  cdn = await startCdn({ input: { ...settings(LEASE_SECONDS), regions: { weur: {}, enam: {} } } });
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

const publish = (text: string) =>
  origin.pages.set("/page", {
    body: Buffer.from(text),
    headers: { "cache-control": "max-age=600", "cache-tag": "page" },
  });

const visit = () => cdn.visit("/page", FRANKFURT);

/** Whether a new isolate responds by itself after a pause that outlasts the usual lease. */
async function isNearAfterPause(): Promise<boolean> {
  await cdn.prime("/page", FRANKFURT);
  await visit();
  await replaceIsolate(cdn, "weur", CENTRE);
  await setTimeout(SHARD_LIMITS.sentValidMillis + 200);
  return /^meridian-edge;hit.*detail=store/.test(cacheStatusOf(await visit()));
}

async function purge(idempotencyKey: string, timeoutSeconds: number): Promise<Receipt> {
  const body = { tags: ["page"], wait: "complete", timeoutSeconds, idempotencyKey };
  return (await cdn.api("/v1/purges?via=enam", body)).json as Receipt;
}

async function isInForce(): Promise<boolean> {
  const { regions } = (await cdn.api("/v1/config")).json as { regions: { state: string; version: string }[] };
  return regions.every(({ state, version }) => state === "in-force" && version !== "0");
}

test("a long lease lets a new isolate serve copies, and purges and versions wait for it until it is removed", async () => {
  publish("first");
  await expect.poll(isNearAfterPause, SLOW).toBe(true);

  // A new page reaches a shard, so the edge's lease is at most as old as this.
  const leasedAt = Date.now();
  await cdn.visit("/other", FRANKFURT);
  publish("second");
  const waiting = await purge("second", 1);
  expect(waiting).toMatchObject({ state: "accepted", edgeLeasesUntil: expect.any(String) });
  expect((await purge("second", 60)).state).toBe("complete");
  expect(Date.now() - leasedAt).toBeGreaterThan(LEASE_SECONDS * 1_000);
  expect((await visit()).text).toBe("second");

  await expect.poll(isNearAfterPause, SLOW).toBe(true);
  const changedAt = Date.now();
  await cdn.visit("/third", FRANKFURT);
  expect((await cdn.api("/v1/config/versions", { ...settings(1), canary: "none" })).status).toBeLessThan(300);
  await expect.poll(isInForce, SLOW).toBe(true);
  expect(Date.now() - changedAt).toBeGreaterThan(LEASE_SECONDS * 1_000);
  expect(await isNearAfterPause()).toBe(false);
  publish("third");
  expect((await purge("third", 0)).edgeLeasesUntil).toBeUndefined();
}, 180_000);
