// What an edge counts for the table of URLs, which meters keep for a day.

import { expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { PATH_LISTS } from "../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { contentOf, countTop, RequestSums } from "../../../edge/observe/count.ts";
import { SERIES_SENT_ALONG } from "../../../edge/observe/counters.worker.ts";
import type { RequestRecord } from "../../../edge/observe/record.ts";
import { Sampler } from "../../../edge/observe/sampler.ts";
import { given, recorded } from "./recorded.ts";

const HIT = { answered: { outcome: "hit", by: "edge" } } as const;
const at = (path: string) => ({ url: `https://shop.example${path}` });

function countersOf(records: readonly RequestRecord[], region: RegionId = "weur"): Counters {
  const counters = new Counters("test", region);
  const sums = new RequestSums(counters);
  for (const record of records) sums.add(record);
  sums.flush();
  return counters;
}

test("every request of a burst is counted, and neither its query nor its client is recorded", () => {
  const burst = Array.from({ length: 5_000 }, (_, index) => recorded(at(`/a?utm_source=${index}`), HIT));
  const search = recorded(at("/search?q=secret"), { ...given({}), status: 500 });
  const { tops } = countersOf([...burst, search]);
  expect(tops.paths).toMatchObject({
    "https://shop.example/a": { requests: 5_000, millis: 10_000, causes: {} },
    "https://shop.example/search?": { requests: 1, latest: { status: 500 } },
  });
  expect(Object.keys(tops.failures ?? {})).toEqual(["https://shop.example/search?"]);
  expect(JSON.stringify(tops)).not.toMatch(/secret|utm_|203\.0\./);
});

test("a region outside a route's residency learns of no URL, also if no region has responded", () => {
  const failed = recorded(at("/eu/records"), {
    status: 503,
    code: "regions-lost",
    answered: { outcome: "error", by: "none" },
  });
  expect(countersOf([failed], "apac").tops).toEqual({});
  expect(Object.keys(countersOf([failed], "weur").tops.failures ?? {})).toHaveLength(1);
});

test("a visitor in a waiting room is no failure", () => {
  const waiting = recorded(at("/tickets"), {
    status: 503,
    code: "waiting",
    answered: { outcome: "refused", by: "none" },
  });
  expect(countersOf([waiting]).tops.failures).toBeUndefined();
});

test("one slow page and one failure are retained among more URLs than fit", () => {
  const crawl = (from: number) =>
    Array.from({ length: PATH_LISTS.paths }, (_, index) => recorded(at(`/${from + index}`), given({})));
  const slow = recorded(at("/slow"), { ...given({}), respondedAt: epochMillis(900) });
  const failing = recorded(at("/api"), { ...given({}), status: 500 });
  const { paths = {}, failures = {} } = countersOf([...crawl(0), slow, failing, ...crawl(10_000)]).tops;
  expect(Object.keys(paths).length).toBeLessThanOrEqual(PATH_LISTS.paths);
  expect(paths["https://shop.example/slow"]).toMatchObject({ requests: 1, millis: 899 });
  expect(Object.keys(failures)).toEqual(["https://shop.example/api"]);
});

const TOKEN = "5f4dcc3b5aa765d61d8327deb882cf99";
const SCOUT = { cacheStatus: ["meridian-shard;fwd=uri-miss;detail=scout"] };

test.each([
  ["a hit", HIT, TOKEN],
  [
    "a first visit with the origin's lifetime",
    given(SCOUT, { "content-type": "text/html", "cache-control": "max-age=60" }),
    TOKEN,
  ],
  ["a first visit of a file", given(SCOUT, { "content-type": "image/png" }), TOKEN],
  ["a first visit of a page that only its route gives a lifetime", given(SCOUT, { "content-type": "text/html" }), "…"],
  [
    "a private page",
    given({ cacheStatus: ["meridian-shard;fwd=uri-miss;detail=private"] }, { "cache-control": "private, max-age=60" }),
    "…",
  ],
  ["an error", { ...given(SCOUT, { "cache-control": "max-age=60" }), status: 404 }, "…"],
])("a random segment is recorded only if its response is shared: %s", (_, response, segment) => {
  expect(Object.keys(countersOf([recorded(at(`/a/${TOKEN}`), response)]).tops.paths ?? {})).toEqual([
    `https://shop.example/a/${segment}`,
  ]);
});

test("no list has the secret of a link whose page has neither a hit nor a lifetime from the origin", () => {
  const [tops, sampler] = [{}, new Sampler()];
  const responses = [
    ["detail=no-store", "no-store"],
    ["detail=private", "private, max-age=60"],
    ["detail=scout", "max-age=0"],
    ["stored", "max-age=0"],
  ].map(([outcome, directives = ""]) =>
    given(
      { cacheStatus: [`meridian-shard;fwd=uri-miss;${outcome}`] },
      { "content-type": "text/html", "cache-control": directives },
    ),
  );
  for (const method of ["GET", "POST", "PUT", "PURGE"])
    for (const status of [200, 302, 403, 500])
      for (const path of [`/${TOKEN}`, `/reset/${TOKEN}`, `/a?key=${TOKEN}`, `/shop;jsessionid=${TOKEN}`]) {
        const headers = { referer: `https://shop.example${path}` };
        for (const response of responses)
          countTop(tops, recorded({ ...at(path), method, headers }, { ...response, status }), sampler);
      }
  expect(Object.keys(tops)).toEqual(
    expect.arrayContaining(["urls", "missed", "misses", "writes", "refusals", "refused"]),
  );
  expect(JSON.stringify(tops)).not.toContain(TOKEN);
});

test("an edge with more counters than fit into a push still sends its times", () => {
  const routes = Array.from({ length: SERIES_SENT_ALONG }, (_, index) => recorded({}, { ...HIT, route: `r${index}` }));
  const push = countersOf(routes).takeDeltas(0, SERIES_SENT_ALONG);
  expect(Object.keys(push?.deltas.distributions ?? {})).toEqual(["meridian_time_to_first_byte_seconds|edge"]);
});

test.each([
  ["GET", "/about", "*/*", 200, "text/html; charset=utf-8", "page"],
  ["GET", "/about", "text/html,*/*", 304, undefined, "page"],
  ["GET", "/users/vue.js", "*/*", 200, "text/html", "page"],
  ["GET", "/app.js?v=2", "*/*", 304, undefined, "file"],
  ["GET", "/gone.png", "text/html", 404, "text/html", "file"],
  ["GET", "/avatar/7", "*/*", 200, "image/webp", "file"],
  ["GET", "/api/stock", "text/html", 200, "application/json", "other"],
  ["GET", "/api/stock", "application/json", 500, "text/html", "other"],
  ["POST", "/cart", "text/html", 200, "text/html", "other"],
])("%s %s for %s, with the status %i and %s, counts as %s", (method, path, accept, status, type, content) => {
  const response = { ...given({}, type === undefined ? {} : { "content-type": type }), status };
  expect(contentOf(recorded({ ...at(path), method, headers: { accept } }, response))).toBe(content);
});

test.each([301, 403, 429, 502])("an edge's own %i counts for its route, and evicts no URL from `top`", (status) => {
  const refusal = { status, answered: { outcome: "refused", by: "edge" } } as const;
  const scan = Array.from({ length: 1_000 }, (_, index) => recorded(at(`/scan/${index}`), refusal));
  const { tops } = new Counters("test", "weur");
  for (const record of [recorded(at("/a"), given(HIT)), ...scan]) countTop(tops, record, new Sampler());
  expect(Object.keys(tops.urls ?? {})).toEqual(["https://shop.example/a"]);
  expect(tops.routes?.all?.requests).toBe(1_001);
});
