// Protection does not harm a healthy origin, with the default settings of origins. The origin holds its responses until
// the test releases them, so the tests count how many requests it has at once.

import { Agent, request } from "undici";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { fetchHeaders, navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

/** The responses to requests whose URLs contain `holding`. */
const held: (() => void)[] = [];
let holding: string | undefined;

function release(): void {
  holding = undefined;
  for (const respond of held.splice(0)) respond();
}

const origin = await serve(({ url = "" }, response) => {
  const respond = () => response.setHeader("cache-control", url.includes("poll") ? "no-store" : "max-age=600").end("x");
  if (holding !== undefined && url.includes(holding)) held.push(respond);
  else respond();
});
origin.server.keepAliveTimeout = 0;
const { url } = origin;
afterEach(release);

const statusesOf = async (count: number, send: (index: number) => Promise<number>): Promise<number[]> => [
  ...new Set(await Promise.all(Array.from({ length: count }, (_, index) => send(index)))),
];

describe("after quick files, the origin gets at once", () => {
  let cdn: Running;
  const dispatcher = new Agent();
  const visit = async (path: string, headers: Record<string, string>): Promise<number> => {
    const { statusCode, body } = await request(`${cdn.cluster.edges.weur}${path}`, { headers, dispatcher });
    await body.dump();
    return statusCode;
  };

  beforeAll(async () => {
    const live = { name: "live", match: { paths: ["/live/*"] }, origin: "site", mode: "bypass" as const };
    const routes = [live, { name: "all", origin: "site" }];
    cdn = await startCdn({ input: { origins: { site: { url } }, regions: { weur: {} }, routes } });
    for (let index = 0; index < 100; index += 1) await visit(`/${index}.css`, subresourceHeaders("style", 1));
  });
  afterAll(async () => {
    await dispatcher.destroy();
    await cdn?.end();
  });

  test.each([
    [200, "cold pages", "/pages/", navigationHeaders(1)],
    [100, "cold images of one path", "/_next/image?url=", subresourceHeaders("image", 1)],
    [100, "long polls of one path", "/poll?session=", fetchHeaders(1)],
    [1_000, "long polls that go straight from the edge", "/live/poll?session=", fetchHeaders(1)],
  ])("%i %s, and still serves other pages", async (count, _, prefix, headers) => {
    holding = prefix;
    const statuses = statusesOf(count, (index) => visit(`${prefix}${index}`, headers));
    await expect.poll(() => held.length).toBe(count);
    for (const path of [`/other-${prefix.length}`, "/live/cart"])
      expect(await visit(path, navigationHeaders(2))).toBe(200);
    release();
    expect(await statuses).toEqual([200]);
  });
});

test("with six connections for each object, shard and shield renew their leases, and all who wait are served", async () => {
  const script = await launchScript(new URL("./objects/six-connections.worker.ts", import.meta.url), {
    origins: { site: { url, shield: "enam" } },
    regions: { weur: { shards: 1 }, enam: { shards: 1 } },
    routes: [{ name: "all", origin: "site", edgeCache: "never" }],
  });
  onTestFinished(() => script.dispose());
  const door = await script.ready;
  const visit = async (path: string, client: number): Promise<number> => {
    const response = await script.dispatchFetch(new URL(path, door), {
      cf: { colo: client % 2 === 0 ? "AMS" : "IAD" },
    });
    await response.text();
    return response.status;
  };
  const leasesAfterHits = async (): Promise<number[]> => {
    expect(await statusesOf(2, (client) => visit("/stored.css", client))).toEqual([200]);
    return Object.values((await (await fetch(new URL("/leases", door))).json()) as Record<string, number>);
  };
  await expect.poll(async () => Math.min(...(await leasesAfterHits()))).toBeGreaterThan(2);

  holding = "/gallery/";
  const statuses = statusesOf(100, (client) => visit(`/gallery/${client}.jpg`, client));
  await expect.poll(() => held.length).toBeGreaterThan(50);
  const before = await leasesAfterHits();
  const renewals = async () => (await leasesAfterHits()).map((count, shard) => count - (before[shard] ?? 0) >= 3);
  await expect.poll(renewals).toEqual([true, true]);
  expect(held.length).toBeLessThanOrEqual(96);
  release();
  expect(await statuses).toEqual([200]);
});
