// What requests leave behind is recorded together: one timer for many, and none is forgotten.

import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/node/environment.worker.ts";
import { epochMillis } from "../../../config/units.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { EXPORT_LIMITS } from "../../../edge/observe/limits.ts";
import { record } from "../../../edge/observe/record.worker.ts";
import { logRequest } from "../../../edge/observe/request-log.worker.ts";
import { traceRequest } from "../../../edge/observe/traces.worker.ts";

const LOG = "https://logs.example/ingest";
const env = {
  METER: { getByName: () => ({ fetch: async () => Response.json({ v: 1, sequence: 1 }) }) },
  MERIDIAN_CONFIG: compiledText({
    origins: { shop: { url: "https://origin.example" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "shop" }],
    telemetry: { requestLog: { to: LOG, fields: ["requestId", "host", "bytes"] } },
  }),
} as unknown as Environment;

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
});

function answer(requestId: string): void {
  const now = epochMillis(Date.now());
  const waitUntil = (): void => {
    timers += 1;
  };
  const received = { method: "GET", url: "https://shop.example/a", fields: new Fields() };
  const admitted = { kind: "refused", status: 404, code: "", title: "", detail: "", proxyError: "" } as const;
  const answered = { outcome: "refused", by: "none" } as const;
  record(
    { env, waitUntil, requestId, arrivedAt: now, received, admitted },
    {
      answeredAt: now,
      response: { route: "all", status: 404, answered, bytes: 5 },
      cacheStatus: undefined,
      region: "weur",
    },
  );
}

test("many requests share one timer, and each is logged once", async () => {
  for (let request = 0; request < 100; request += 1) answer(`${request}`);
  expect(timers).toBe(1);
  await vi.advanceTimersByTimeAsync(EXPORT_LIMITS.recordMillis + EXPORT_LIMITS.exportGatheredMillis);
  const line = { host: "shop.example", bytes: 5 };
  expect(logged).toEqual(Array.from({ length: 100 }, (_, request) => ({ requestId: `${request}`, ...line })));
});

test("if the request with the timer is cancelled, the next ones record the others", async () => {
  answer("cancelled");
  vi.clearAllTimers();
  await vi.advanceTimersByTimeAsync(EXPORT_LIMITS.recordMillis + EXPORT_LIMITS.sharedTimerLateMillis);
  answer("later");
  expect(timers).toBe(2);
  await vi.advanceTimersByTimeAsync(EXPORT_LIMITS.recordMillis + EXPORT_LIMITS.exportGatheredMillis);
  expect(logged).toMatchObject([{ requestId: "cancelled" }, { requestId: "later" }]);
});

test("however many requests come before the timer ends, few wait", async () => {
  answer("first");
  vi.clearAllTimers();
  for (let request = 1; request < EXPORT_LIMITS.recordedTogether; request += 1) answer("next");
  await vi.advanceTimersByTimeAsync(EXPORT_LIMITS.exportGatheredMillis);
  expect(logged).toHaveLength(EXPORT_LIMITS.recordedTogether);
});

test("nothing is built for a request that is in no sample", () => {
  vi.spyOn(Math, "random").mockReturnValue(0.5);
  const build = vi.fn<() => never>();
  const occasion = { region: "weur", env, waitUntil: build } as const;
  const settings = { to: LOG, percent: 1 };
  logRequest({ ...settings, fields: ["path"] }, build, occasion);
  traceRequest(settings, { requestId: "f".repeat(32), incoming: undefined }, build, occasion);
  expect(build).not.toHaveBeenCalled();
  vi.restoreAllMocks();
});
