// What a cold large file costs its client in round trips, with the deployed script on virtual
// time. The client is in Amsterdam, and the shield in Virginia. And what a new page's many files cost a client in Sydney.

import { expect, test } from "vitest";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { REGIONS } from "../../config/runtime/geo/regions.ts";
import { MiB } from "../../config/runtime/units.ts";
import { SEGMENTS_AHEAD } from "../../edge/segments/assemble.ts";
import { ORIGIN_MILLIS } from "../cost/platform.node.ts";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { WholeSite } from "./whole-site.node.ts";

const CONFIG = {
  origins: { site: { url: "https://origin.test", shield: "enam" } },
  regions: { enam: {}, weur: {} },
  routes: [{ name: "all", origin: "site" }],
};

interface Visit {
  readonly path?: string;
  readonly from?: "AMS" | "IAD";
  /** In addition to a browser's. */
  readonly headers?: Record<string, string>;
}

/** A running deployment, whose origin has a file of `size` bytes. */
async function siteWith(size: number, stored: "nowhere" | "in the shield") {
  const respond = ({ url, method, headers }: Request): Response => {
    const total = url.endsWith("/file") ? size : 10;
    const [range, first = "0", last] = /^bytes=(\d+)-(\d*)$/.exec(headers.get("range") ?? "") ?? [];
    const length = Math.min(total, last ? Number(last) + 1 : total) - Number(first);
    return new Response(method === "HEAD" ? null : new Uint8Array(length), {
      status: range === undefined ? 200 : 206,
      headers: {
        "cache-control": "max-age=86400",
        "content-type": "application/octet-stream",
        "content-length": `${length}`,
        etag: '"1"',
        ...(range && { "content-range": `bytes ${first}-${Number(first) + length - 1}/${total}` }),
      },
    });
  };
  const site = new WholeSite({ world: "one", config: CONFIG, respond, connections: "unlimited" });
  const [{ time }, { usage }] = [site, site.platform.parts];
  /** What `use` makes of the response, how long that takes, and the requests to the shield until all is quiet. */
  const measure = async <Result>(
    { path = "file", from = "AMS", headers }: Visit,
    use: (got: Response) => Promise<Result>,
  ) => {
    const [startedAt, before] = [time.now, usage.requests.shield];
    const done = site
      .send(`/${path}`, { from, isolate: from, headers: { ...navigationHeaders(0), ...headers } })
      .then(async (response) => {
        const result = await use(response);
        return { result, took: time.now - startedAt };
      });
    await site.pass(1_500);
    return { ...(await done), toShield: usage.requests.shield - before };
  };
  for (let index = 0; index < 6; index += 1) await measure({ path: `start/${index}` }, lengthOf);
  if (stored === "in the shield") for (let visit = 0; visit < 2; visit += 1) await measure({ from: "IAD" }, lengthOf);
  return measure;
}

const lengthOf = async (response: Response): Promise<number> => (await response.arrayBuffer()).byteLength;
const leave = async (response: Response): Promise<void> => response.body?.cancel();

test.each(["nowhere", "in the shield"] as const)(
  "4 MiB that are stored %s arrive within 2.5 round trips to the shield",
  async (stored) => {
    const measure = await siteWith(4 * MiB, stored);
    const { result, took } = await measure({}, lengthOf);
    expect(result).toBe(4 * MiB);
    const onTheWay = stored === "nowhere" ? took - ORIGIN_MILLIS : took;
    expect(onTheWay / roundTrip(REGIONS.weur.place, REGIONS.enam.place)).toBeLessThanOrEqual(2.5);
  },
);

test("a player, which may want only the beginning, is spared the window of segments that a download gets", async () => {
  const costOf = async (headers: Record<string, string>) =>
    (await (await siteWith(20 * MiB, "in the shield"))({ headers }, leave)).toShield;
  expect(await costOf({ range: "bytes=0-" })).toBeLessThanOrEqual((await costOf({})) - SEGMENTS_AHEAD);
});

/** Opens a page's `count` images at once, and counts who has contacted the origin. */
async function galleryWith(count: number, cacheControl: string) {
  const requestCounts = { origin: 0, byEdges: 0 };
  const respond = (): Response => {
    requestCounts.origin += 1;
    return new Response("image", {
      headers: { "cache-control": cacheControl, "content-type": "image/png", etag: '"1"' },
    });
  };
  const routes = [{ name: "all", origin: "site", sameForAll: true }];
  const config = { ...CONFIG, regions: { enam: {}, oc: {} }, routes };
  const edgeFetch =
    (send: typeof fetch): typeof fetch =>
    (url, init) => {
      requestCounts.byEdges += 1;
      return send(url, init);
    };
  const site = new WholeSite({ world: "one", config, respond, edgeFetch, connections: "unlimited" });
  const { time } = site;
  let views = 0;
  const headers = {
    ...navigationHeaders(0),
    accept: "image/*",
    "sec-fetch-dest": "image",
    "sec-fetch-mode": "no-cors",
  };
  const view = async (colo: string, page = "gallery", files = count) => {
    const isolate = ++views;
    const startedAt = time.now;
    Object.assign(requestCounts, { origin: 0, byEdges: 0 });
    const loading = Array.from({ length: files }, async (_, index) => {
      const response = await site.send(`/${page}/${index}.png`, { from: colo, isolate, headers });
      expect(await response.text()).toBe("image");
      return { took: time.now - startedAt, status: response.headers.get("cache-status") };
    });
    await site.pass(15_000);
    const loaded = await Promise.all(loading);
    return { ...requestCounts, took: Math.max(...loaded.map(({ took }) => took)) };
  };
  for (const colo of ["IAD", "SYD", "SYD"]) await view(colo, "start", 1);
  return view;
}

const TO_SYDNEY = roundTrip(REGIONS.oc.place, REGIONS.enam.place);

test("files that the shield has take one trip there, however many they are, and the region has them afterwards", async () => {
  const view = await galleryWith(14, "max-age=86400");
  for (let visit = 0; visit < 8; visit += 1) await view("IAD");
  const first = await view("SYD");
  expect(first.origin).toBe(0);
  expect(first.took).toBeLessThan(1.5 * TO_SYDNEY);
  const second = await view("MEL");
  expect(second.origin).toBe(0);
  expect(second.took).toBeLessThan(TO_SYDNEY / 2);
});

// Only the larger page has a queue that outlasts a lone visitor's usual wait.
test.each([14, 40])(
  "a far visitor's %i new files wait at the shield, and reach the origin once each",
  async (count) => {
    const view = await galleryWith(count, "max-age=86400");
    expect(await view("SYD")).toMatchObject({ origin: count, byEdges: 0 });
  },
);

test("a far visitor's private files reach the origin once each", async () => {
  const view = await galleryWith(14, "private");
  await view("SYD");
  expect((await view("SYD")).origin).toBe(14);
});
