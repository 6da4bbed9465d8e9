// `meridian cost` without `--requests`. The fake API's responses are built by the real API's code, from meters' samples.

import { expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { trafficResponse } from "../../../../control-plane/api/observe/traffic.ts";
import { register } from "../../../../control-plane/cli/commands/cost.node.ts";
import { QUARTER_MILLIS, startOfHistory } from "../../../../control-plane/meter/history.ts";
import { emptySample } from "../../../../control-plane/meter/summary.ts";
import { apiForEachTest } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const NOW = epochMillis(Date.parse("2026-11-20T10:16:00Z"));
const STEADY = { requests: 10_000, hits: 9_000 };
const READER = { name: "reader", scopes: ["read"] };

/** The API's response for a day. `countsAt` gives each quarter of an hour, by its hours since the day's start. */
function dayOf(countsAt: (hour: number) => object | false, { missing = [] as string[], token = {} } = {}) {
  const samples = Array.from({ length: 97 }, (_, index) => index).flatMap((index) => {
    const counts = countsAt(index / 4);
    return counts ? [{ ...emptySample(epochMillis(startOfHistory(NOW, 24) + index * QUARTER_MILLIS)), ...counts }] : [];
  });
  const info = { traffic: { samples, tops: {} }, regions: [], missing, purges: [], activations: [], sites: [] };
  return trafficResponse(info, { ...READER, ...token }, 24, NOW);
}

async function costOn(body: object) {
  const address = await api.start(() => ({ status: 200, body }));
  return (...flags: string[]) => runCommand(register, ["cost", "--api", address, ...flags]);
}

test("a day's counts give the bill of a month of such days, and the text names the period", async () => {
  // The last quarter of an hour is one minute old.
  const cost = await costOn(dayOf((hour) => (hour < 24 ? STEADY : { requests: 600, hits: 0 })));
  const { counted, ...estimate } = JSON.parse((await cost("--json")).out);
  const typed = await runCommand(register, ["cost", "--requests", "29220000", "--hits", "90", "--json"]);
  expect(estimate).toEqual(JSON.parse(typed.out));
  expect(counted).toMatchObject({
    from: "2026-11-19T10:15:00.000Z",
    to: "2026-11-20T10:15:00.000Z",
    requests: 960_000,
  });
  const { out, exit } = await cost();
  expect(out).toContain("From 2026-11-19 10:15 to 2026-11-20 10:15 UTC, the CDN counted 960,000 requests, with 90.0 %");
  expect(exit).toBe(0);
  expect(api.requests.map(({ url }) => url)).toEqual(["/v1/traffic?hours=24", "/v1/traffic?hours=24"]);
});

test.each([
  ["the hours before the first request do not lower the rate", (hour) => hour >= 4 && STEADY, 29_220_000, 0.9],
  ["quiet hours after the first request lower it", (hour) => (hour < 8 || hour >= 12) && STEADY, 24_350_000, 0.9],
  [
    "blocked requests are billed, but are no misses",
    () => ({ requests: 10_000, hits: 4_000, endings: { blocked: 5_000 } }),
    29_220_000,
    0.8,
  ],
])("%s", async (_, countsAt, requests, hits) => {
  const cost = await costOn(dayOf(countsAt));
  expect(JSON.parse((await cost("--json")).out)).toMatchObject({ requests, hits });
});

test("--hits replaces the counted hit ratio, but not the requests", async () => {
  const cost = await costOn(dayOf(() => STEADY));
  expect(JSON.parse((await cost("--hits", "50", "--json")).out)).toMatchObject({ requests: 29_220_000, hits: 0.5 });
});

test.each([
  ["a first minute of traffic", dayOf((hour) => hour === 24 && STEADY), "short-period", "only 1 hour of"],
  ["19 hours of traffic", dayOf((hour) => hour >= 5 && STEADY), "short-period", "only 19 hours of"],
  ["traffic that ended after two hours", dayOf((hour) => hour < 2 && STEADY), "short-period", "only 2 hours of"],
  ["an early test and a late launch", dayOf((hour) => (hour === 0 || hour >= 22) && STEADY), "short-period", "only 3"],
  ["an idle CDN", dayOf(() => false), "idle", "no requests"],
  ["only blocked requests", dayOf(() => ({ requests: 9, endings: { blocked: 9 } })), "idle", "no requests"],
  ["an unreachable region", dayOf(() => STEADY, { missing: ["apac"] }), "missing-regions", "counts of apac"],
  ["a token for one host", dayOf(() => STEADY, { token: { hosts: ["a.example"] } }), "limited-token", "a part of"],
])("there is no bill for %s", async (_, day, code, reason) => {
  const cost = await costOn(day);
  const run = await cost();
  expect(run).toMatchObject({ out: "", exit: 1, err: expect.stringContaining(reason) });
  expect(run.err).toContain("--requests");
  expect(JSON.parse((await cost("--json")).out)).toEqual({ error: { code, detail: expect.stringContaining(reason) } });
});

test("if the API does not respond, the command says how to do without it", async () => {
  const run = await runCommand(register, ["cost", "--api", await api.start(() => "hang up")]);
  expect(run).toMatchObject({ out: "", exit: 1, err: expect.stringMatching(/could not be reached.*--requests/s) });
});

test("--requests calls no API, and refuses --api", async () => {
  const address = await api.start(() => "hang up");
  const environment = { MERIDIAN_API: address };
  expect((await runCommand(register, ["cost", "--requests", "1M"], { environment })).exit).toBe(0);
  expect((await runCommand(register, ["cost", "--requests", "1M", "--api", address])).exit).toBe(2);
  expect(api.requests).toEqual([]);
});
