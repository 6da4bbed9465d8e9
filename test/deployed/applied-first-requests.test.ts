// A new isolate's first request after `config apply`. The isolate begins with the deployed configuration, and its shard
// only names the applied version. Every visitor here meets a new isolate, as on a quiet site.

import { describe, expect, test } from "vitest";
import { announceEsi, withFragments } from "../../config/examples/shop/esi.worker.ts";
import { MiB } from "../../config/runtime/units.ts";
import { plainScript, scriptWith, WorkerRequest } from "../cost/ways/script.node.ts";
import { reconfiguredSite } from "./reconfigured-site.node.ts";
import { SlowSite } from "./slow-site.node.ts";
import { oneRoute, page, WholeSite } from "./whole-site.node.ts";

const TTL = { ttl: { maxSeconds: 7_200 } };

async function inTurn(count, visit) {
  const results = [];
  for (let index = 0; index < count; index++) results.push(await visit(index));
  return results;
}

describe("after an applied TTL", () => {
  async function siteWithPage(respond) {
    const site = await WholeSite.start({ world: "new", respond });
    await site.apply(oneRoute(TTL));
    await inTurn(3, () => site.get("/tea", { from: "FRA" }));
    site.fetched.length = 0;
    return site;
  }

  test("a cached page costs no origin request", async () => {
    const site = await siteWithPage(() => page("tea"));
    const visits = await inTurn(5, () => site.get("/tea", { from: "FRA" }));
    expect(visits.map(({ text }) => text)).toEqual(Array(5).fill("tea"));
    expect(site.fetched).toEqual([]);
  });

  test("a fresh page is served while the origin sends 503", async () => {
    let isDown = false;
    const site = await siteWithPage(() => (isDown ? page("down", {}, 503) : page("tea")));
    isDown = true;
    expect(await site.get("/tea", { from: "FRA" })).toMatchObject({ status: 200, text: "tea" });
  });

  test("a link that is in flight during the change is requested once", async () => {
    const respond = async ({ url }, site) => {
      if (url.endsWith("/confirm")) await site.wait(8_000);
      return page("confirmed", { "cache-control": "private" });
    };
    const site = await WholeSite.start({ world: "new", respond });
    const visit = site.visit("/confirm");
    await site.pass(500);
    await site.apply(oneRoute(TTL));
    expect((await visit).text).toBe("confirmed");
    expect(site.fetched).toHaveLength(1);
  });
});

test.each([
  [
    "origin",
    { origins: { site: { url: "https://green.example.com", place: "enam" } } },
    "https://green.example.com/confirm",
  ],
  ["rewrite", oneRoute({ actions: { rewrite: [{ from: "/*", to: "/v2/*" }] } }), "https://origin.test/v2/confirm"],
])("after an applied %s, a one-time link reaches only the new place, once", async (_, change, url) => {
  const site = await WholeSite.start({ world: "new", respond: () => page("done", { "cache-control": "private" }) });
  await site.apply(change);
  expect((await site.get("/confirm", { from: "FRA" })).text).toBe("done");
  expect(site.fetched.map((request) => request.url)).toEqual([url]);
});

describe("under an applied version, a new isolate", () => {
  async function applied(site, settings) {
    await site.until(site.visit("/start"));
    await site.pass(30_000);
    await site.apply(oneRoute(settings));
    return site;
  }

  test.each([
    ["the deployed route has no images", {}],
    ["the deployed route has other sizes", { images: { widths: [100] } }],
  ])("gets an image's cached size if %s", async (_, deployed) => {
    const site = await applied(reconfiguredSite(plainScript, { route: deployed }), { images: {}, ...TTL });
    const load = (isolate) => site.image("/a.jpg?w=640", {}, { isolate });
    const first = await inTurn(3, (index) => load(1 + index));
    site.requests.length = 0;
    const later = await inTurn(3, (index) => load(10 + index));
    expect([...first, ...later].map(({ text }) => text)).toEqual(Array(6).fill("640 image/webp old"));
    expect({ requests: site.requests, conversions: site.service.calls }).toEqual({ requests: [], conversions: 1 });
  });

  test("gets a large file, and a range of it, from the cache", async () => {
    const body = "0123456789".repeat(MiB / 2);
    const headers = { "content-type": "video/mp4", etag: '"film"', "accept-ranges": "bytes" };
    const pageAt = (_path, request) => {
      const [, from, to] = /(\d+)-(\d+)/.exec(request.headers.get("range") ?? "") ?? [];
      if (from === undefined) return { body, headers };
      const last = Math.min(Number(to), body.length - 1);
      const part = { ...headers, "content-range": `bytes ${from}-${last}/${body.length}` };
      return { status: 206, body: body.slice(Number(from), last + 1), headers: part };
    };
    const site = await applied(new SlowSite(plainScript, { pageAt }), TTL);
    const get = (isolate, headers) => site.until(site.visit("/film.mp4", { from: "AMS", isolate, headers }));
    await inTurn(3, (index) => get(1 + index));
    site.requests.length = 0;
    expect((await get(10)).text === body).toBe(true);
    expect(await get(11, { range: "bytes=4000003-4000006" })).toMatchObject({ status: 206, text: "3456" });
    expect(site.requests).toEqual([]);
  });

  test("assembles a page with ESI from the cache", async ({ onTestFinished }) => {
    const { Request } = globalThis;
    globalThis.Request = WorkerRequest;
    onTestFinished(() => void Object.assign(globalThis, { Request }));
    const frame = {
      body: '<h1>Tea</h1><esi:include src="/menu"/>',
      headers: { "surrogate-control": 'content="ESI/1.0"' },
    };
    const pageAt = (path) => (path === "/menu" ? { body: "<nav>Menu</nav>" } : frame);
    const script = scriptWith({ fetch: withFragments, fetchOrigin: announceEsi });
    const site = await applied(new SlowSite(script, { pageAt }), TTL);
    const get = (isolate) => site.until(site.visit("/tea", { from: "AMS", isolate }));
    await inTurn(3, (index) => get(1 + index));
    site.requests.length = 0;
    expect((await get(10)).text).toBe("<h1>Tea</h1><nav>Menu</nav>");
    expect(site.requests).toEqual([]);
  });
});
