// What an edge counts for the table of URLs, which meters keep for a day.

import { expect, test } from "vitest";
import { Tally } from "../../../config/runtime/metrics/tally.ts";
import { PATH_LISTS } from "../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { contentOf } from "../../../edge/observe/content.ts";
import { RequestSums } from "../../../edge/observe/count.ts";
import type { RequestRecord } from "../../../edge/observe/record.ts";
import { SERIES_SENT_ALONG } from "../../../edge/observe/tally.worker.ts";
import { given, recorded } from "./recorded.ts";

const HIT = { answered: { outcome: "hit", by: "edge" } } as const;
const at = (path: string) => ({ url: `https://shop.example${path}` });

function tallyOf(records: readonly RequestRecord[], region: RegionId = "weur"): Tally {
  const tally = new Tally("test", region);
  const sums = new RequestSums(tally);
  for (const record of records) sums.add(record);
  sums.flush();
  return tally;
}

test("every request of a burst is counted, and neither its query nor its client is kept", () => {
  const burst = Array.from({ length: 5_000 }, (_, index) => recorded(at(`/a?utm_source=${index}`), HIT));
  const search = recorded(at("/search?q=secret"), { ...given({}), status: 500 });
  const { tops } = tallyOf([...burst, search]);
  expect(tops.paths).toMatchObject({
    "https://shop.example/a": { requests: 5_000, millis: 10_000, causes: {} },
    "https://shop.example/search?": { requests: 1, latest: { status: 500 } },
  });
  expect(Object.keys(tops.failures ?? {})).toEqual(["https://shop.example/search?"]);
  expect(JSON.stringify(tops)).not.toMatch(/secret|utm_|203\.0\./);
});

test("a region outside a route's residency learns of no URL, also if no region has answered", () => {
  const failed = recorded(at("/eu/records"), {
    status: 503,
    code: "no-region",
    answered: { outcome: "error", by: "none" },
  });
  expect(tallyOf([failed], "apac").tops).toEqual({});
  expect(Object.keys(tallyOf([failed], "weur").tops.failures ?? {})).toHaveLength(1);
});

test("a visitor in a waiting room is no failure", () => {
  const waiting = recorded(at("/tickets"), {
    status: 503,
    code: "waiting",
    answered: { outcome: "refused", by: "none" },
  });
  expect(tallyOf([waiting]).tops.failures).toBeUndefined();
});

test("one slow page and one failure are kept among more URLs than fit", () => {
  const crawl = (from: number) =>
    Array.from({ length: 3 * PATH_LISTS.paths }, (_, index) => recorded(at(`/${from + index}`), HIT));
  const slow = recorded(at("/slow"), { ...given({}), answeredAt: epochMillis(900) });
  const failing = recorded(at("/api"), { ...given({}), status: 500 });
  const { paths = {}, failures = {} } = tallyOf([...crawl(0), slow, failing, ...crawl(1_000)]).tops;
  expect(Object.keys(paths)).toHaveLength(PATH_LISTS.paths);
  expect(paths["https://shop.example/slow"]).toMatchObject({ requests: 1, millis: 899 });
  expect(Object.keys(failures)).toEqual(["https://shop.example/api"]);
});

test("an edge with more counters than fit into a push still sends its times", () => {
  const routes = Array.from({ length: SERIES_SENT_ALONG }, (_, index) => recorded({}, { ...HIT, route: `r${index}` }));
  const push = tallyOf(routes).takeDeltas(0, SERIES_SENT_ALONG);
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
])("%s %s for %s, answered with %i and %s, counts as %s", (method, path, accept, status, type, content) => {
  const response = { ...given({}, type === undefined ? {} : { "content-type": type }), status };
  expect(contentOf(recorded({ ...at(path), method, fields: { accept } }, response))).toBe(content);
});
