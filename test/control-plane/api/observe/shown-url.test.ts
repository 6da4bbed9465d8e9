// Which tokens see the secrets in visitors' URLs, in `GET /v1/tail` and `GET /v1/requests/{id}`.

import { expect, test } from "vitest";
import { millis } from "../../../../config/runtime/units.ts";
import { tailLineSchema } from "../../../../control-plane/api/observe/tail.ts";
import { jsonLines } from "../../../fixtures/json-lines.ts";
import { Deployment } from "../deployment.ts";

const SECRET = "9f8a7c6b5d4e3f2a1b0c9d8e7f6a5b4c";
const RESET = `/reset?token=${SECRET}`;
const REQUEST = { requestId: "r", method: "GET", status: 200, outcome: "hit", route: "all" };

/** The paths that a token's stream shows of these requests. */
async function tailed(as: "read" | "admin", paths: readonly string[], query = ""): Promise<string[]> {
  const world = await Deployment.start();
  const shown: string[] = [];
  for await (const line of jsonLines(await world.request(`/v1/tail${query}`, { as }))) {
    const event = tailLineSchema.parse(line);
    if (event.kind === "quiet") break;
    if (event.kind === "request") shown.push(event.path);
    if (event.kind !== "listening") continue;
    const lines = paths.map((path) => ({ ...REQUEST, at: world.time, host: "a.example", path, took: millis(3) }));
    world.meter("weur").tail.add({ v: 1, source: "edge", lines, omitted: 0 }, world.time);
  }
  return shown;
}

test("a stream masks secrets, also in hits, unless the token has the scope admin", async () => {
  const paths = [RESET, `/invite/${SECRET}//accept`, "/search?q=green+tea&page=2"];
  expect(await tailed("read", paths)).toEqual(["/reset?token=…", "/invite/…//accept", "/search?q=green+tea&page=2"]);
  expect(await tailed("admin", paths)).toEqual(paths);
});

test("no line confirms the beginning of a masked secret", async () => {
  const query = `?path=${encodeURIComponent("/reset?token=9f8")}`;
  expect(await tailed("read", [RESET, "/reset?token=9f8"], query)).toEqual(["/reset?token=9f8"]);
  expect(await tailed("read", [RESET], "?path=/reset")).toEqual(["/reset?token=…"]);
});

test("only a token with the scope admin may filter by a secret", async () => {
  const query = `?path=${encodeURIComponent(RESET)}`;
  const response = await (await Deployment.start()).request(`/v1/tail${query}`, { as: "read" });
  expect([response.status, await response.text()]).toEqual([403, expect.stringContaining("scope admin")]);
  expect(await tailed("admin", [RESET], query)).toEqual([RESET]);
});

test.each([
  ["read", "https://a.example/reset?token=…"],
  ["admin", `https://a.example${RESET}`],
] as const)("a trace shows a token with the scope %s the URL and the cache key as %s", async (as, shown) => {
  const world = await Deployment.start();
  const url = `https://a.example${RESET}`;
  const cacheStatus = [`meridian;hit;key="abc ${url}"`];
  world.meter("weur").traced = [
    { ...REQUEST, at: world.time, tier: "edge", by: "edge", url, cacheStatus, timings: {} },
  ];
  expect(await (await world.request("/v1/requests/r", { as })).json()).toMatchObject({
    url: shown,
    responses: [{ cacheStatus: [`meridian;hit;key="abc ${shown}"`] }],
  });
});
