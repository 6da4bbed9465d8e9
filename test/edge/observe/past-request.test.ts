// What is stored of a request for a week, and how it reaches the meter with the counts.

import { describe, expect, test } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { PAST_PER_MINUTE } from "../../../config/runtime/metrics/past-requests.ts";
import { decodePush } from "../../../control-plane/meter/push.ts";
import { SERIES_SENT_ALONG } from "../../../edge/observe/counters.worker.ts";
import { pastRequestOf } from "../../../edge/observe/past-request.ts";
import { Chances } from "../../sim/chance.ts";
import { given, recorded } from "./recorded.ts";

const PAGE = "https://shop.example/a";
const SECRET = "9f8e7d6c5b4a39281706f5e4d3c2b1a0";
const REFUSAL = { status: 403, answered: { outcome: "refused", by: "none" }, code: "country-denied" } as const;
const HIT = given({ answered: { outcome: "hit", by: "edge" }, bornAt: 1 }, { etag: '"v1"' });
const BROWSER = { headers: { "user-agent": "Firefox/140" } };

const stored = (request, response = {}, region = "weur") => pastRequestOf(recorded(request, response), region);

test("a refusal is stored with its code", () => {
  expect(stored({}, REFUSAL)).toMatchObject({ host: "shop.example", path: "/a", status: 403, cause: "country-denied" });
});

test("a cached response says which copy it was", () => {
  expect(stored({}, HIT)).toMatchObject({ outcome: "hit", by: "edge", etag: '"v1"', fetchedAt: 1 });
});

test.each([
  ["a path", `${PAGE}/reset/${SECRET}`, HIT],
  ["a cached response's query", `${PAGE}?token=${SECRET}`, HIT],
  ["a signature", `${PAGE}?b=1&meridian-signature=${SECRET}`, HIT],
  ["a key in Cache-Status", PAGE, given({ cacheStatus: [`meridian-shard;hit;key="/a?token=${SECRET}"`] })],
])("a secret in %s is not stored", (_where, url, response) => {
  expect(JSON.stringify(stored({ url }, response))).not.toContain(SECRET);
});

test("only a cached response keeps its query", () => {
  const url = `${PAGE}?name=anna`;
  expect([stored({ url }, HIT).path, stored({ url }, given({})).path]).toEqual(["/a?name=anna", "/a?…"]);
});

test("a client is at most its network, and without clients there is no agent", () => {
  const network = { client: "203.0.113.0/24", agent: "Firefox/140" };
  expect(stored({ ...BROWSER, tailClients: "full" })).toMatchObject(network);
  expect(stored({ ...BROWSER, tailClients: "none" })).toMatchObject({ client: undefined, agent: undefined });
});

test("a resident request has no client or agent, and no path outside its regions", () => {
  const request = { ...BROWSER, url: "https://shop.example/eu/a" };
  expect(stored(request, HIT)).toMatchObject({ path: "/eu/a", client: undefined, agent: undefined });
  expect(stored(request, HIT, "apac")).toMatchObject({ path: "/…", etag: undefined });
});

test("a request without a route has no path, because it may be a resident one", () => {
  const unrouted = recorded({ url: `${PAGE}?${"a".repeat(100_000)}` }, REFUSAL);
  expect([unrouted.request.admitted.kind, pastRequestOf(unrouted, "weur").path]).toEqual(["refused", "/…"]);
});

test("a client cannot make a record long", () => {
  const request = { url: `${PAGE}/${"ab/".repeat(2_000)}`, headers: { "user-agent": "ä".repeat(5_000) } };
  expect(JSON.stringify(stored(request, HIT)).length).toBeLessThan(800);
});

describe("on the way to the meter", () => {
  function countersWith(statuses): Counters {
    const chance = new Chances(1).of("ids");
    const counters = new Counters("an-edge-isolate", "weur");
    for (const status of statuses) {
      const requestId = chance
        .between(0, 2 ** 32 - 1)
        .toString(16)
        .padStart(32, "0");
      counters.requests.add(stored({ requestId }, { status }));
    }
    return counters;
  }

  test("a request passes a shard unchanged, and once although its push is repeated", () => {
    const push = countersWith([403]).takeDeltas(0);
    const shard = new Counters("a-shard-isolate", "weur");
    shard.add(push);
    shard.add(push);
    const sent = JSON.parse(JSON.stringify(push.requests));
    expect(sent).toHaveLength(1);
    expect(decodePush(JSON.stringify(shard.takeDeltas())).push.requests).toEqual(sent);
  });

  test("an unreadable request costs no counts", () => {
    const counters = countersWith([403]);
    counters.count("meridian_client_bytes_total", { route: "all" });
    const push = counters.takeDeltas();
    const decoded = decodePush(JSON.stringify({ ...push, requests: [{ status: "none" }] }));
    expect(decoded.push).toMatchObject({ deltas: push.deltas, requests: [] });
  });

  test("a flood of refusals is bounded, and neither displaces nor delays a server error", () => {
    const flood = new Array(1_000).fill(429);
    const statuses = [200, ...flood, 502, ...flood];
    const sentAlong = countersWith(statuses).takeDeltas(0, SERIES_SENT_ALONG).requests;
    expect(sentAlong[0]).toMatchObject({ status: 502, weight: 1 });
    expect(JSON.stringify(sentAlong).length).toBeLessThan(8_500);
    expect(countersWith(statuses).takeDeltas().requests.length).toBeLessThanOrEqual(PAST_PER_MINUTE.clientError + 2);
  });

  test("the weights of a sample add up to about its requests", () => {
    const { requests } = countersWith(new Array(20_000).fill(502)).takeDeltas();
    const estimate = requests.reduce((sum, { weight }) => sum + weight, 0);
    expect(requests.length).toBeLessThanOrEqual(PAST_PER_MINUTE.failure);
    expect(Math.abs(estimate - 20_000)).toBeLessThan(3_000);
  });
});
