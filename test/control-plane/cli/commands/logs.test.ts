// `meridian logs` against a fake API: its request, its rows, and what it says that a result may lack.

import { expect, it } from "vitest";
import { register } from "../../../../control-plane/cli/commands/logs.node.ts";
import { apiForEachTest } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const NOTHING = {
  ...{ since: "2026-11-19T12:00:00.000Z", until: "2026-11-20T12:00:00.000Z", requests: [], groups: [] },
  ...{ hasMore: false, isSampled: false, missing: [], stopped: [] },
};
const HIT = {
  ...{ region: "apac", at: "2026-11-20T10:15:00.120Z", requestId: "r", method: "GET", host: "shop.example" },
  ...{ path: "/price", status: 200, outcome: "hit", route: "all", tookMillis: 4, weight: 1 },
  ...{ etag: '"old"', fetchedAt: "2026-11-20T09:00:00.000Z" },
};

async function logs(found, ...options) {
  const address = await api.start(() => ({ status: 200, body: JSON.stringify({ ...NOTHING, ...found }) }));
  return runCommand(register, ["logs", ...options, "--api", address]);
}

it("prints the oldest request first, under its date, with its copy", async () => {
  const earlier = { ...HIT, at: "2026-11-19T23:00:00.000Z", requestId: "e", weight: 8 };
  const run = await logs({ requests: [HIT, earlier] }, "--since", "2026-11-19T13:00+01:00", "--path", "/price");
  expect(api.requests[0].url).toBe("/v1/requests?path=%2Fprice&since=2026-11-19T12%3A00%3A00.000Z&limit=100");
  expect(run.exit).toBe(0);
  expect(run.out.split("\n")).toEqual([
    "2026-11-19",
    expect.stringMatching(/^23:00:00.000 .* 1 of ~8 +e$/),
    "2026-11-20",
    expect.stringMatching(/shop.example\/price .*fetched 2026-11-20T09:00:00.000Z +ETag "old" +r$/),
  ]);
});

it("marks an estimate, and no exact count", async () => {
  const groups = [
    { values: { agent: "Crawler" }, requests: 1_024, stored: 64, meanMillis: 3 },
    { values: { agent: "Firefox" }, requests: 5, stored: 5, meanMillis: 3 },
  ];
  const { out, err } = await logs({ groups, isSampled: true }, "--group-by", "agent");
  expect(out).toMatch(/~1,024 +Crawler.*\n +5 +Firefox/);
  expect(err).toContain("This is a sample");
});

it("says where else to look when nothing is found", async () => {
  expect(await logs({})).toMatchObject({ exit: 0, out: "", err: expect.stringContaining("Workers Logs") });
});

it.each([
  [{ missing: ["weur"] }, "weur did not respond"],
  [{ stopped: [{ region: "weur", at: NOTHING.until }] }, "weur stopped responding"],
])("exits with 3 after %j, also with --json", async (gap, note) => {
  const run = await logs(gap, "--json");
  expect(run).toMatchObject({ exit: 3, err: expect.stringContaining(note) });
  expect(JSON.parse(run.out)).toMatchObject(gap);
});

it.each(["2027-02-30T10:00Z", "25:05", "yesterday"])("refuses --since %s", async (time) => {
  expect(await logs({}, "--since", time)).toMatchObject({ exit: 2, err: expect.stringContaining("--since takes") });
  expect(api.requests).toEqual([]);
});
