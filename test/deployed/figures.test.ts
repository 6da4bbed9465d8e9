// The main figures of the dashboard, `status` and Prometheus against an independent count, with the deployed script on
// virtual time. The test counts what its clients get and what its origin sends, and uses none of the product's rules.

import { describe, expect, test } from "vitest";
import { SITE_URL, type Visited, type Visitor, WholeSite } from "./whole-site.node.ts";

const DATA_CENTRES = ["IAD", "AMS", "NRT"];

/** The origin is small, so that a crowd overflows its queue. */
const origins = { site: { url: "https://origin.test", place: "enam", maxConcurrent: 2, maxQueued: 10 } };
const actions = { redirect: { paths: [{ from: "/old", to: "/pages/0" }] } };

interface Resource {
  readonly status?: number;
  readonly cacheControl: string;
  readonly bytes: number;
  readonly type?: string;
  readonly takes?: number;
}

/** By the first segment of the path. */
const RESOURCES: Record<string, Resource> = {
  pages: { cacheControl: "max-age=3600", bytes: 3_001 },
  news: { cacheControl: "max-age=5, stale-while-revalidate=600", bytes: 1_103 },
  prices: { cacheControl: "max-age=2, must-revalidate", bytes: 709 },
  files: { cacheControl: "max-age=86400", bytes: 20_011, type: "image/png" },
  account: { cacheControl: "private", bytes: 503 },
  cart: { cacheControl: "no-store", bytes: 53 },
  missing: { status: 404, cacheControl: "max-age=60", bytes: 101 },
  broken: { status: 500, cacheControl: "no-store", bytes: 31 },
  sale: { cacheControl: "max-age=3600", bytes: 2_003, takes: 1_000 },
};

/** What visitors do all day, in turn. */
const VISITS: readonly (readonly [path: string, visitor?: Visitor])[] = [
  ["/pages/0"],
  ["/pages/1"],
  ["/pages/0", { method: "HEAD" }],
  ["/pages/0", { headers: { "if-none-match": '"1"' } }],
  ["/news"],
  ["/prices"],
  ["/files/logo.png"],
  ["/files/logo.png", { headers: { range: "bytes=0-99" } }],
  ["/account", { headers: { cookie: "session=ada" } }],
  ["/cart", { method: "POST", body: "tea" }],
  ["/missing"],
  ["/broken"],
  ["/old"],
];

/** A site whose origin keeps its own log. */
async function startSite(world: "one" | "new") {
  const sent: { readonly status: number; readonly bytes: number }[] = [];
  const respond = async ({ url, method, headers }: Request, site: WholeSite): Promise<Response> => {
    const resource = RESOURCES[new URL(url).pathname.split("/")[1] ?? ""] ?? (RESOURCES.pages as Resource);
    const { cacheControl, bytes, type = "text/html", takes = 20 } = resource;
    await site.wait(takes);
    const status = resource.status ?? (headers.get("if-none-match") === '"1"' ? 304 : 200);
    const body = status === 304 || method === "HEAD" ? null : "x".repeat(bytes);
    sent.push({ status, bytes: body?.length ?? 0 });
    const own = { "cache-control": cacheControl, "content-type": type, "content-length": `${bytes}`, etag: '"1"' };
    return new Response(body, { status, headers: own });
  };
  const site = new WholeSite({ world, config: { origins, actions }, respond });
  return { site, sent };
}

/** Ordinary visits from three regions, a purge, a quiet time, a crowd on new pages, and ordinary visits again. */
async function playDay(site: WholeSite): Promise<Visited[]> {
  const ordinary = (): Promise<Visited[]> =>
    site.steadily(6 * VISITS.length, 400, (index) => {
      const [path, visitor] = VISITS[index % VISITS.length] as (typeof VISITS)[number];
      return site.visit(path, { from: DATA_CENTRES[index % DATA_CENTRES.length], ...visitor });
    });
  const first = await site.get("/pages/0");
  await site.pass(30_000);
  const morning = await ordinary();
  await site.text("/v1/purges", { urls: [`${SITE_URL}/pages/1`] });
  await site.pass(200_000);
  const crowd = await site.steadily(60, 30, (index) => site.visit(`/sale/${index % 40}`));
  const evening = await ordinary();
  await site.pass(60_000);
  return [first, ...morning, ...crowd, ...evening];
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

const inClass = (responses: readonly { readonly status: number }[], digit: number): number =>
  responses.filter(({ status }) => Math.floor(status / 100) === digit).length;

/** The last member of `Cache-Status` is the cache nearest to the client. A hit at another region's shield is a miss. */
const isHit = ({ headers }: Visited): boolean =>
  /;(hit|collapsed)\b/.test(headers.get("cache-status")?.split(",").at(-1) ?? "");

/** The sum of a Prometheus counter's series whose labels include `label`. */
const counter = (metrics: string, name: string, label = ""): number =>
  sum(
    metrics
      .split("\n")
      .filter((line) => line.startsWith(`${name}{`) && line.includes(label))
      .map((line) => Number(line.split(" ").at(-1))),
  );

describe.each([
  ["one isolate in each data centre", "one"],
  ["a new isolate for each request", "new"],
] as const)("with %s", (_, world) => {
  test("the figures of a mixed day are those that its clients and its origin count", async () => {
    const { site, sent } = await startSite(world);
    const visits = await playDay(site);
    const requests = visits.length;
    const hits = visits.filter(isHit).length;
    const refused = visits.filter(({ status }) => status === 503).length;
    const [clientErrors, errors] = [inClass(visits, 4), inClass(visits, 5)];
    const ofOrigin = {
      originRequests: site.fetched.length,
      originErrors: inClass(sent, 5),
      originBytes: sum(sent.map(({ bytes }) => bytes)),
    };
    // The day has every kind of response. Only Meridian sends a 302, or refuses a request with a 503.
    expect(new Set(visits.map(({ status }) => status))).toEqual(new Set([200, 206, 302, 304, 404, 500, 503]));
    expect(new Set(sent.map(({ status }) => status))).toEqual(new Set([200, 304, 404, 500]));
    expect(hits).toBeGreaterThan(requests / 5);

    const dashboard = JSON.parse(await site.text("/v1/traffic?hours=1")).total;
    expect.soft(dashboard).toMatchObject({ requests, hits, clientErrors, errors, ...ofOrigin });

    const status = JSON.parse(await site.text("/v1/stats")).total;
    expect.soft(status).toMatchObject({ requests, clientErrors, ...ofOrigin, originUnsent: refused });
    expect.soft(sum(Object.values(status.hitsFrom))).toBe(hits);
    expect.soft(status.errorRatio).toBeCloseTo(errors / requests, 3);

    const metrics = await site.text("/metrics");
    for (const digit of [2, 3, 4, 5]) {
      const label = `"${digit}xx"`;
      expect.soft(counter(metrics, "meridian_requests_total", label), label).toBe(inClass(visits, digit));
      expect.soft(counter(metrics, "meridian_origin_requests_total", label), label).toBe(inClass(sent, digit));
    }
    const hitSeries = ["hit", "stale", "collapsed"].map((outcome) => `outcome="${outcome}"`);
    expect.soft(sum(hitSeries.map((label) => counter(metrics, "meridian_requests_total", label)))).toBe(hits);
    expect.soft(counter(metrics, "meridian_origin_failures_total", 'failure="rejected"')).toBe(refused);
    expect.soft(counter(metrics, "meridian_origin_bytes_total")).toBe(ofOrigin.originBytes);
  });
});
