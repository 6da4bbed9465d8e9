// Delivery of the request log to a bucket.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { requestLogSchema } from "../../../config/schema/telemetry-schema.ts";
import { EXPORT_GATHERED_MILLIS, logExporter } from "../../../edge/observe/exporter.worker.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("a bucket that does not respond gets the same object again after a time", async () => {
  const put = vi.fn((_key: string) => new Promise(() => undefined));
  const env = { LOGS: { put } } as unknown as Environment;
  const settings = requestLogSchema.parse({ to: { bucket: "LOGS" }, fields: ["path"] });
  const log = (line: string) => logExporter.add(line, settings, { region: "weur", env, waitUntil: () => undefined });
  log("/a");
  await vi.advanceTimersByTimeAsync(EXPORT_GATHERED_MILLIS + LIMITS.exportSendMillis);
  put.mockImplementation(async () => undefined);
  log("/b");
  await vi.advanceTimersByTimeAsync(EXPORT_GATHERED_MILLIS);
  const keys = put.mock.calls.map(([key]) => key);
  expect(keys).toHaveLength(3);
  expect(keys[1]).toBe(keys[0]);
});
