// GET /v1/traffic: all regions together, as totals, as a series without gaps, and by URL.

import { expect, test } from "vitest";
import type { TopCounts } from "../../../../config/runtime/metrics/push-schemas.ts";
import { PATH_CHARACTERS } from "../../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import type { TrafficResponse } from "../../../../control-plane/api/observe/traffic.ts";
import { Deployment } from "../deployment.ts";

const traffic = async (world: Deployment): Promise<TrafficResponse> =>
  (await (await world.request("/v1/traffic", { as: "read" })).json()) as TrafficResponse;

const counts = (world: Deployment, requests: number, status = 200, more: Partial<TopCounts> = {}): TopCounts => ({
  requests,
  causes: {},
  before: 0,
  latest: { at: world.time, status, content: "page" },
  ...more,
});

test("regions are added up, pages and files stay apart, and an origin's 5xx are its errors", async () => {
  const world = await Deployment.start();
  const url = "https://shop.example/a";
  const counters = {
    "meridian_requests_total|edge|hit|2xx|all": 6,
    "meridian_requests_total|origin|bypass|5xx|all": 4,
    "meridian_content_requests_total|file|yes": 6,
    "meridian_content_requests_total|page|no": 4,
    "meridian_origin_requests_total|site|5xx": 3,
    "meridian_origin_failures_total|site|connect": 1,
    "meridian_client_bytes_total|all": 500,
    "meridian_origin_bytes_total|site": 40,
    "meridian_origin_unsized_responses_total|site": 1,
  };
  const causes = { "origin-error": 3, new: 1 };
  const tops = {
    paths: { [url]: counts(world, 5, 500, { causes, millis: 1_000 }) },
    failures: { [url]: counts(world, 4, 500, { causes }) },
  };
  for (const region of ["weur", "enam"] as const) world.measure(region, { counters }, tops);
  world.meter("apac").reachable = false;
  const response = await traffic(world);
  expect(response.total).toMatchObject({ requests: 20, hits: 12, errors: 8, originRequests: 8, originErrors: 8 });
  expect(response.total).toMatchObject({ clientBytes: 1_000, clientUnsized: 0, originBytes: 80, originUnsized: 2 });
  expect([response.total.pages, response.total.files]).toEqual([
    { requests: 8, hits: 0 },
    { requests: 12, hits: 12 },
  ]);
  expect(response.urls).toMatchObject([
    {
      url,
      requests: 10,
      hits: 2,
      errors: 8,
      meanMillis: 200,
      mainCause: { cause: "origin-error" },
      latestError: { status: 500 },
    },
  ]);
  expect(response.missing).toEqual(["apac"]);
});

test("an origin's requests and errors include abandoned pages, and unsent requests stand apart", async () => {
  const world = await Deployment.start();
  const counters = {
    "meridian_origin_requests_total|site|2xx": 1,
    "meridian_origin_failures_total|site|timeout": 2,
    "meridian_origin_failures_total|site|abandoned": 4,
    "meridian_origin_failures_total|site|rejected": 8,
  };
  world.measure("weur", { counters });
  const { total, series } = await traffic(world);
  for (const figures of [total, series.at(-1)])
    expect(figures).toMatchObject({ originRequests: 7, originErrors: 6, originUnsent: 8 });
});

test("the series has minutes at first, and quarters once the traffic is older than an hour", async () => {
  const world = await Deployment.start();
  world.measure("weur", { counters: { "meridian_requests_total|edge|hit|2xx|all": 6 } });
  const requestsAfter = async (minutes: number) => {
    world.time = epochMillis(world.time + minutes * 60_000);
    const { spanSeconds, series } = await traffic(world);
    return [spanSeconds, series.length, series.findIndex(({ requests }) => requests === 6)];
  };
  expect(await requestsAfter(0)).toEqual([60, 15, 14]);
  expect(await requestsAfter(30)).toEqual([60, 31, 0]);
  expect(await requestsAfter(570)).toEqual([900, 41, 0]);
});

test("a failing URL has a row although the list of paths has dropped it, and a cut name is marked", async () => {
  const world = await Deployment.start();
  const long = "https://shop.example/".padEnd(2 * PATH_CHARACTERS, "a");
  world.measure(
    "weur",
    {},
    { paths: { [long]: counts(world, 9) }, failures: { "https://shop.example/b": counts(world, 2, 502) } },
  );
  expect((await traffic(world)).urls).toMatchObject([
    { url: `${long.slice(0, PATH_CHARACTERS)}…` },
    { url: "https://shop.example/b", requests: 2, errors: 2 },
  ]);
});

test("the site is the host with the most requests that succeeded", async () => {
  const world = await Deployment.start();
  const paths = {
    "https://scanner.example/": counts(world, 99, 404),
    "https://blog.example/": counts(world, 5),
    "https://shop.example/a": counts(world, 3),
    "https://shop.example/b": counts(world, 3, 304),
  };
  world.measure("weur", {}, { paths });
  expect((await traffic(world)).sites).toEqual(["https://shop.example", "https://blog.example"]);
});

test("a token limited to hosts learns of no other host's URLs", async () => {
  const world = await Deployment.withReaderOf("shop.example");
  const paths = { "https://shop.example/a?": counts(world, 1), "https://bank.example/b": counts(world, 2) };
  world.measure("weur", {}, { paths, failures: paths });
  const response = await traffic(world);
  expect(response.urls.map(({ url }) => url)).toEqual(["https://shop.example/a?"]);
  expect(JSON.stringify(response)).not.toContain("bank");
});
