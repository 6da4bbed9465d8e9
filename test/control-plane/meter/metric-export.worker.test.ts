// When a meter sends its metrics to a collector, and when it is to try again.

import { afterEach, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { Backoff } from "../../../config/runtime/telemetry/backoff.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { MetricExport } from "../../../control-plane/meter/metric-export.worker.ts";
import { emptyTotals } from "../../../control-plane/meter/totals.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const config = {
  origins: { shop: { url: "https://shop.example.com" } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "shop" }],
  telemetry: { metrics: { to: "https://otel.example/v1/metrics", everySeconds: 5 } },
};
const silentHub = { getByName: () => ({ fetch: async () => new Response(null, { status: 503 }) }) };
const env = { MERIDIAN_CONFIG: compiledText(config), HUB: silentHub } as unknown as Environment;
const totals = () => ({ v: 1 as const, since: epochMillis(0), totals: emptyTotals(), samples: [] });

test("while a collector is slow, the next messages are due later, never in the past", async () => {
  vi.useFakeTimers();
  const { promise: pending, resolve } = Promise.withResolvers<Response>();
  vi.stubGlobal("fetch", () => pending);
  const metrics = new MetricExport(env, after);
  const sending = metrics.send(await metrics.prepare("weur", totals));
  vi.setSystemTime(Date.now() + 6_000);
  // A meter sets its alarm to this time: one in the past would fire at once, again and again.
  expect(metrics.dueAt).toBeGreaterThan(Date.now());
  expect(await metrics.prepare("weur", totals)).toEqual([]);
  resolve(new Response());
  await sending;
  expect(await metrics.prepare("weur", totals)).not.toEqual([]);
});

test.each([429, 522])("after the status %d, even a new meter waits as long as Retry-After says", async (status) => {
  vi.useFakeTimers();
  const collector = vi.fn(async () => new Response(null, { status, headers: { "retry-after": "90" } }));
  vi.stubGlobal("fetch", collector);
  const backoff = new Backoff();
  await new MetricExport(env, after, backoff).send(["first", "second"]);
  expect(collector).toHaveBeenCalledOnce();
  const metrics = new MetricExport(env, after, backoff);
  vi.setSystemTime(Date.now() + 89_999);
  expect(await metrics.prepare("weur", totals)).toEqual([]);
  vi.setSystemTime(Date.now() + 1);
  expect(await metrics.prepare("weur", totals)).not.toEqual([]);
});

test.each([
  [{}, "control.example.com"],
  [{ MERIDIAN_CONTROL_HOST: "control-staging.example.com" }, "control-staging.example.com"],
  [{ MERIDIAN_REGION: "weur" }, "local"],
])("with the variables %j, one configuration writes the series of %s", async (variables, name) => {
  const MERIDIAN_CONFIG = compiledText({ ...config, controlHost: "control.example.com" });
  const metrics = new MetricExport({ ...env, MERIDIAN_CONFIG, ...variables }, after, new Backoff());
  const [message = ""] = await metrics.prepare("weur", totals);
  expect(JSON.parse(message).resourceMetrics[0].resource.attributes.slice(1)).toEqual([
    { key: "service.instance.id", value: { stringValue: `${name}/weur/0` } },
    { key: "deployment.environment.name", value: { stringValue: name } },
  ]);
});
