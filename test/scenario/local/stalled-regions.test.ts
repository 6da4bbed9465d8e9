// The local run as `up` starts it, on a machine that gives its regions no processor time for longer than any timeout of a
// deployment. Signals stand in for the load. Everything takes longer, and nothing fails.

import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { API_LIMITS } from "../../../control-plane/api/limits.ts";
import { closeDoor, openOn } from "../../../control-plane/local/door/door.node.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";

const STALL_MILLIS = API_LIMITS.hubResponseMillis + 500;

let orders = 0;
const origin = createServer(async (request, response) => {
  if (request.method === "POST") {
    orders += 1;
    origin.emit("ordered");
    await once(origin, "paid");
  }
  response.writeHead(200, { "content-type": "text/html", "cache-control": "max-age=600" }).end("<p>Tea");
});
let cdn: Running;
beforeAll(async () => {
  cdn = await startCdn({
    waits: "by-faults",
    input: {
      origins: { site: { url: `http://127.0.0.1:${await openOn(origin, 0)}` } },
      regions: { weur: {}, enam: {} },
      routes: [{ name: "all", origin: "site", whenCutOff: "refuse" }],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  await closeDoor(origin);
});

/** The statuses of the requests that `during` sends while these regions stand still. */
async function stalled(regions: string[], during: () => Promise<{ status: number }>[]): Promise<number[]> {
  const pids = cdn.cluster.regions().flatMap(({ region, pid }) => (regions.includes(region) && pid ? [pid] : []));
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  const responses = Promise.all(during());
  await sleep(STALL_MILLIS);
  for (const pid of pids) process.kill(pid, "SIGCONT");
  return (await responses).map(({ status }) => status);
}

test("pages, and a form that the origin is carrying out, get their responses after all regions have stalled", async () => {
  await cdn.visit("/tea", "DE");
  const ordered = once(origin, "ordered");
  const form = cdn.visit("/order", "DE", { method: "POST", body: "tea=1" });
  await ordered;
  const statuses = await stalled(["weur", "enam"], () => {
    origin.emit("paid");
    return [form, ...Array.from({ length: 30 }, () => cdn.visit("/tea", "DE"))];
  });
  expect(new Set(statuses)).toEqual(new Set([200]));
  expect(orders).toBe(1);
});

test.each(["weur", "enam"])("a purge and new pages wait for %s, which has stalled alone", async (region) => {
  const statuses = await stalled([region], () => [
    cdn.api("/v1/purges", { tags: ["tea"], wait: "complete", timeoutSeconds: 60 }),
    cdn.visit(`/new-in-${region}`, "DE"),
    cdn.visit(`/also-new-in-${region}`, "US"),
  ]);
  expect(statuses).toEqual([200, 200, 200]);
});
