// An idle node costs nothing on the real platform: after traffic and purges in three regions no object of the deployed
// script has a pending timer or a request in progress, and the only alarms are those by which meters delete their history
// after a day. A hub with a needless alarm and a shard with a needless timer show that the check can fail. The route
// needs no heartbeat, which would last a day (test/sim/idle.test.ts).

import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";
import type { Counts } from "./idle/counts.ts";

const REGIONS = ["weur", "enam", "apac"] as const;
/** Clients at these places. */
const PLACES = [
  { country: "NL", continent: "EU", latitude: "52.4", longitude: "4.9" },
  { country: "US", continent: "NA", latitude: "39", longitude: "-77.5" },
  { country: "JP", continent: "AS", latitude: "35.7", longitude: "139.7" },
] as const;

let origin: PlainOrigin;
let miniflare: Miniflare;
let door: URL;
beforeAll(async () => {
  origin = await startPlainOrigin();
  for (let page = 0; page < 4; page++) {
    origin.pages.set(`/${page}`, { body: Buffer.from("page"), headers: { "cache-tag": `page-${page}` } });
  }
  const config = {
    origins: { shop: { url: origin.url, shield: "enam" as const } },
    regions: Object.fromEntries(REGIONS.map((region) => [region, {}])),
    routes: [{ name: "all", origin: "shop", whenCutOff: "revalidate" as const }],
  };
  miniflare = await launchScript(new URL("./idle/counted.worker.ts", import.meta.url), config);
  door = await miniflare.ready;
});
afterAll(async () => {
  await miniflare?.dispose();
  await origin?.stop();
});

const look = async (): Promise<Counts> => (await fetch(new URL("/counts", door))).json() as Promise<Counts>;

/** Whether nothing can happen without a new request. */
const isAtRest = ({ timers, alarms, underWay }: Counts): boolean =>
  timers === 0 && alarms.length === 0 && underWay === 0;

async function rest(): Promise<Counts> {
  return vi.waitFor(
    async () => {
      const counts = await look();
      if (!isAtRest(counts)) throw new Error(`still busy: ${JSON.stringify(counts)}`);
      return counts;
    },
    { timeout: 40_000, interval: 250 },
  );
}

async function visitEverywhere(): Promise<void> {
  for (const cf of PLACES) {
    for (let page = 0; page < 4; page++) {
      const response = await miniflare.dispatchFetch(new URL(`/${page}`, door), { cf });
      expect(response.status).toBe(200);
      await response.text();
    }
  }
}

async function purge(region: string): Promise<void> {
  const scopes = [{ kind: "tag", tag: "page-1" }];
  const command = { v: 1, scopes, severity: "hard", by: "test", wait: "complete", timeoutSeconds: 20 };
  const response = await fetch(new URL(`/hub/${region}/purges`, door), {
    method: "POST",
    body: JSON.stringify(command),
  });
  expect(await response.json()).toMatchObject({ state: "complete" });
}

test("after traffic and purges only the history's deletion is scheduled, and nothing has happened at a later check", async () => {
  await visitEverywhere();
  await Promise.all(REGIONS.map(purge));
  // The later rounds use copies, and renew leases.
  for (let round = 0; round < 3; round++) await visitEverywhere();
  const atRest = await rest();
  for (const region of REGIONS) expect(atRest.requests[`hub:${region}`], region).toBeGreaterThan(0);
  expect(Object.keys(atRest.requests).filter((name) => name.startsWith("shard")).length).toBeGreaterThanOrEqual(2);
  const meters = Object.keys(atRest.requests).filter((name) => name.startsWith("meter"));
  expect(atRest.expiring.toSorted()).toEqual(meters.toSorted());
  expect(atRest.storage).toBeGreaterThan(0);
  expect(atRest.rung).toBeGreaterThan(0);
  for (let count = 0; count < 5; count++) expect(await look()).toEqual(atRest);
});

test.each([
  ["a hub with an alarm in an hour", "hub:weur"],
  ["a shard with a timer in an hour", "shard:enam:0"],
])("is noticed where it is not so: %s", async (_, name) => {
  await rest();
  expect((await fetch(new URL(`/restless/${name}`, door))).status).toBe(200);
  expect(isAtRest(await look())).toBe(false);
  if (name.startsWith("hub")) {
    // The alarm does nothing when it fires. Until then, the next case would not be idle.
    expect((await look()).alarms).toEqual([name]);
    await fetch(new URL(`/calm/${name}`, door));
  }
});
