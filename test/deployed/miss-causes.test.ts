// A known mix of misses against every response that the dashboard's views, `status` and `top` read, with the deployed
// script on virtual time. The expected figures come from the mix, and use none of the product's rules.

import { describe, expect, test } from "vitest";
import type { TopsResponse } from "../../control-plane/api/observe/top.ts";
import type { TrafficResponse } from "../../control-plane/api/observe/traffic.ts";
import { page, SITE_URL, type Visitor, WholeSite } from "./whole-site.node.ts";

interface Kind {
  readonly count: number;
  readonly status?: number;
  readonly headers?: Record<string, string>;
  readonly query?: string;
  readonly visitor?: Visitor;
}

/** By cause, in the order in which they are sent. The rarest come last, when all others have been counted. */
const MIX: Record<string, Kind> = {
  "no-store": { count: 5, headers: { "cache-control": "no-store" } },
  private: { count: 6, headers: { "cache-control": "private" } },
  new: { count: 7 },
  query: { count: 8, query: "?colour=green" },
  "set-cookie": { count: 9, headers: { "set-cookie": "sid=1" } },
  vary: { count: 10, headers: { vary: "*" } },
  "origin-error": { count: 11, status: 500, headers: { "cache-control": "no-store" } },
  "no-freshness": { count: 12, headers: { "cache-control": "max-age=0" } },
  bypass: { count: 4, visitor: { method: "POST", body: "a=1" } },
  "bypass-cookie": { count: 3, visitor: { headers: { cookie: "member=1" } } },
  "header-token": { count: 2, headers: { "x-auth-token": "4f1c9a0b7d2e4f1c9a0b7d2e" } },
  "too-many-tags": {
    count: 1,
    headers: { "surrogate-key": Array.from({ length: 1001 }, (_, n) => `t${n}`).join(" ") },
  },
};
const HITS = 13;

const regions = { enam: { shards: 1 } };
const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const read = async <Body>(site: WholeSite, path: string): Promise<Body> => JSON.parse(await site.text(path));

/** The table "Miss causes": the sum over all routes. */
function missCauses({ routes }: TopsResponse): Record<string, number> {
  const causes = routes.flatMap((route) => route.causes);
  const alike = [...Map.groupBy(causes, ({ cause }) => cause)];
  return Object.fromEntries(alike.map(([cause, rows]) => [cause, sum(rows.map(({ misses }) => misses))]));
}

/** The sum of a Prometheus counter's series whose labels include `label`. */
function counter(metrics: string, name: string, label = ""): number {
  const lines = metrics.split("\n").filter((line) => line.startsWith(`${name}{`) && line.includes(label));
  return sum(lines.map((line) => Number(line.split(" ").at(-1))));
}

describe.each(["one", "thirty"] as const)("in the world %s", (world) => {
  test("every figure of a mix with twelve causes of misses is the count of what was sent", async () => {
    const site = new WholeSite({
      world,
      config: { regions, routes: [{ name: "all", origin: "site", bypassCookies: ["member"] }] },
      respond({ url }) {
        const { headers, status } = MIX[new URL(url).pathname.split("/")[1] ?? ""] ?? expect.unreachable();
        return page("a page", headers, status);
      },
    });
    const causeByUrl: Record<string, string> = {};
    for (const [cause, { count, query = "", visitor }] of Object.entries(MIX)) {
      for (let index = 0; index < count; index++) {
        await site.get(`/${cause}/page-${index}${query}`, visitor);
        await site.pass(1_000);
        causeByUrl[`${SITE_URL}/${cause}/page-${index}${query.slice(0, 1)}`] = cause;
      }
    }
    await site.steadily(HITS, 500, () => site.visit("/new/page-0"));
    await site.pass(90_000);
    const requests = Object.keys(causeByUrl).length + HITS;
    const errors = MIX["origin-error"]?.count ?? 0;
    const hitRatio = expect.closeTo(HITS / requests, 3);
    const originRequests = site.fetched.length;

    const top = await read<TopsResponse>(site, "/v1/top");
    expect(missCauses(top)).toEqual(Object.fromEntries(Object.entries(MIX).map(([name, { count }]) => [name, count])));
    expect(top.routes).toMatchObject([{ name: "all", requests, hitRatio }]);
    expect(top.hosts).toMatchObject([{ requests, hitRatio, errors, clientErrors: 0 }]);
    expect(top.urls[0]).toMatchObject({ name: `${SITE_URL}/new/page-0`, requests: HITS + 1, causes: [{ misses: 1 }] });

    const traffic = await read<TrafficResponse>(site, "/v1/traffic?hours=1&limit=100");
    const totals = { requests, hits: HITS, errors, originRequests };
    expect(traffic.total).toMatchObject({ ...totals, endedAt: { origin: requests - HITS, failed: 0 } });
    for (const figure of ["requests", "hits", "errors", "originRequests"] as const)
      expect(sum(traffic.series.map((span) => span[figure])), figure).toBe(totals[figure]);
    expect(traffic.countries).toMatchObject([{ requests, hits: HITS }]);
    expect(Object.fromEntries(traffic.urls.map(({ url, mainCause }) => [url, mainCause?.cause]))).toEqual(causeByUrl);
    for (const figure of ["requests", "hits", "errors"] as const)
      expect(sum(traffic.urls.map((url) => url[figure])), figure).toBe(totals[figure]);

    const errorRatio = expect.closeTo(errors / requests, 3);
    const summary = { requests, hitShare: hitRatio, errorRatio, originRequests };
    expect(await read(site, "/v1/stats")).toMatchObject({ total: summary, regions: [summary] });

    const metrics = await site.text("/metrics");
    expect(counter(metrics, "meridian_requests_total")).toBe(requests);
    expect(counter(metrics, "meridian_requests_total", 'outcome="hit"')).toBe(HITS);
  });

  test.each([500, 429])(
    "a crowd that shares a %i gets no hits, is coalesced, and does not blame Meridian",
    async (status) => {
      const respond = (_: Request, site: WholeSite) => site.wait(1_000).then(() => new Response("no", { status }));
      const site = new WholeSite({ world, config: { regions }, respond });
      const visits = await site.steadily(20, 0, () => site.visit("/news"));
      await site.pass(90_000);
      const followers = visits.filter(({ headers }) => headers.get("cache-status")?.includes("collapsed")).length;
      expect(followers).toBeGreaterThan(10);

      const total = { requests: 20, hitRatio: 0, coalescedFollowers: followers, endedAt: { origin: 20, failed: 0 } };
      expect(await read(site, "/v1/stats")).toMatchObject({ total });
      expect(await read(site, "/v1/traffic?hours=1")).toMatchObject({ total: { hits: 0 }, urls: [{ hits: 0 }] });
      const top = await read<TopsResponse>(site, "/v1/top");
      expect(top.routes).toMatchObject([{ requests: 20, hitRatio: 0 }]);
      expect(missCauses(top)).toEqual({ "origin-error": 20 });
    },
  );
});

test("the misses of all routes are listed, also beyond the length of the other lists", async () => {
  const routes = Array.from({ length: 60 }, (_, n) => ({ name: `r${n}`, match: { paths: [`/${n}`] }, origin: "site" }));
  const site = new WholeSite({ world: "one", config: { regions, routes } });
  await site.steadily(routes.length, 500, (index) => site.visit(`/${index}`));
  await site.pass(90_000);
  expect(missCauses(await read(site, "/v1/top"))).toEqual({ new: routes.length });
});

test("a route whose only region is drained is served from it, while the others move", async () => {
  const eu = { name: "eu", match: { paths: ["/eu/*"] }, origin: "site", residency: ["weur"] };
  const site = await WholeSite.start({
    world: "one",
    config: { routes: [eu, { name: "all", origin: "site", residency: false }] },
  });
  await site.text("/v1/regions/weur/drain", {});
  await site.pass(5_000);
  const servedIn = async (path: string): Promise<Set<string>> => {
    const visits = await site.steadily(12, 1_000, (index) => site.visit(`${path}${index}`, { from: "AMS" }));
    return new Set(visits.map(({ status, headers }) => `${status} ${headers.get("meridian-region")}`));
  };
  expect(await servedIn("/eu/")).toEqual(new Set(["200 weur"]));
  expect(await servedIn("/other/")).toEqual(new Set(["200 enam"]));
});
