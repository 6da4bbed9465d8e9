// Measuring against a fake deployment: the requests, the counts, and the notes. Times are not tested, since they depend
// on the machine.

import { brotliCompressSync, gzipSync, zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { LATENCY_LIMITS } from "../../../control-plane/latency/limits.ts";
import { type MeasureOptions, measure } from "../../../control-plane/latency/measure.node.ts";
import type { ProbePlace } from "../../../control-plane/latency/places.ts";
import { Prober } from "../../../control-plane/latency/probe.node.ts";
import type { LatencyReport } from "../../../control-plane/latency/report.ts";
import { inspectTarget } from "../../../control-plane/latency/target.node.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { FakeDeployment } from "./fake-deployment.ts";

const JAPAN: ProbePlace = { name: "Japan", from: "JP" };
const OHIO: ProbePlace = { name: "Ohio", from: "40,-83" };

let deployment: FakeDeployment;
beforeEach(() => {
  deployment = new FakeDeployment();
});
afterEach(() => deployment.stop());

describe("a measurement of edges with copies", () => {
  /** Time passes only while the measurement waits. */
  async function measured(lastFor: number, more: Partial<MeasureOptions> = {}): Promise<LatencyReport> {
    let time = millis(0);
    const until = async (at: Millis): Promise<void> => {
      time = at;
    };
    const clock = { now: () => time, until };
    const { cdn } = await deployment.start({ places: true, leases: { now: clock.now, lastFor } });
    const options = { path: "/", places: [JAPAN, OHIO], clients: "placed", samples: 14, concurrency: 1 } as const;
    return measure({ origin: cdn, ...options, clock, onProgress: () => undefined, ...more });
  }

  it("tells a visit's first request from the rest of its page", async () => {
    const report = await measured(SHARD_LIMITS.sentValidMillis);
    for (const { series } of report.places) {
      expect(series.warm?.hitsFrom).toEqual({ edge: 14, confirmed: 0, region: 0 });
      expect(series.first).toMatchObject({ count: 12, hitsFrom: { edge: 0, confirmed: 12, region: 0 } });
    }
    expect(report.notes.join(" ")).not.toContain("edge");
  });

  it("says so if a longer lease let the cache serve the first requests", async () => {
    expect((await measured(30_000)).notes.join(" ")).toContain("24 of 24 first requests were hits at the edge");
  });

  it("says so if no lease has lasted for the rest of a page", async () => {
    expect((await measured(0)).notes.join(" ")).toContain("28 of 28 warm requests went to the region");
  });

  it("has no visits at a fixed rate, and says that first requests may be slower", async () => {
    const report = await measured(30_000, { perSecond: 5 });
    expect(Object.keys(report.places[0]?.series ?? {})).toEqual(["cold", "warm"]);
    expect(report.notes.join(" ")).toContain("which this run did not measure");
  });
});

describe("a measurement", () => {
  it("reports region, hits and counts for each place, cold, warm and direct", async () => {
    const { cdn, origin } = await deployment.start({ places: true });
    const progress: number[] = [];
    const report = await measure({
      origin: cdn,
      directOrigin: origin,
      path: "/page?a=b",
      places: [JAPAN, OHIO],
      clients: "placed",
      samples: 3,
      concurrency: 2,
      onProgress: (done, total) => progress.push(total - done),
    });
    expect(report.places.map(({ region }) => region)).toEqual(["apac", "enam"]);
    for (const { series } of report.places) {
      expect(series.cold).toMatchObject({
        count: 3,
        errors: 0,
        outcomes: { miss: 3 },
        serverTimingP50: { origin: expect.any(Number) },
      });
      expect(series.warm).toMatchObject({ count: 3, errors: 0, outcomes: { hit: 3 } });
      expect(series.direct).toMatchObject({ count: 3, errors: 0 });
      expect(series.cold?.timeToFirstByte?.min).toBeGreaterThan(0);
    }
    expect(report).toMatchObject({
      url: `${cdn}/page?a=b`,
      directUrl: `${origin}/page?a=b`,
      samples: 3,
      clients: "placed",
    });
    // Two places, three kinds, three counted rounds and one for warming up.
    expect(progress).toEqual(Array.from({ length: 24 }, (_, index) => 23 - index));
  });

  it("uses a unique URL for every cold probe, and the same one for every warm one", async () => {
    const { cdn, origin } = await deployment.start({ places: true });
    await measure({
      origin: cdn,
      directOrigin: origin,
      path: "/p?a=b",
      places: [JAPAN],
      clients: "placed",
      samples: 5,
      concurrency: 1,
      onProgress: () => undefined,
    });
    const cold = deployment.requests.map(({ url }) => url).filter((url) => url !== "/p?a=b");
    expect(cold).toHaveLength(6);
    expect(new Set(cold).size).toBe(6);
    for (const url of cold) expect(url).toMatch(/^\/p\?a=b&meridian-probe=[0-9a-f]{12}-\d+$/);
    expect(new Set(deployment.directRequests)).toEqual(new Set(["/p?a=b"]));
  });

  it("notes cold probes that were not cold", async () => {
    const { cdn } = await deployment.start({ places: true, keepsQuery: false });
    const report = await measure({
      origin: cdn,
      path: "/",
      places: [JAPAN],
      clients: "placed",
      samples: 2,
      concurrency: 1,
      onProgress: () => undefined,
    });
    expect(report.notes.join()).toContain('"cold" is not cold');
    expect(report.places[0]?.series).not.toHaveProperty("direct");
  });

  it("sends no place if clients are not placed", async () => {
    const { cdn } = await deployment.start({ places: false });
    await measure({
      origin: cdn,
      path: "/",
      places: [{ name: "here" }],
      clients: "here",
      samples: 1,
      concurrency: 1,
      onProgress: () => undefined,
    });
    expect(deployment.requests.every(({ from }) => from === undefined)).toBe(true);
  });

  it("continues after failed probes, and counts them", async () => {
    const { cdn } = await deployment.start({
      places: true,
      breaks: (request) => request.headers["meridian-from"] === "JP",
    });
    const report = await measure({
      origin: cdn,
      path: "/",
      places: [JAPAN, OHIO],
      clients: "placed",
      samples: 2,
      concurrency: 1,
      onProgress: () => undefined,
    });
    expect(report.places[0]?.series.warm).toMatchObject({ count: 0, errors: 2 });
    expect(report.places[1]?.series.warm).toMatchObject({ count: 2, errors: 0 });
    expect(report.notes[0]).toContain("2 of 4 cold probes failed");
  });
});

describe("whether a deployment places clients", () => {
  it.each([
    [true, "placed"],
    [false, "here"],
  ])("when it does: %s", async (places, expected) => {
    const { cdn } = await deployment.start({ places });
    expect(await inspectTarget(cdn, "/")).toEqual({ kind: expected });
  });

  it("is unknown if nothing responds", async () => {
    const { cdn } = await deployment.start({ places: true });
    deployment.stop();
    expect(await inspectTarget(cdn, "/")).toMatchObject({
      kind: "unusable",
      failure: { reason: "connection refused" },
    });
  });
});

it("a silent target is given up after one timeout, not after one for each place", async () => {
  const silent = await serve(() => undefined);
  let open = 0;
  let most = 0;
  silent.server.on("connection", (socket) => {
    most = Math.max(most, ++open);
    socket.on("close", () => open--);
  });
  const address = silent.url;
  expect(await inspectTarget(address, "/", 100)).toMatchObject({ failure: { reason: "no response in time" } });
  expect(most).toBe(3);
});

it("a probe leaves a body that never ends, and still measures the head", async () => {
  const { url: address } = await serve((_request, response) => response.write("data: 1"));
  const prober = new Prober(address, { ...LATENCY_LIMITS, probeBodyMillis: 10 });
  expect(await prober.probe("/", {})).toMatchObject({ kind: "responded", observation: { status: 200 } });
  await prober.close();
});

it("a probe cuts off a body beyond its limit, and still measures the head", async () => {
  let sent = 0;
  const server = await serve((_request, response) => {
    const chunk = Buffer.alloc(64 * 1024);
    const more = (): void => {
      while (!response.destroyed && response.write(chunk)) sent += chunk.length;
    };
    response.on("drain", more);
    more();
  });
  const prober = new Prober(server.url);
  expect(await prober.probe("/", {})).toMatchObject({ kind: "responded", observation: { status: 200 } });
  expect(await prober.probe("/", {})).toMatchObject({ kind: "responded" });
  expect(sent).toBeLessThan(20 * LATENCY_LIMITS.probeBodyBytes);
  await prober.close();
});

it.each([
  ["identity", Buffer.from, "worker-requests"],
  ["gzip", gzipSync, "worker-requests"],
  ["br", brotliCompressSync, "worker-requests"],
  ["zstd", zstdCompressSync, "worker-requests"],
  ["gzip", () => "no gzip", undefined],
])(
  "a probe reads the plan's limit from Cloudflare's error page in %s, unless it is broken",
  async (coding, encode, limit) => {
    const server = await serve((_, response) => {
      response.writeHead(429, { "content-encoding": coding }).end(encode("error code: 1027"));
    });
    const prober = new Prober(server.url);
    const result = await prober.probe("/", {});
    await prober.close();
    expect(result).toMatchObject({ kind: "failed", status: 429 });
    expect(result.limit).toBe(limit);
  },
);
