// After mixed traffic through a real CDN, the figures behind every screen agree: those of `status`, `top`, the
// dashboard's views and the metrics. There are fewer requests than `TOP_REQUESTS`, so none is left out of a sample.

import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { coldPath } from "../../config/runtime/url/cold-path.ts";
import type { StatsResponse } from "../../control-plane/api/observe/stats.ts";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import type { TrafficResponse } from "../../control-plane/api/observe/traffic.ts";
import { MEASURING_HEADERS } from "../../control-plane/latency/request-headers.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const origin = await serve(({ url }, response) => {
  if (url === "/cut") return void response.destroy();
  const headers = { "content-type": "text/html", "cache-control": url === "/cart" ? "private" : "max-age=3600" };
  response.writeHead(url === "/gone" ? 404 : 200, headers).end("Tea");
});

/** The edge itself serves /old. `top` counts that for the route and the host, but does not list the URL. */
const REDIRECTS = 1;
/** The same holds for a scanner's requests. No cache could have served either, so the hit ratios exclude them. */
const BLOCKED = 5;
const EXCLUDED = REDIRECTS + BLOCKED;

let cdn: Running;
beforeAll(async () => {
  const routes = [{ name: "all", origin: "site" }];
  const actions = {
    redirect: { paths: [{ from: "/old", to: "/" }] },
    access: { deny: { addresses: ["203.0.113.0/24"] } },
  };
  cdn = await startCdn({ input: { regions: { weur: {} }, origins: { site: { url: origin.url } }, routes, actions } });
});
afterAll(() => cdn?.end());

const sum = (counts: readonly number[]): number => Math.round(counts.reduce((all, count) => all + count, 0));

test("every screen counts visitors, probes, writes, redirects, refusals and errors alike", async () => {
  const responses = [await cdn.prime("/cart", "DE", { method: "POST", body: "tea" })];
  for (const path of ["/", "/", "/", "/cart", "/cart", "/gone", "/old"]) responses.push(await cdn.prime(path, "DE"));
  for (const token of "abcdef")
    for (const path of ["/", coldPath("/", token)])
      responses.push(await cdn.prime(path, "FR", { headers: MEASURING_HEADERS }));
  for (let n = 0; n < BLOCKED; n++) responses.push(await cdn.visit(`/wp-${n}.php`, "203.0.113.9"));
  responses.push(await cdn.visit("/cut", "DE"));
  const hits = responses.filter((response) => HIT.test(cacheStatusOf(response))).length;

  const compare = async (): Promise<void> => {
    const { total, urls: paths, countries = [] } = (await cdn.api("/v1/traffic")).json as TrafficResponse;
    const { urls, routes, missed, hosts = [], advice = [] } = (await cdn.api("/v1/top")).json as TopsResponse;
    const { regions, total: ofStatus } = (await cdn.api("/v1/stats")).json as StatsResponse;
    const headers = { authorization: `Bearer ${cdn.cluster.token}` };
    const { text } = await cdn.request(`${cdn.cluster.control}/metrics`, { headers });
    const metrics = [...text.matchAll(/^meridian_requests_total.* (\d+)$/gm)].map(([, n]) => ({ requests: Number(n) }));
    const tables = { total: [total], paths, countries, urls, routes, hosts };
    for (const [name, rows] of Object.entries({ ...tables, regions, metrics }))
      expect(sum(rows.map((row) => row.requests)), name).toBe(responses.length - (name === "urls" ? EXCLUDED : 0));
    for (const [name, rows] of Object.entries(tables)) {
      const hitsIn = rows.map((row) =>
        "hits" in row ? row.hits : row.hitRatio * (row.requests - (row.excluded ?? 0)),
      );
      expect(sum(hitsIn), name).toBe(hits);
      expect(sum(rows.map((row) => row.excluded ?? 0)), name).toBe(name === "urls" ? 0 : EXCLUDED);
    }
    for (const { hitShare } of [ofStatus, ...regions]) expect(hitShare).toBe(hits / (responses.length - EXCLUDED));
    expect(ofStatus.endedAt).toEqual(total.endedAt);
    expect(total.endedAt).toMatchObject({ blocked: BLOCKED, redirected: REDIRECTS, failed: 1, unknown: 0 });
    expect(sum(Object.values(total.endedAt ?? {}))).toBe(responses.length);
    const causes = routes.flatMap((route) => route.causes);
    expect(causes).toContainEqual(expect.objectContaining({ cause: "measurement", misses: 6 }));
    expect(causes.map(({ cause }) => cause)).not.toContain("query");
    expect(missed[0]?.causes[0]?.cause).not.toBe("measurement");
    expect(JSON.stringify(advice)).not.toContain("meridian-probe");
  };
  await vi.waitFor(compare, { timeout: 40_000, interval: 1_000 });
});
