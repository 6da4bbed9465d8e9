// A waiting room in front of a real run: two regions share its rate.

import { afterAll, beforeAll, expect, it } from "vitest";
import projectConfig from "../../config/example.config.ts";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";

let cdn: Cdn;
beforeAll(async () => {
  // The first visitor enters at once. The next turn is 50 seconds later, because the room was unused before.
  const waitingRoom = { visitorsPerMinute: 1, page: "<p>{{wait}}</p>" };
  const config = { ...projectConfig, routes: [{ name: "shop", origin: "shop", actions: { waitingRoom } }] };
  cdn = await startCdn({ config, regions: ["weur", "enam"] });
});
afterAll(() => cdn?.stop());

it("visitors beyond the rate wait on a page, wherever they are, and those inside stay", async () => {
  const [inside, late] = [cdn.visitor(), cdn.visitor()];
  expect((await inside.fetch("/", { from: "DE" })).status).toBe(200);
  const waiting = await late.fetch("/", { from: "US" });
  expect([waiting.status, await waiting.text()]).toEqual([
    503,
    expect.stringMatching(/^<p>(?:[1-4]?\d|50) seconds?<\/p>$/),
  ]);
  expect(Number(waiting.headers.get("retry-after"))).toBeGreaterThan(0);
  // The visitor keeps the place, and a program gets a document.
  const again = await late.fetch("/", { from: "DE", headers: { accept: "application/json" } });
  expect(await again.json()).toMatchObject({ status: 503, title: "Please wait" });
  expect(again.headers.has("set-cookie")).toBe(false);
  const inAgain = await inside.fetch("/", { from: "US" });
  expect([inAgain.status, inAgain.headers.has("set-cookie")]).toEqual([200, false]);
});

it("a visitor who waits is not counted as an error, which would page the team", async () => {
  const waiting = await cdn.fetch("/", { from: "US" });
  expect(waiting.status).toBe(503);
  const counted = async () => {
    const { api, token } = cdn.control;
    const json = await (await fetch(`${api}/v1/stats`, { headers: { authorization: `Bearer ${token}` } })).json();
    return (json as { regions: { requests: number; errorRatio: number }[] }).regions;
  };
  const total = async () => (await counted()).reduce((sum, { requests }) => sum + requests, 0);
  await expect.poll(total).toBe(5);
  expect((await counted()).map(({ errorRatio }) => errorRatio)).toEqual([0, 0]);
});
