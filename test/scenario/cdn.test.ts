// The whole CDN, nine regions in nine processes, used like a real deployment. Emulated distances are off, because no
// test depends on time.

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { LiveRegion } from "../../config/runtime/explain/explanation-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { NAVIGATION_LINES } from "../../config/runtime/http/browser-headers.ts";
import type { TailEvent } from "../../control-plane/api/observe/tail.ts";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import { cacheStatusOf, HIT, opaqueTagOf, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { jsonLines } from "../fixtures/json-lines.ts";
import { NINE_REGIONS } from "../fixtures/nine-regions.ts";

let cdn: Running;
beforeAll(async () => {
  cdn = await startCdn({ regions: NINE_REGIONS });
});
afterAll(() => cdn?.end());

/** Purges and waits until every region has applied it. */
async function purge(body: object, via?: RegionId): Promise<void> {
  const { status, json } = await cdn.api(`/v1/purges${via === undefined ? "" : `?via=${via}`}`, {
    ...body,
    wait: "applied",
  });
  expect([status, (json as { state?: string }).state]).toEqual([200, "complete"]);
}

describe("geography", () => {
  test.each([
    ["US", "wnam enam"],
    ["BR", "sam"],
    ["DE", "weur eeur"],
    ["PL", "eeur"],
    ["JP", "apac"],
    ["AU", "oc"],
    ["ZA", "afr"],
    ["AE", "me"],
    ["35.68,139.69", "apac"],
    ["1.0.16.1", "apac"],
  ])("a client from %s is served by the region nearest to it", async (from, regions) => {
    expect(regions.split(" ")).toContain(regionOf(await cdn.visit("/", from)));
  });

  test("a request to the wrong region's edge is served by the region that its geography selects", async () => {
    const response = await cdn.request(`${cdn.cluster.edges.sam}/`, { headers: { "meridian-from": "JP" } });
    expect(regionOf(response)).toBe("apac");
  });

  test("a route bound to the EU is served there for every client", async () => {
    for (const from of ["US", "JP", "BR"]) {
      expect(regionOf(await cdn.visit("/eu/records/1", from))).toBe("weur");
    }
  });
});

describe("caching", () => {
  test("the second request is a hit, and explains itself", async () => {
    const first = await cdn.prime("/products/1", "JP");
    const second = await cdn.visit("/products/1", "JP");
    expect(cacheStatusOf(first)).toMatch(/^meridian-shield;fwd=uri-miss.*, meridian-shard;fwd=uri-miss/);
    expect(cacheStatusOf(second)).toMatch(/^meridian-shard;hit;ttl=\d+$/);
    expect(second.text).toBe(first.text);
    expect(second.headers.via).toBe("1.1 meridian");
    expect(second.headers["server-timing"]).toMatch(/edge;dur=.*shard;dur=/);
    expect(Number(second.headers.age)).toBeGreaterThanOrEqual(0);
    expect(second.headers["meridian-request-id"]).toMatch(/^[0-9a-f]{32}$/);
  });

  test("five hundred clients over all regions at once cost the origin a scout and a fill", async () => {
    const places = ["US", "CA", "BR", "DE", "PL", "JP", "AU", "ZA", "AE"];
    const responses = await Promise.all(
      Array.from({ length: 500 }, (_, index) => cdn.visit("/products/2", places[index % places.length])),
    );
    expect(new Set(responses.map((response) => response.text)).size).toBe(1);
    expect(new Set(responses.map(regionOf)).size).toBeGreaterThanOrEqual(8);
    await cdn.filled();
    expect(await cdn.originRequests("/products/2")).toBe(2);
  });

  test("the regions' own ports are the same site as the front door", async () => {
    await Promise.all(NINE_REGIONS.map((region) => cdn.request(`${cdn.cluster.edges[region]}/products/3`)));
    await cdn.visit("/products/3", "FR");
    expect(await cdn.originRequests("/products/3")).toBe(1);
  });

  test("a browser that already has the page gets 304", async () => {
    const first = await cdn.prime("/products/4", "DE");
    const again = await cdn.visit("/products/4", "DE", { headers: { "if-none-match": String(first.headers.etag) } });
    expect([again.status, again.text]).toEqual([304, ""]);
  });

  test("an origin's error is forwarded and not stored", async () => {
    expect((await cdn.visit("/fail?status=500")).status).toBe(500);
    const seen = await cdn.visit("/fail?how=reset");
    expect([seen.status, seen.headers["content-type"]]).toEqual([502, "text/html; charset=utf-8"]);
    expect(seen.text).toMatch(/This page is not available.*<code>origin-/s);
    const broken = await cdn.visit("/fail?how=reset", undefined, { headers: { accept: "*/*" } });
    expect(broken.status).toBe(502);
    expect(JSON.parse(broken.text)).toMatchObject({ status: 502, code: expect.stringMatching(/^origin-/) });
    expect(broken.headers["proxy-status"]).toMatch(/^meridian;error=/);
  });
});

describe("purging", () => {
  test.each([
    ["a URL", () => ({ urls: [`${cdn.cluster.frontDoor}/products/5`] })],
    ["a prefix", () => ({ prefixes: [`${cdn.cluster.frontDoor}/products`] })],
    ["a tag", () => ({ tags: ["product-5"] })],
    ["a host", () => ({ hosts: ["127.0.0.1"] })],
    ["everything", () => ({ everything: true })],
  ])("by %s from another region than the one that serves brings the new version at once", async (_scope, body) => {
    const before = await cdn.prime("/products/5", "JP");
    expect(cacheStatusOf(await cdn.visit("/products/5", "JP"))).toMatch(HIT);
    await cdn.request(`${cdn.cluster.origin?.url}/admin/products/5`, { method: "POST" });
    expect(opaqueTagOf(await cdn.visit("/products/5", "JP"))).toBe(opaqueTagOf(before));
    await purge(body(), "sam");
    const after = await cdn.visit("/products/5", "JP");
    expect(regionOf(after)).toBe("apac");
    expect(opaqueTagOf(after)).not.toBe(opaqueTagOf(before));
  });

  test("a purge of one page does not affect others", async () => {
    await cdn.prime("/products/6", "JP");
    await purge({ urls: [`${cdn.cluster.frontDoor}/products/66`] });
    expect(cacheStatusOf(await cdn.visit("/products/6", "JP"))).toMatch(HIT);
  });

  test("after a soft purge the stored response is revalidated", async () => {
    await cdn.prime("/products/7", "JP");
    await purge({ urls: [`${cdn.cluster.frontDoor}/products/7`], soft: true });
    expect(cacheStatusOf(await cdn.visit("/products/7", "JP"))).toContain("fwd-status=304");
  });

  test("a purge under one idempotency key is one purge, from whichever region it is repeated", async () => {
    const body = { tags: ["once"], idempotencyKey: "deploy-1" };
    const first = await cdn.api("/v1/purges?via=sam", body);
    const again = await cdn.api("/v1/purges?via=apac", body);
    expect((again.json as { id: string }).id).toBe((first.json as { id: string }).id);
    expect((await cdn.api("/v1/purges?via=apac", { ...body, tags: ["other"] })).status).toBe(409);
  });

  test("a client that names a purge never gets a response from an older purge state", async () => {
    await cdn.prime("/products/8", "AU");
    await cdn.request(`${cdn.cluster.origin?.url}/admin/products/8`, { method: "POST" });
    const { json } = await cdn.api("/v1/purges?via=weur", { tags: ["product-8"] });
    const response = await cdn.visit("/products/8", "AU", {
      headers: { "meridian-min-purge": (json as { id: string }).id },
    });
    expect(opaqueTagOf(response)).toBe('"product-8-v2"');
  });

  test("a dry run counts what would be invalidated, and purges nothing", async () => {
    await cdn.prime("/products/9", "JP");
    const { status, json } = await cdn.api("/v1/purges", { tags: ["product-9"], dryRun: true });
    expect(status).toBe(200);
    expect(JSON.stringify(json)).toMatch(/"entries":[1-9]/);
    expect(cacheStatusOf(await cdn.visit("/products/9", "JP"))).toMatch(HIT);
  });
});

describe("access", () => {
  test.each([
    ["no token", undefined, { tags: ["x"] }, 401],
    ["a wrong token", "wrong", { tags: ["x"] }, 401],
    ["no scope", "right", {}, 422],
    ["an unknown field", "right", { tag: ["x"] }, 422],
    ["a tag with a space", "right", { tags: ["a b"] }, 422],
    ["a URL with a fragment", "right", { urls: ["http://h/a#b"] }, 422],
  ])("a purge with %s is refused with a problem that says why", async (_what, token, body, status) => {
    const authorization = token && `Bearer ${token === "right" ? cdn.cluster.token : token}`;
    const response = await cdn.request(`${cdn.cluster.control}/v1/purges`, {
      method: "POST",
      headers: { "content-type": "application/json", ...(authorization && { authorization }) },
      body: JSON.stringify(body),
    });
    expect(response.status).toBe(status);
    expect(response.headers["content-type"]).toContain("application/problem+json");
    expect(JSON.parse(response.text)).toMatchObject({ status, code: expect.any(String) });
  });

  test("forged internal headers have no effect and never reach the origin", async () => {
    const forged = {
      "meridian-internal-context": '{"v":1,"tier":"shield"}',
      "meridian-internal-client": "v1;8.8.8.8;1;aaaaaaaa;AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
      "meridian-internal-facts": "{}",
      "x-forwarded-for": "6.6.6.6",
    };
    const response = await cdn.request(`${cdn.cluster.edges.weur}/echo`, {
      method: "POST",
      headers: forged,
      body: "x",
    });
    expect(response.status).toBe(200);
    expect(response.text.toLowerCase()).not.toContain("meridian-internal");
    expect(response.text).not.toContain("6.6.6.6");
    expect(Object.keys(response.headers).filter((name) => name.startsWith("meridian-internal"))).toEqual([]);
  });

  test("the port between regions refuses unsigned requests", async () => {
    const { internal } = cdn.cluster.region("weur").options.ports;
    const response = await cdn.request(`http://127.0.0.1:${internal}/sync`, {
      method: "POST",
      headers: { "meridian-internal-node": "hub" },
      body: "{}",
    });
    expect(response.status).toBe(401);
  });

  test("PURGE on a data port is refused", async () => {
    const response = await fetch(`${cdn.cluster.frontDoor}/products/1`, { method: "PURGE" });
    expect([response.status, response.headers.get("allow")]).toEqual([405, expect.stringContaining("GET")]);
  });
});

describe("features that sites need", () => {
  test("a form is posted once, and cookies and redirects come through", async () => {
    const posted = await cdn.visit("/cart", "DE", {
      method: "POST",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: "product=3",
    });
    expect(String(posted.headers["set-cookie"])).toContain("cart");
    expect(await cdn.originRequests("/cart")).toBe(1);
    const redirect = await cdn.visit("/redirect", "DE");
    expect([redirect.status, redirect.headers.location]).toEqual([302, expect.stringContaining("/products/")]);
  });

  test("a session belongs to one client", async () => {
    const login = (name: string) =>
      cdn.visit("/account/login", "DE", {
        method: "POST",
        headers: { "content-type": "application/x-www-form-urlencoded" },
        body: `name=${name}`,
      });
    const cookies = await Promise.all(
      ["ada", "grace"].map(async (name) => String((await login(name)).headers["set-cookie"]).split(";")[0] ?? ""),
    );
    const pages = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        cdn.visit("/account/me", "DE", { headers: { cookie: cookies[index % 2] ?? "" } }),
      ),
    );
    pages.forEach((page, index) => {
      expect(page.text).toContain(index % 2 === 0 ? "ada" : "grace");
      expect(page.text).not.toContain(index % 2 === 0 ? "grace" : "ada");
    });
  });

  test("an upload is streamed up unchanged", async () => {
    const body = "meridian ".repeat(200_000);
    const response = await cdn.visit("/echo", "JP", { method: "PUT", body });
    expect(response.text).toContain(String(body.length));
  });

  test("a large download arrives complete, and a part of it is a 206", async () => {
    const whole = await cdn.visit("/files/large.bin?mib=20", "DE");
    expect([whole.status, whole.headers["content-length"]]).toEqual([200, String(20 * 1024 * 1024)]);
    const part = await cdn.visit("/files/large.bin?mib=1", "DE", { headers: { range: "bytes=10-19" } });
    expect([part.status, part.headers["content-range"], part.text.length]).toEqual([206, "bytes 10-19/1048576", 10]);
  });

  test("server-sent events arrive as they are sent", async () => {
    const response = await fetch(`${cdn.cluster.frontDoor}/stream?events=3&ms=50`, {
      headers: { accept: "text/event-stream" },
    });
    const text = await response.text();
    expect(text.match(/^data:/gm)).toHaveLength(3);
  });

  test("a WebSocket is passed through", async () => {
    const socket = new WebSocket(`${cdn.cluster.frontDoor.replace("http", "ws")}/ws`);
    const said = await new Promise((resolve, reject) => {
      socket.onopen = () => socket.send("ahoy");
      socket.onmessage = (event) => resolve(event.data);
      socket.onerror = () => reject(new Error("the WebSocket failed"));
    });
    socket.close();
    expect(said).toContain("ahoy");
  });

  test("languages are stored separately", async () => {
    const english = await cdn.prime("/vary/language", "DE", { headers: { "accept-language": "en" } });
    const german = await cdn.prime("/vary/language", "DE", { headers: { "accept-language": "de" } });
    expect(german.text).not.toBe(english.text);
    const again = await cdn.visit("/vary/language", "DE", { headers: { "accept-language": "de" } });
    expect([again.text, cacheStatusOf(again)]).toEqual([german.text, expect.stringMatching(HIT)]);
  });
});

describe("operations", () => {
  test("health, regions, statistics, metrics and explanations are correct", async () => {
    expect((await cdn.request(`${cdn.cluster.control}/v1/health`)).status).toBe(200);
    const regions = (await cdn.api("/v1/regions")).json as { regions: { id: string }[] };
    expect(regions.regions).toHaveLength(9);
    const explained = (
      await cdn.api(`/v1/explain?url=${encodeURIComponent(`${cdn.cluster.frontDoor}/products/1?utm_source=x`)}&from=JP`)
    ).json;
    expect(explained).toMatchObject({
      route: "pages",
      key: expect.stringMatching(/products\/1$/),
      client: { country: "JP" },
      shard: { region: "apac" },
      shield: { region: "enam" },
    });
    const posted = await cdn.api(`/v1/explain?url=${encodeURIComponent(`${cdn.cluster.frontDoor}/cart`)}&method=POST`);
    expect(posted.json).toMatchObject({ mode: "bypass", origin: { name: "shop" } });
    expect(posted.json).not.toHaveProperty("shard");
    const metrics = await cdn.request(`${cdn.cluster.control}/metrics`, {
      headers: { authorization: `Bearer ${cdn.cluster.token}` },
    });
    expect(metrics.status).toBe(200);
    expect(metrics.text).toMatch(/^meridian_region_up\{region="apac"\} 1$/m);
  });

  test("an explanation with live=true shows what each region has stored, and which purge has invalidated it", async () => {
    await cdn.prime("/products/12", "JP");
    await cdn.prime("/products/12", "JP");
    const requestCount = await cdn.originRequests("/products/12");
    const live = async () => {
      const url = encodeURIComponent(`${cdn.cluster.frontDoor}/products/12`);
      const headerLines = encodeURIComponent(NAVIGATION_LINES.join("\n"));
      const { json } = await cdn.api(`/v1/explain?live=true&url=${url}&fields=${headerLines}`);
      return new Map((json as { live: readonly LiveRegion[] }).live.map((region) => [region.region, region]));
    };
    // A page that a second visitor requests is written to disk in its shard's next pause.
    await expect.poll(async () => (await live()).get("apac")?.stored[0]?.tiers).toContain("disk");
    const before = await live();
    expect(before.size).toBe(9);
    expect(before.get("apac")).toMatchObject({ state: "alive", next: { outcome: "hit" } });
    expect(before.get("apac")?.stored).toMatchObject([{ tiers: ["memory", "disk"], status: 200, matches: true }]);
    expect(before.get("sam")).toMatchObject({ stored: [], next: { outcome: "fetched" } });
    await purge({ tags: ["product-12"] }, "sam");
    const after = await live();
    expect(after.get("apac")?.next.text).toMatch(/purge sam\.\w+\.\d+ \(tag product-12\) has invalidated/);
    expect(await cdn.originRequests("/products/12")).toBe(requestCount);
  });

  test("a listener sees the next request in every region, and only those that match its filter", async () => {
    const response = await fetch(`${cdn.cluster.control}/v1/tail?path=/products/13`, {
      headers: { authorization: `Bearer ${cdn.cluster.token}` },
    });
    const seen: string[] = [];
    for await (const line of jsonLines<TailEvent>(response)) {
      if (line.kind === "listening") {
        await cdn.visit("/products/1", "JP");
        for (const place of ["JP", "JP", "BR"]) await cdn.prime("/products/13", place);
        await cdn.request(`${cdn.cluster.frontDoor}/products/13`, {
          method: "POST",
          headers: { "meridian-from": "DE" },
        });
        // An edge elsewhere learns of the listener only from the response.
        await cdn.request(`${cdn.cluster.edges.weur}/products/13?by=weur`, { headers: { "meridian-from": "AU" } });
      }
      if (line.kind === "request") seen.push(`${line.region} ${line.method} ${line.path} ${line.outcome}`);
      if (seen.length === 5) break;
    }
    expect(seen.sort()).toEqual([
      "apac GET /products/13 hit",
      "apac GET /products/13 miss",
      "oc GET /products/13?by=weur miss",
      "sam GET /products/13 miss",
      "weur POST /products/13 bypass",
    ]);
  });

  test("a response's request id leads to the shards that took part, and why their stores did not serve it", async () => {
    const { headers } = await cdn.prime("/products/15", "JP");
    const { json } = await cdn.api(`/v1/requests/${headers["meridian-request-id"]}`);
    expect(json).toMatchObject({
      url: expect.stringMatching(/\/products\/15$/),
      responses: [
        {
          region: "apac",
          tier: "shard",
          outcome: "miss",
          cause: "a first visit, or the first since a purge or an eviction",
        },
        { region: "enam", tier: "shield", outcome: "miss" },
      ],
    });
    expect((await cdn.api(`/v1/requests/${"0".repeat(32)}`)).status).toBe(404);
  });

  test("frequent misses are listed with their cause", async () => {
    for (let query = 0; query < 30; query += 1) await cdn.visit(`/products/14?any=${query}`, "JP");
    const found = async () =>
      ((await cdn.api("/v1/top")).json as TopsResponse).missed.find(({ name }) => name.endsWith("/products/14"));
    await expect.poll(async () => (await found())?.requests).toBe(30);
    expect((await found())?.causes).toMatchObject([{ cause: "query", misses: 30 }]);
  });

  test("a drained region gets no clients, and gets them back", async () => {
    await cdn.visit("/products/10", "BR");
    expect((await cdn.api("/v1/regions/sam/drain", {})).status).toBe(200);
    // Edges learn of a drain from the next response of a shard that knows it.
    await expect.poll(async () => regionOf(await cdn.visit("/products/10", "BR")), { interval: 200 }).not.toBe("sam");
    expect((await cdn.api("/v1/regions/sam/undrain", {})).status).toBe(200);
    await expect.poll(async () => regionOf(await cdn.visit("/products/10", "BR")), { interval: 200 }).toBe("sam");
  });
});

describe("losing a region", () => {
  test("its clients are served by the next one, and by it again once it is back", async () => {
    expect(regionOf(await cdn.visit("/products/11", "JP"))).toBe("apac");
    await cdn.cluster.stopRegion("apac");
    const meanwhile = await cdn.visit("/products/11", "JP");
    expect(meanwhile.status).toBe(200);
    expect(regionOf(meanwhile)).not.toBe("apac");
    const elsewhere = await cdn.request(`${cdn.cluster.edges.weur}/products/11`, {
      headers: { "meridian-from": "JP" },
    });
    expect(elsewhere.status).toBe(200);
    await cdn.cluster.startRegion("apac");
    await expect.poll(async () => regionOf(await cdn.visit("/products/11", "JP")), { interval: 200 }).toBe("apac");
  });

  test("the shield's region too: fills use the next one, and nothing is lost", async () => {
    await cdn.cluster.stopRegion("enam");
    expect((await cdn.visit("/products/12", "JP")).status).toBe(200);
    await cdn.cluster.startRegion("enam");
  });

  test("a purge that was accepted survives the loss of the region that accepted it", async () => {
    await cdn.prime("/products/13", "AU");
    await cdn.request(`${cdn.cluster.origin?.url}/admin/products/13`, { method: "POST" });
    const { status, json } = await cdn.api("/v1/purges?via=afr", { tags: ["product-13"] });
    expect([200, 202]).toContain(status);
    await cdn.cluster.stopRegion("afr");
    const { id } = json as { id: string };
    await expect.poll(async () => (await cdn.api(`/v1/purges/${id}`)).status, { interval: 200 }).toBe(200);
    await expect
      .poll(async () => opaqueTagOf(await cdn.visit("/products/13", "AU")), { interval: 200 })
      .toBe('"product-13-v2"');
    await cdn.cluster.startRegion("afr");
    await expect
      .poll(async () => ((await cdn.api(`/v1/purges/${id}?wait=applied`)).json as { state: string }).state, {
        timeout: 20_000,
        interval: 500,
      })
      .toBe("complete");
  });

  test("a route bound to a lost region returns an error instead of leaving it", async () => {
    await cdn.cluster.stopRegion("weur");
    const response = await cdn.visit("/eu/records/2", "DE");
    expect(response.status).toBeGreaterThanOrEqual(500);
    expect(await cdn.originRequests("/eu/records/2")).toBe(0);
    await cdn.cluster.startRegion("weur");
  });
});
