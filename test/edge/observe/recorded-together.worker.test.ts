// What requests leave behind is recorded together: one timer for many, and none is forgotten.

import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { PAST_PER_MINUTE } from "../../../config/runtime/metrics/past-requests.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { TIMER_LATE_MILLIS } from "../../../edge/observe/background.worker.ts";
import { EXPORT_GATHERED_MILLIS } from "../../../edge/observe/exporter.worker.ts";
import { RequestRecord } from "../../../edge/observe/record.ts";
import { RECORD_MILLIS, RECORDED_TOGETHER, record } from "../../../edge/observe/record.worker.ts";

const LOG = "https://logs.example/ingest";
const envWith = (telemetry: object) =>
  ({
    METER: { getByName: () => ({ fetch: async () => Response.json({ v: 1, sequence: 1 }) }) },
    MERIDIAN_CONFIG: compiledText({
      origins: { shop: { url: "https://origin.example" } },
      regions: { weur: {} },
      routes: [{ name: "all", origin: "shop" }],
      telemetry,
    }),
  }) as unknown as Environment;
const LOGGING = envWith({ requestLog: { to: LOG, fields: ["requestId", "host", "bytes"] } });

/** The lines that the receiver of the log got. */
let logged: object[];
let timers: number;

beforeEach(() => {
  vi.useFakeTimers();
  [logged, timers] = [[], 0];
  vi.stubGlobal("fetch", async (url: string, { body }: { body: Uint8Array }) => {
    const lines = new TextDecoder().decode(gunzipSync(body)).trim().split("\n");
    if (url === LOG) logged.push(...lines.map((line) => JSON.parse(line) as object));
    return new Response();
  });
});
afterEach(async () => {
  await vi.runAllTimersAsync();
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

function recordResponse(requestId: string, env = LOGGING): void {
  const now = epochMillis(Date.now());
  const waitUntil = (): void => {
    timers += 1;
  };
  const received = { method: "GET", url: "https://shop.example/a", headers: new HeadersList() };
  const admitted = { kind: "refused", status: 404, code: "", title: "", detail: "", proxyError: "" } as const;
  const answered = { outcome: "refused", by: "none" } as const;
  record(
    { requestId, arrivedAt: now, received, admitted },
    {
      respondedAt: now,
      route: "all",
      status: 404,
      answered,
      bytes: 5,
      cacheStatus: undefined,
      region: "weur",
    },
    { env, waitUntil },
  );
}

test("many requests share one timer, and each is logged once", async () => {
  for (let request = 0; request < 100; request += 1) recordResponse(`${request}`);
  expect(timers).toBe(1);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS + EXPORT_GATHERED_MILLIS);
  const line = { host: "shop.example", bytes: 5 };
  expect(logged).toEqual(Array.from({ length: 100 }, (_, request) => ({ requestId: `${request}`, ...line })));
});

test("if the request with the timer is cancelled, the next ones record the others", async () => {
  recordResponse("cancelled");
  vi.clearAllTimers();
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS + TIMER_LATE_MILLIS);
  recordResponse("later");
  expect(timers).toBe(2);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS + EXPORT_GATHERED_MILLIS);
  expect(logged).toMatchObject([{ requestId: "cancelled" }, { requestId: "later" }]);
});

test("however many requests come before the timer ends, few wait", async () => {
  recordResponse("first");
  vi.clearAllTimers();
  for (let request = 1; request < RECORDED_TOGETHER; request += 1) recordResponse("next");
  await vi.advanceTimersByTimeAsync(EXPORT_GATHERED_MILLIS);
  expect(logged).toHaveLength(RECORDED_TOGETHER);
});

test("nothing is built for a request that is in no sample", async () => {
  // The timer of an earlier test may have been cancelled.
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS + TIMER_LATE_MILLIS);
  const env = envWith({ requestLog: { to: LOG, percent: 1 }, traces: { to: "https://otel.example/", percent: 1 } });
  // Past requests are sampled only beyond their limit.
  for (let request = 0; request <= PAST_PER_MINUTE.clientError; request += 1) recordResponse("e".repeat(32), env);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  const line = vi.spyOn(RequestRecord.prototype, "line", "get");
  recordResponse("f".repeat(32), env);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  expect(line).not.toHaveBeenCalled();
  recordResponse("1", env);
  await vi.advanceTimersByTimeAsync(RECORD_MILLIS);
  expect(line).toHaveBeenCalled();
});
