// GET /v1/tail: lines of all regions, silent regions, the end of a stream, and tokens that are limited to hosts.

import { expect, test } from "vitest";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import type { TailLine } from "../../../../config/runtime/metrics/tail.ts";
import { millis } from "../../../../config/runtime/units.ts";
import { tailLineSchema } from "../../../../control-plane/api/observe/tail.ts";
import { jsonLines } from "../../../fixtures/json-lines.ts";
import { Deployment, REGIONS_OF_TEST } from "../deployment.ts";

const line = (world: Deployment, host: string, over: Partial<TailLine> = {}): TailLine => ({
  at: world.time,
  requestId: "r",
  method: "GET",
  host,
  path: "/",
  status: 200,
  outcome: "hit",
  route: "all",
  took: millis(3),
  ...over,
});
const arrive = (world: Deployment, region: RegionId, lines: readonly TailLine[], omitted = 0) =>
  world.meter(region).tail.add({ v: 1, source: "edge", lines, omitted }, world.time);

async function* linesOf(response: Response) {
  for await (const line of jsonLines(response)) yield tailLineSchema.parse(line);
}

test("a stream shows the requests of all regions, what is omitted, and regions that stop responding", async () => {
  const world = await Deployment.start();
  world.meter("apac").reachable = false;
  const seen: unknown[] = [];
  for await (const event of linesOf(await world.request("/v1/tail?status=2xx", { as: "read" }))) {
    if (event.kind === "quiet") continue;
    seen.push(event);
    if (event.kind === "listening") {
      arrive(world, "weur", [line(world, "a.example"), line(world, "b.example", { status: 500 })], 7);
      world.meter("apac").reachable = true;
    }
    if (event.kind === "omitted") world.meter("enam").reachable = false;
    if (event.kind === "region" && event.region === "enam") break;
  }
  expect(seen[0]).toEqual({ kind: "listening", regions: REGIONS_OF_TEST, silent: ["apac"] });
  const request = { kind: "request", region: "weur", host: "a.example", tookMillis: 3 };
  expect(seen).toContainEqual(expect.objectContaining(request));
  expect(seen).not.toContainEqual(expect.objectContaining({ host: "b.example" }));
  expect(seen).toContainEqual({ kind: "omitted", region: "weur", omitted: 7, shown: 1 });
  expect(seen).toContainEqual({ kind: "region", region: "apac", state: "answers" });
  expect(seen).toContainEqual({ kind: "region", region: "enam", state: "silent" });
});

test("a stream ends after some minutes, and the next one continues there", async () => {
  const world = await Deployment.start();
  const after = async (path: string) => {
    for await (const event of linesOf(await world.request(path, { as: "read" })))
      if (event.kind === "ended") return event.after;
    return expect.unreachable();
  };
  const end = await after("/v1/tail");
  arrive(world, "weur", [line(world, "between.example")]);
  const kinds: string[] = [];
  for await (const event of linesOf(await world.request(`/v1/tail?after=${encodeURIComponent(end)}`, { as: "read" }))) {
    kinds.push(event.kind === "request" ? event.host : event.kind);
    if (event.kind === "request") break;
  }
  expect(kinds).toEqual(["listening", "between.example"]);
});

test("a region that the deployment does not have is refused", async () => {
  const world = await Deployment.start();
  expect((await world.request("/v1/tail?region=weur,oc", { as: "read" })).status).toBe(400);
});

test("no meter is queried any more once the listener has disconnected", async () => {
  const world = await Deployment.start();
  const response = await world.request("/v1/tail", { as: "read" });
  await response.body?.cancel();
  await Promise.all(world.background);
  expect(world.log).toEqual([]);
});

test("a token limited to hosts sees only their requests", async () => {
  const world = await Deployment.withReaderOf("shop.example", "*.shop.example");
  expect((await world.request("/v1/tail?host=shop.example,bank.example", { as: "read" })).status).toBe(403);
  const seen: string[] = [];
  for await (const event of linesOf(await world.request("/v1/tail", { as: "read" }))) {
    if (event.kind === "listening")
      arrive(world, "weur", [
        line(world, "bank.example"),
        line(world, "www.shop.example"),
        line(world, "shop.example"),
      ]);
    if (event.kind === "request") seen.push(event.host);
    if (seen.length === 2) break;
  }
  expect(seen).toEqual(["www.shop.example", "shop.example"]);
});

test("a filter reaches edges in ASCII, as they spell hosts and paths", async () => {
  const world = await Deployment.start();
  const query = `host=${encodeURIComponent("Bücher.example,*.Shop.example:80")}&path=${encodeURIComponent("/日本?a=ü")}`;
  for await (const event of linesOf(await world.request(`/v1/tail?${query}`, { as: "read" })))
    if (event.kind === "listening") break;
  expect(world.meter("weur").tail.wanted(world.time)?.filters).toEqual([
    { host: ["xn--bcher-kva.example", "*.shop.example"], path: "/%E6%97%A5%E6%9C%AC?a=%C3%BC" },
  ]);
  expect((await world.request("/v1/tail?host=a%2Fb", { as: "read" })).status).toBe(400);
});
