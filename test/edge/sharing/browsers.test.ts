// What browsers get from an origin that sends `Vary: User-Agent`, through an edge, a shard and its shield.

import { describe, expect, test } from "vitest";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { FillAllowance } from "../../../edge/sharing/fill-allowance.ts";
import type { ShardWorld } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { chrome } from "../../fixtures/user-agents.ts";

const OLD_SAFARI = "Mozilla/5.0 (Macintosh) Version/9.1 Safari/601.7.7";
const CHROMES = [130, 131, 132, 133].map(chrome);

/** A site whose script has polyfills for the old Safari. `origin` holds the other parts of its response. */
function site(route: object = {}, headers: Record<string, string> = { vary: "User-Agent" }) {
  const origin = { status: 200, headers };
  const cdn = new TwoTiers(route, (seen) => ({
    status: origin.status,
    headers: { "content-type": "text/javascript", "cache-control": "max-age=600", ...origin.headers },
    body: origin.status !== 200 ? "error" : seen.headers.get("user-agent") === OLD_SAFARI ? "polyfills" : "modern",
  }));
  const edge = cdn.newEdge();
  const get = async (agent: string) => (await cdn.get("/app.js", { "user-agent": agent }, "GET", { edge })).text;
  async function costOf(agents: readonly string[]) {
    const before = cdn.seen.length;
    for (const agent of agents) await get(agent);
    return cdn.seen.length - before;
  }
  return { cdn, origin, get, costOf };
}

test("each browser gets its own script, however many others have got the same", async () => {
  const { cdn, get, costOf } = site();
  await costOf([...CHROMES, ...CHROMES]);
  expect(await costOf([OLD_SAFARI])).toBe(1);
  cdn.moveToColdRegion();
  expect(await costOf([OLD_SAFARI, ...CHROMES])).toBe(0);
  expect([await get(OLD_SAFARI), await get(chrome(130))]).toEqual(["polyfills", "modern"]);
});

test("with key.device, a new browser gets its class's script from the cache", async () => {
  const { costOf } = site({ key: { device: true } });
  await costOf([chrome(120), chrome(120)]);
  expect(await costOf(CHROMES)).toBe(0);
});

test("in an outage, a browser gets its own script or the error", async () => {
  const { cdn, origin, get, costOf } = site({ ttl: { staleIfErrorSeconds: 3600 } });
  await costOf([...CHROMES, ...CHROMES]);
  await cdn.pass(601_000);
  origin.status = 503;
  expect([await get(chrome(130)), await get(OLD_SAFARI)]).toEqual(["modern", "error"]);
});

test("a shield says that User-Agent selected a response which it does not store", async () => {
  const { cdn, origin, costOf } = site();
  await costOf([chrome(130), chrome(130)]);
  await cdn.pass(601_000);
  cdn.shield.store.clear();
  origin.headers = { vary: "User-Agent", "cache-control": "no-store" };
  const before = cdn.seen.length;
  const response = cdn.shield.send("/app.js", { "user-agent": chrome(130) }, { tier: "shield", fill: { cookies: [] } });
  await cdn.shield.settle();
  expect((await response).meta.selectedBy).toContain("user-agent");
  expect(cdn.seen).toHaveLength(before + 1);
});

describe("an origin that treats fills differently", () => {
  /** What each of four browsers gets, twice. No fill follows a scout at once, as on a site that has run for a while. */
  async function textsOf(cdn: TwoTiers, path: string, headers: Record<string, string>): Promise<string[]> {
    cdn.shard.allowance = new FillAllowance();
    const texts: string[] = [];
    for (const agent of [...CHROMES, ...CHROMES])
      texts.push((await cdn.get(path, { ...headers, "user-agent": agent })).text);
    return texts;
  }

  test("gives no browser its picture against hotlinking", async () => {
    const cdn = new TwoTiers({}, ({ headers }) => {
      const body = headers.has("referer") ? "picture" : "no-hotlinking";
      const picture = { "content-type": "image/png", "cache-control": "max-age=600", etag: `"${body}"` };
      return { headers: { ...picture, vary: "User-Agent" }, body };
    });
    expect(await textsOf(cdn, "/tea.png", { referer: "http://site.test/" })).toEqual(Array(8).fill("picture"));
  });

  test("gives no browser its page in the default language", async () => {
    const cdn = new TwoTiers({ ttl: { pageSeconds: 300 } }, ({ headers }) => {
      const language = headers.get("accept-language") ?? "en";
      const page = { "content-type": "text/html", "content-language": language };
      return { headers: { ...page, vary: "User-Agent" }, body: `<html>${language}` };
    });
    expect(await textsOf(cdn, "/tea", { "accept-language": "de" })).toEqual(Array(8).fill("<html>de"));
  });

  test("redirects no browser of a crowd, although one browser's fill differs before the others arrive", async () => {
    const cdn = new TwoTiers({}, ({ headers }) => {
      const page = { "content-type": "text/html", "cache-control": "max-age=600", vary: "User-Agent" };
      return headers.has("accept-language")
        ? { headers: page }
        : { status: 302, headers: { ...page, location: "/en" } };
    });
    // A shield would compare each fill with the scout that its request names.
    cdn.shard.upstream = cdn.shield.upstream;
    const visits = CHROMES.map((agent) => cdn.get("/tea", { "accept-language": "de", "user-agent": agent }));
    expect((await Promise.all(visits)).map(({ status }) => status)).toEqual([200, 200, 200, 200]);
  });
});

test("browsers that come once after a scout leave their variants in the cache", async () => {
  const { cdn, costOf } = site();
  cdn.shard.allowance = new FillAllowance();
  await costOf([OLD_SAFARI, ...CHROMES]);
  expect(await costOf(CHROMES)).toBe(0);
});

test("a new browser needs no scout of a page that was private for others", async () => {
  const { cdn, costOf } = site({}, { vary: "User-Agent", "cache-control": "private" });
  await costOf(CHROMES);
  expect((await cdn.get("/app.js", { "user-agent": OLD_SAFARI })).cache).toContain("meridian-edge;fwd=bypass");
});

test("a page that was private sets browsers apart once it is cacheable", async () => {
  const page = { "content-type": "text/html", vary: "User-Agent" };
  const { cdn, origin } = site({}, { ...page, "cache-control": "private" });
  const get = (agent: string, headers = {}) => cdn.get("/tea", { "user-agent": agent, ...headers });
  for (const agent of CHROMES) await get(agent);
  origin.headers = page;
  for (const agent of [OLD_SAFARI, OLD_SAFARI, OLD_SAFARI, chrome(130), chrome(130)]) await get(agent);
  for (const cookie of ["view=1", "view=2", "view=3"]) await get(chrome(130), { cookie });
  expect((await get(chrome(130), { cookie: "view=4" })).cache).toContain("meridian-shard;hit");
  expect((await get(OLD_SAFARI, { cookie: "view=4" })).cache).toContain("detail=compared");
});

describe("the one script that release 0.26 stored for all browsers", () => {
  /** Adds `Vary` to what a tier has stored without variants. */
  function addVaryToStored({ entries, store }: ShardWorld): void {
    for (const { response } of entries.of(store.name)) response.headers.set("vary", "User-Agent");
  }

  /** Makes a tier send `Vary` with responses that it has not selected by it. Returns a function that ends this. */
  function addVaryToSent({ shard }: ShardWorld): () => void {
    const handle = shard.handle.bind(shard);
    shard.handle = async (...sent) => {
      const response = await handle(...sent);
      if (!("status" in response)) return response;
      return { ...response, headers: HeadersList.from([...response.headers, ["vary", "User-Agent"]]) };
    };
    return () => {
      shard.handle = handle;
    };
  }

  test("is fetched again by a shard and its shield", async () => {
    const { cdn, origin } = site({}, {});
    const get = async (agent: string) => (await cdn.get("/app.js", { "user-agent": agent })).text;
    for (const agent of CHROMES) await get(agent);
    for (const tier of [cdn.shard, cdn.shield]) addVaryToStored(tier);
    origin.headers = { vary: "User-Agent" };
    expect([await get(OLD_SAFARI), await get(chrome(130))]).toEqual(["polyfills", "modern"]);
  });

  test("is kept for another browser after its deletion", async () => {
    const { cdn, origin } = site({ ttl: { pageSeconds: 300 } }, {});
    for (const agent of CHROMES) await cdn.get("/app.js", { "user-agent": agent });
    for (const tier of [cdn.shard, cdn.shield]) addVaryToStored(tier);
    origin.status = 404;
    expect((await cdn.get("/app.js", { "user-agent": OLD_SAFARI })).status).toBe(200);
  });

  test("is not served from an edge's copy", async () => {
    const { cdn, origin, get, costOf } = site({}, {});
    const upgrade = addVaryToSent(cdn.shard);
    await costOf([...CHROMES, ...CHROMES]);
    upgrade();
    for (const tier of [cdn.shard, cdn.shield]) addVaryToStored(tier);
    origin.headers = { vary: "User-Agent" };
    expect(await get(OLD_SAFARI)).toBe("polyfills");
  });
});
