// Who shares a response (docs/reference/caching.md), in three regions of real processes. test/edge/sharing/visitors.test.ts has
// the rules. These tests need what it lacks: several shards behind one shield, an edge that takes referrals and holds
// copies, the origin's limiter, and a disk.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { get, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { LiveRegion } from "../../config/runtime/explain/explanation-schema.ts";
import {
  cacheStatusOf,
  HIT,
  type ReceivedResponse,
  type Running,
  regionOf,
  startCdn,
  type VisitInit,
} from "../fixtures/cluster.node.ts";
import { rudeHeaders } from "../fixtures/rude-errors.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { LinkRecorder } from "./residency/search.node.ts";
import { Faults } from "./soak/faults.node.ts";

const REGIONS = ["enam", "weur", "apac"] as const;
const PLACES = ["40.7,-74.0", "NL", "JP"] as const;
const PUBLIC = { "cache-control": "max-age=3600, stale-if-error=3600" };
const PRIVATE = { "cache-control": "private, no-store" };
/** Long enough to be compressed. */
const PAGE = "<p>The same for all.</p>".repeat(200);

interface Arrival {
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  readonly content: string;
}

interface SitePage {
  readonly status?: number;
  readonly headers: Record<string, string>;
  readonly body: string;
}

const pages = new Map<string, (arrival: Arrival) => SitePage | Promise<SitePage>>();
const arrivals = new Map<string, readonly Arrival[]>();
const arrivalsAt = (path: string): readonly Arrival[] => arrivals.get(path) ?? [];
const origin = await serve(async (request, response) => {
  const { url = "", method = "", headers } = request;
  const arrival = { method, headers, content: await text(request) };
  arrivals.set(url, [...arrivalsAt(url), arrival]);
  const page = await pages.get(url)?.(arrival);
  if (page === undefined) return void response.writeHead(404, rudeHeaders()).end();
  response.writeHead(page.status ?? 200, { "content-type": "text/html", ...page.headers }).end(page.body);
});

const recorder = new LinkRecorder();
let cdn: Running;
beforeAll(async () => {
  recorder.start();
  cdn = await startCdn({
    input: {
      origins: { site: { url: origin.url, shield: "enam", maxConcurrent: 1, queueTimeoutSeconds: 600 } },
      regions: Object.fromEntries(REGIONS.map((region) => [region, { shards: 1 }])),
      routes: [
        { name: "bound", origin: "site", match: { paths: ["/bound/*"] }, residency: ["weur"] },
        { name: "search", origin: "site", match: { paths: ["/search"] }, safePost: "always" },
        {
          name: "api",
          origin: "site",
          match: { paths: ["/api/*"] },
          forward: "all",
          actions: { request: { set: { "X-Land": { client: "country" } } } },
        },
        { name: "pages", origin: "site" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  recorder.stop();
});

const cookieIn = ({ headers }: Arrival, name: string): string | undefined =>
  new RegExp(`(?:^|; )${name}=([^;]*)`).exec(headers.cookie ?? "")?.[1];
const having = (cookie: string): VisitInit => ({ headers: { cookie } });

/** So many visitors at once, from all regions in turn. */
const crowd = (
  length: number,
  path: string,
  optionsOf: (visitor: number) => VisitInit = () => ({}),
): Promise<ReceivedResponse[]> =>
  Promise.all(
    Array.from({ length }, (_, visitor) => cdn.visit(path, PLACES[visitor % PLACES.length], optionsOf(visitor))),
  );

const isCopy = (response: ReceivedResponse): boolean => cacheStatusOf(response).startsWith("meridian-edge;hit");

/** Visits a stored page in bursts until the edge serves it from a copy, and returns all responses. */
async function untilCopied(path: string, options?: VisitInit): Promise<ReceivedResponse[]> {
  const responses: ReceivedResponse[] = [];
  while (!responses.some(isCopy))
    responses.push(...(await Promise.all(Array.from({ length: 12 }, () => cdn.visit(path, "NL", options)))));
  return responses;
}

/** Repeats a visit until `usual` visitors get a copy just before and after it, and returns all its responses. */
async function besideCopies(path: string, options: VisitInit, usual?: VisitInit): Promise<ReceivedResponse[]> {
  const responses: ReceivedResponse[] = [];
  do {
    await untilCopied(path, usual);
    responses.push(await cdn.visit(path, "NL", options));
  } while (!isCopy(await cdn.visit(path, "NL", usual)));
  return responses;
}

/** Requests exactly this target. The client of `visit` drops a bare "?". */
async function asWritten(path: string, cookie = "_ga=1"): Promise<{ text: string; cache: unknown }> {
  const headers = { accept: "text/html", "meridian-from": "NL", cookie };
  const [response] = (await once(get(cdn.cluster.frontDoor, { path, headers }), "response")) as [IncomingMessage];
  return { text: await text(response), cache: response.headers["cache-status"] };
}

test.each([
  [["/caf%C3%A9", "/caf%c3%a9"]],
  [["/~a%2Fb", "/%7Ea%2fb"]],
  [["/%5Bid%5D?a=b%7Cc", "/[id]?a=b|c"]],
  [["/lab", "/lab?", "/lab?&"]],
  [["/bound/list?a=1&b", "/bound/list?a=1&&b"]],
])("each of %j reaches the origin as it was written, and is stored for itself", async (spellings) => {
  for (const path of spellings) pages.set(path, () => ({ headers: PUBLIC, body: path }));
  for (const path of spellings) {
    for (const cookie of ["_ga=1", "sessionid=1"]) expect((await asWritten(path, cookie)).text).toBe(path);
    await cdn.filled();
  }
  for (const path of spellings)
    expect(await asWritten(path)).toEqual({ text: path, cache: expect.stringMatching(HIT) });
});

test("for visitors from all regions, the origin gets one whole request and one without any visitor's headers", async () => {
  pages.set("/news", () => ({ headers: PUBLIC, body: PAGE }));
  const responses = await crowd(PLACES.length, "/news");
  await cdn.filled();
  expect(new Set(responses.map(regionOf))).toEqual(new Set(REGIONS));
  expect(new Set(responses.map(({ text }) => text))).toEqual(new Set([PAGE]));
  expect(arrivalsAt("/news").map(({ headers }) => [headers.cookie, headers["sec-fetch-mode"]])).toEqual([
    [expect.stringContaining("_ga="), "navigate"],
    [undefined, undefined],
  ]);
});

describe("a crowd whose responses differ by a header", () => {
  const ENCODINGS = ["gzip", "br", "identity", "gzip, br"];
  const nameIn = ({ text }: ReceivedResponse): string | undefined => text.split(" ", 1)[0];

  test.each<[string, string, Record<string, string>]>([
    ["/api/tenants", "x-tenant", { vary: "X-Tenant" }],
    ["/api/sites", "origin", { vary: "Origin" }],
    ["/api/orders", "x-api-key", { vary: "X-Api-Key" }],
    ["/api/invoices", "x-api-key", {}],
  ])(
    "at %s, each client gets the one for its %s, in any encoding and also later: %j",
    async (path, name, extraHeaders) => {
      pages.set(path, ({ headers }) => ({ headers: { ...PUBLIC, ...extraHeaders }, body: `${headers[name]} ${PAGE}` }));
      const own = Array.from({ length: 30 }, (_, visitor) => `client-${visitor % 5}`);
      const optionsOf = (visitor: number): VisitInit => ({
        headers: { [name]: `${own[visitor]}`, "accept-encoding": `${ENCODINGS[visitor % ENCODINGS.length]}` },
      });
      for (let round = 0; round < 3; round += 1) {
        expect((await crowd(own.length, path, optionsOf)).map(nameIn)).toEqual(own);
        await cdn.filled();
      }
    },
  );

  test.each([
    ["/api/prices", "x-land"],
    ["/prices", "meridian-country"],
  ])("at %s, each client gets the one for the country that Meridian sends as %s", async (path, name) => {
    pages.set(path, ({ headers }) => ({ headers: { ...PUBLIC, vary: name }, body: `${headers[name]} ${PAGE}` }));
    const own = Array.from({ length: 12 }, (_, visitor) => `${["NL", "DE", "JP"][visitor % 3]}`);
    for (let round = 0; round < 2; round += 1) {
      expect((await Promise.all(own.map((country) => cdn.visit(path, country)))).map(nameIn)).toEqual(own);
      await cdn.filled();
    }
  });
});

describe("private requests", () => {
  test.each<[string, string, VisitInit]>([
    ["for a page", "/basket", {}],
    ["by a POST that the route caches", "/search", { method: "POST", body: '{"q":"red"}' }],
  ])("%s reach the origin all at once and whole, although its limiter admits one", async (_, path, options) => {
    const visitors = 12;
    const optionsOf = (visitor: number): VisitInit => ({
      ...options,
      headers: { cookie: `shopper=${visitor}`, ...(options.body && { "content-type": "application/json" }) },
    });
    pages.set(path, () => ({ headers: PRIVATE, body: "" }));
    // Each region learns from two responses that the URL is private.
    for (const _ of ["first", "second"]) await crowd(PLACES.length, path, optionsOf);
    const allArrived = Promise.withResolvers<void>();
    pages.set(path, async (arrival) => {
      if (arrivalsAt(path).length === 2 * PLACES.length + visitors) allArrived.resolve();
      await allArrived.promise;
      return { headers: PRIVATE, body: `${arrival.method} ${arrival.content} ${cookieIn(arrival, "shopper")}` };
    });
    const responses = await crowd(visitors, path, optionsOf);
    const { method = "GET", body = "" } = options;
    expect(responses.map(({ text }) => text)).toEqual(responses.map((_, visitor) => `${method} ${body} ${visitor}`));
    for (const response of responses) expect(cacheStatusOf(response)).toMatch(/^meridian-edge;fwd=[^,]*$/);
    await cdn.filled();
    expect(arrivalsAt(path)).toHaveLength(2 * PLACES.length + visitors);
  });

  test("on a route with residency pass through its region, and never through the origin's shield", async () => {
    pages.set("/bound/record", (arrival) => ({ headers: PRIVATE, body: `${cookieIn(arrival, "patient")}` }));
    for (const kind of ["the scout", "the second scout", "a referred request"]) {
      const secret = randomBytes(12).toString("hex");
      const response = await cdn.visit(`${cdn.cluster.edges.apac}/bound/record`, "JP", having(`patient=${secret}`));
      expect([response.text, regionOf(response)], kind).toEqual([secret, "weur"]);
      expect(cacheStatusOf(response), kind).toMatch(/meridian-shard;fwd=[^,]*$/);
      expect(recorder.linksWith(secret, cdn.cluster, REGIONS).toSorted(), kind).toEqual([
        "apac>weur",
        "weur>origin:site",
      ]);
    }
    expect(arrivalsAt("/bound/record")).toHaveLength(3);
  });

  test("end when an edge reports that the page has become cacheable", async () => {
    pages.set("/draft", () => ({ headers: PRIVATE, body: "a draft" }));
    for (const _ of ["first", "second"]) await cdn.prime("/draft", "NL");
    pages.set("/draft", () => ({ headers: PUBLIC, body: PAGE }));
    expect(cacheStatusOf(await cdn.visit("/draft", "NL"))).toMatch(/^meridian-edge;fwd=/);
    // The report follows the response, and only it can cause this fill.
    await expect.poll(() => arrivalsAt("/draft").length).toBe(4);
    await cdn.filled();
    const next = await cdn.visit("/draft", "NL");
    expect([next.text, cacheStatusOf(next)]).toEqual([PAGE, expect.stringMatching(HIT)]);
    expect(arrivalsAt("/draft").map(({ headers }) => "cookie" in headers)).toEqual([true, true, true, false]);
  });
});

test.each([
  ["cookie", "PHPSESSID=ada"],
  ["authorization", "Bearer ada"],
])("an edge's copy never serves a user who is logged in by %s", async (name, value) => {
  const path = `/home/${name}`;
  // The origin calls even the user's page cacheable.
  pages.set(path, ({ headers }) => ({ headers: PUBLIC, body: headers[name]?.includes(value) ? "Hello, Ada" : PAGE }));
  await cdn.prime(path, "NL");
  for (const own of await besideCopies(path, { headers: { [name]: value } })) expect(own.text).toBe("Hello, Ada");
  for (const shared of await untilCopied(path)) expect(shared.text).toBe(PAGE);
});

test("an origin's error with no-store and a cookie leaves the stored page in every region", async () => {
  pages.set("/fragile", () => ({ headers: { ...PUBLIC, "cache-tag": "fragile" }, body: PAGE }));
  for (const place of PLACES) await cdn.prime("/fragile", place);
  pages.set("/fragile", () => ({ status: 500, headers: rudeHeaders(), body: "Out of order" }));
  expect((await cdn.api("/v1/purges", { tags: ["fragile"], soft: true, wait: "complete" })).status).toBe(200);
  for (const place of [...PLACES, "NL"]) {
    const response = await cdn.prime("/fragile", place);
    expect([response.status, response.text, response.headers["set-cookie"]]).toEqual([200, PAGE, undefined]);
    expect(cacheStatusOf(response)).toContain("detail=origin-500");
  }
});

describe("a compressed page that sets a guest cookie", () => {
  const GUEST = having("guest=known");
  /** The cookies that the origin has set in its responses to visitors, and that none of them has shown yet. */
  const issued = new Set<string>();

  async function store(path: string): Promise<void> {
    pages.set(path, (arrival) => {
      if (cookieIn(arrival, "guest") !== undefined) return { headers: PUBLIC, body: PAGE };
      const cookie = `guest=${randomBytes(8).toString("hex")}`;
      if (cookieIn(arrival, "_ga") !== undefined) issued.add(cookie);
      return { headers: { ...PUBLIC, "set-cookie": cookie }, body: PAGE };
    });
    await cdn.prime(path, "NL", GUEST);
  }

  function expectShared(response: ReceivedResponse): void {
    const { text, headers } = response;
    expect([text, headers["content-encoding"], cacheStatusOf(response)]).toEqual([
      PAGE,
      "br",
      expect.stringMatching(HIT),
    ]);
    expect(Object.keys(headers).filter((name) => name.includes("cookie"))).toEqual([]);
  }

  function expectOwnCookie({ text, headers }: ReceivedResponse): void {
    expect([text, issued.delete(String(headers["set-cookie"]))]).toEqual([PAGE, true]);
  }

  test("serves known guests from an edge's copy, while each new visitor gets a cookie", async () => {
    await store("/shop");
    const newcomers = [...(await besideCopies("/shop", {}, GUEST)), ...(await besideCopies("/shop", {}, GUEST))];
    for (const response of newcomers) expectOwnCookie(response);
    for (const response of await untilCopied("/shop", GUEST)) expectShared(response);
    expect(arrivalsAt("/shop")).toHaveLength(2 + newcomers.length);
  });

  test("does the same from disk, after its region and the shield were killed", async () => {
    await store("/sale");
    // A shard writes what is requested again.
    const tiers = async () => {
      await cdn.visit("/sale", "NL", GUEST);
      const { json } = await cdn.api(
        `/v1/explain?live=true&url=${encodeURIComponent(`${cdn.cluster.frontDoor}/sale`)}`,
      );
      const { live } = json as { live: readonly LiveRegion[] };
      return live.find(({ region }) => region === "weur")?.stored.flatMap(({ tiers }) => tiers);
    };
    await expect.poll(tiers).toContain("disk");
    const faults = new Faults(cdn, REGIONS);
    for (const region of ["enam", "weur"] as const) await (await faults.kill(region, "kept"))();
    // The front door may not have noticed yet that the region is back.
    const url = `${cdn.cluster.edges.weur}/sale`;
    // Comparisons are held only in memory.
    expect(cacheStatusOf(await cdn.prime(url, "NL", GUEST))).toMatch(/detail=compared$/);
    expectShared(await cdn.visit(url, "NL", GUEST));
    expectOwnCookie(await cdn.prime(url, "NL"));
    expectShared(await cdn.visit(url, "NL", GUEST));
    // The only fill is the one from before.
    expect(arrivalsAt("/sale").map(({ headers }) => "cookie" in headers)).toEqual([true, false, true, true]);
  }, 180_000);
});
