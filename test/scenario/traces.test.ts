// Traces and metrics as a collector of OpenTelemetry receives them from a whole deployment, and traces as the origin
// sees them.

import type { IncomingHttpHeaders } from "node:http";
import { text } from "node:stream/consumers";
import { createGunzip } from "node:zlib";
import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, test } from "vitest";
import { MetricStreams } from "../fixtures/otlp-metrics.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
}

/** The `traceparent` of each request that the origin received, by path. */
const atOrigin = new Map<string, readonly string[]>();
const origin = await serve((request, response) => {
  const { url = "", headers } = request;
  atOrigin.set(url, [...(atOrigin.get(url) ?? []), String(headers.traceparent)]);
  response.writeHead(200, { "cache-control": "max-age=3600" }).end("a page");
});
const spans: Span[] = [];
const posts: { readonly url: string | undefined; readonly headers: IncomingHttpHeaders }[] = [];
const metrics = new MetricStreams();
const errors: string[] = [];
const collector = await serve(async (request, response) => {
  const body = await text(request.pipe(createGunzip()));
  if (request.url === "/v1/metrics") errors.push(...metrics.receive(body));
  else {
    const { resourceSpans } = JSON.parse(body) as { resourceSpans: { scopeSpans: { spans: Span[] }[] }[] };
    spans.push(...resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
    posts.push({ url: request.url, headers: request.headers });
  }
  response.writeHead(200, { "content-type": "application/json" }).end("{}");
});

let miniflare: Miniflare;
beforeAll(async () => {
  const to = collector.url;
  miniflare = await launchScript(new URL("../platform/fixture/no-timeouts.worker.ts", import.meta.url), {
    origins: { shop: { url: origin.url, shield: "enam" } },
    regions: { weur: {}, enam: {} },
    telemetry: {
      traces: { to: `${to}/v1/traces`, percent: 100 },
      metrics: { to: `${to}/v1/metrics`, everySeconds: 5 },
    },
    routes: [
      { name: "live", origin: "shop", match: { paths: ["/live/*"] }, mode: "bypass" },
      { name: "copied", origin: "shop", match: { paths: ["/copied/*"] } },
      { name: "pages", origin: "shop", edgeCache: "never" },
    ],
  });
});
afterAll(async () => {
  await miniflare?.dispose();
});

/** Sends a request of a client in Amsterdam, and returns the request's id. */
async function visit(path: string, traceparent?: string): Promise<string> {
  const cf = { country: "NL", continent: "EU", colo: "AMS" };
  const headers = traceparent === undefined ? {} : { traceparent };
  const response = await miniflare.dispatchFetch(`http://shop.example${path}`, { cf, headers } as never);
  await response.text();
  return response.headers.get("meridian-request-id") ?? "";
}

test.concurrent("a collector receives each request's tiers, and the origin continues the trace", async ({ expect }) => {
  const [trace, caller] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];
  const miss = await visit("/page");
  // Joins the fill that follows the scout, unless it has ended.
  await visit("/page");
  const hit = await visit("/page");
  await visit("/live/cart", `00-${trace}-${caller}-01`);
  await visit("/live/unsampled", `00-${"1".repeat(32)}-${caller}-00`);
  const shared = await visit("/other", `00-${"2".repeat(32)}-${caller}-01`);

  /** The spans of a trace, outermost first. */
  const chainOf = (traceId: string): Span[] => {
    const chain: Span[] = [];
    const own = spans.filter((span) => span.traceId === traceId);
    const ids = new Set(own.map(({ spanId }) => spanId));
    let next = own.find(({ parentSpanId }) => !ids.has(parentSpanId ?? ""));
    while (next !== undefined) {
      const { spanId } = next;
      chain.push(next);
      next = own.find(({ parentSpanId }) => parentSpanId === spanId);
    }
    return chain;
  };
  const namesOf = (traceId: string): string[] => chainOf(traceId).map(({ name }) => name);
  // The last request's spans come last, if not all of them are sent together.
  const whole = ["GET pages", "route", "shard", "shield", "origin"];
  await expect
    .poll(() => [miss, hit, trace, "2".repeat(32)].map(namesOf))
    .toEqual([whole, ["GET pages", "route", "shard"], ["GET live", "route", "origin"], whole]);
  expect(chainOf(trace)[0]?.parentSpanId).toBe(caller);
  expect(namesOf("1".repeat(32))).toEqual([]);

  const parentOf = (traceId: string): string => `00-${traceId}-${chainOf(traceId).at(-1)?.spanId}-01`;
  expect(atOrigin.get("/page")).toEqual([parentOf(miss), expect.stringMatching(`^00-${miss}-`)]);
  expect(atOrigin.get("/live/cart")).toEqual([parentOf(trace)]);
  expect(atOrigin.get("/live/unsampled")).toEqual([expect.stringMatching(/^00-1{32}-[0-9a-f]{16}-00$/)]);
  // A scout continues its client's trace. The shared fill after it belongs to no client's.
  await expect.poll(() => atOrigin.get("/other")).toHaveLength(2);
  expect(atOrigin.get("/other")).toEqual([parentOf("2".repeat(32)), expect.stringMatching(`^00-${shared}-`)]);
  expect(posts[0]).toMatchObject({ url: "/v1/traces", headers: { "content-type": "application/json" } });
});

test.concurrent("a collector receives each region's metrics, also the last ones before a pause", async ({ expect }) => {
  // The edge serves most of them itself.
  const sent = 30;
  for (let request = 0; request < sent; request += 1) await visit("/copied/page");
  const counted = () => metrics.total("meridian.requests", { "meridian.route": "copied" });
  await expect.poll(counted, { timeout: 60_000, interval: 200 }).toBeGreaterThanOrEqual(sent);
  expect(metrics.total("http.server.request.duration")).toBeGreaterThanOrEqual(sent);
  expect(metrics.total("meridian.region_up", { "meridian.region": "weur" })).toBe(1);
  expect(errors).toEqual([]);
});
