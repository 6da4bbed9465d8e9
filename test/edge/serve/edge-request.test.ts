// The arrows of the edge's state machine that lead past the regions or back to its start. The simulator covers the others.

import { expect, test } from "vitest";
import { addMillis, millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import { edgePorts, serveAt } from "../../fixtures/edge-ports.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";

const NO_ORIGIN = {
  kind: "failure",
  status: 502,
  code: "origin-unreachable",
  detail: "",
  proxyError: "connection_refused",
} as const;

/** A visitor sends a request to an edge whose shards all decline, as during a deployment. */
async function declined(route, more = {}) {
  const { config, now } = new ShardWorld({ ...CONFIG, routes: [{ name: "pages", origin: "shop", ...route }] });
  const calls = { shards: 0, origin: [] };
  const ports = edgePorts(config, "weur", {
    fetchFromShard: async () => {
      calls.shards += 1;
      return { kind: "other-release" };
    },
    fetchFromOrigin: async (request) => {
      calls.origin.push(request);
      return NO_ORIGIN;
    },
    readVersion: async () => config,
    ...more,
  });
  const received = { method: "GET", url: "http://site.test/a", headers: HeadersList.from([["cookie", "basket=1"]]) };
  return { served: await serveAt(new EdgeIsolate(() => now), ports, received), calls };
}

test("a request that no shard can handle yet goes to the origin whole", async () => {
  const { calls } = await declined({});
  const sent = calls.origin.map(({ context, headers }) => [context.passes, headers.get("cookie")]);
  expect(sent).toEqual([[true, "basket=1"]]);
});

test("on a route with residency it fails instead", async () => {
  const { served, calls } = await declined({ residency: ["weur"] });
  expect([served, calls.origin]).toMatchObject([{ kind: "refused", status: 503 }, []]);
});

test("a request whose regions have full disks goes to the origin, unless it is bound to them", async () => {
  const fetchFromShard = async () => ({ kind: "lost", storage: true });
  expect((await declined({}, { fetchFromShard })).calls.origin).toHaveLength(1);
  const { served, calls } = await declined({ residency: ["weur"] }, { fetchFromShard });
  expect([served, calls.origin]).toMatchObject([{ kind: "refused", code: "storage-failed" }, []]);
});

test("a request begins again under each new version, but only four times", async () => {
  let versions = 0;
  const queryVersion = async () => ({ v: 1, version: `version-${++versions}`, content: {} });
  const { served, calls } = await declined({}, { queryVersion });
  expect([served, calls]).toEqual([
    { kind: "refused", status: 503, code: "version-unsettled" },
    { shards: 4, origin: [] },
  ]);
});

test("an open breaker's error that arrives after its lease does not send the request to the origin", async () => {
  const cacheStatus = ["meridian-shard;fwd=miss;detail=origin-breaker-open"];
  const meta = { v: 1, answered: { outcome: "error", by: "none" }, cacheStatus, validFor: 1_000, timings: {} };
  const response = {
    status: 503,
    headers: new HeadersList(),
    body: { kind: "none" },
    meta,
    requestAt: 0,
    responseAt: 0,
  };
  const { served, calls } = await declined({}, { fetchFromShard: async () => ({ kind: "response", response }) });
  expect([served, calls.origin]).toMatchObject([{ response: { status: 503 } }, []]);
});

test.each([
  [{ "cf-mitigated": "challenge" }, 1],
  [{}, 0],
])("a 403 with %j that a shard has not flagged causes %i requests from the edge", async (sent, requests) => {
  const cacheStatus = ["meridian-shard;fwd=uri-miss;fwd-status=403;detail=private"];
  const meta = { v: 1, answered: { outcome: "miss", by: "origin" }, cacheStatus, timings: {} };
  const headers = HeadersList.from(Object.entries(sent));
  const response = { status: 403, headers, body: { kind: "none" }, meta, requestAt: 0, responseAt: 0 };
  const { calls } = await declined({}, { fetchFromShard: async () => ({ kind: "response", response }) });
  expect(calls.origin).toHaveLength(requests);
});

test.each(["GET", "POST"])("a %s probes a lost region, and does not wait for the response", async (method) => {
  const { config, now } = new ShardWorld({ ...CONFIG, regions: { weur: {}, enam: {} } });
  const edge = new EdgeIsolate(() => addMillis(now, millis(60_000)));
  edge.regions.health.failed("weur", now);
  const probe = Promise.withResolvers<boolean>();
  const background: Promise<unknown>[] = [];
  const ports = edgePorts(config, "weur", {
    isAlive: async ({ region }) => region !== "weur" || probe.promise,
    fetchFromShard: async () => ({ kind: "other-release" }),
    fetchFromOrigin: async () => NO_ORIGIN,
    waitUntil: (work) => void background.push(work),
  });
  await serveAt(edge, ports, { method, url: "http://site.test/a", headers: new HeadersList() });
  expect([...edge.regions.health.unhealthy(edge.now())]).toEqual(["weur"]);
  probe.resolve(true);
  await Promise.all(background);
  expect([...edge.regions.health.unhealthy(edge.now())]).toEqual([]);
});
