// What a lifetime from the route means for the copy in a visitor's browser.

import { expect, test } from "vitest";
import { deliver } from "../../../edge/serve/deliver.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const DATE = "Thu, 01 Jan 1970 00:00:00 GMT";
const PAGE = { "content-type": "text/html", "last-modified": DATE };
const BY_DATE = { "if-modified-since": DATE };

test.each([
  [{ pageSeconds: 300 }, {}, BY_DATE, 200],
  [{ defaultSeconds: 300 }, {}, BY_DATE, 200],
  [{ edgeSeconds: 300 }, { etag: '"a"' }, BY_DATE, 200],
  [{ pageSeconds: 300 }, { etag: '"a"' }, { ...BY_DATE, "if-none-match": '"a"' }, 304],
  [{ pageSeconds: 300 }, { "accept-ranges": "bytes" }, BY_DATE, 304],
  [{ pageSeconds: 300 }, { "cache-control": "max-age=60" }, BY_DATE, 304],
  [{ defaultSeconds: 300 }, { "content-type": "application/rss+xml" }, BY_DATE, 304],
])("under %j, a page with %j responds to %j with %i", async (ttl, headers, conditions, status) => {
  const cdn = new TwoTiers({ ttl }, () => ({ headers: { ...PAGE, ...headers }, body: "<!doctype html><p>Guest" }));
  const edge = cdn.newEdge();
  for (const _ of [1, 2, 3, 4]) await cdn.get("/", BROWSER, "GET", { edge });
  for (const [tier, from] of Object.entries({ edge: { edge }, shard: {} })) {
    const got = await cdn.get("/", { ...BROWSER, ...conditions }, "GET", from);
    expect(got).toMatchObject({ status, cache: expect.stringContaining(`${tier};hit`) });
  }
});

test.each([
  [{ edgeSeconds: 300 }, ["0", "7"]],
  [{}, ["7200", "7207"]],
])("under %j, two hours in a host's cache give a first visit and a hit the ages %j", async (ttl, ages) => {
  const headers = { "content-type": "text/css", "cache-control": "max-age=86400", age: "7200", date: DATE };
  const cdn = new TwoTiers({ ttl }, () => ({ headers }));
  for (const age of ages) {
    const { response } = await cdn.get("/a.css", BROWSER);
    const { request } = cdn.records.at(-1);
    const ports = { record: () => undefined };
    const sent = deliver(request, request, { ...response, kind: "response" }, cdn.newEdge(), ports).headers;
    expect([sent.get("age"), sent.get("date") === DATE]).toEqual([age, ttl.edgeSeconds === undefined]);
    await cdn.pass(7_000);
  }
});
