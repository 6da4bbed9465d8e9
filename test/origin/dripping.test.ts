// Slow responses: they release their slot at the origin, and the number of such responses is limited.

import { expect, test } from "vitest";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { DRIPPING_RESPONSES, OriginClient } from "../../origin/origin.ts";
import type { OriginRequest } from "../../origin/ports.ts";
import { type FakeBody, originResponse, World } from "./world.ts";

function setUp() {
  const world = new World();
  const origin = originSchema.parse({ url: "http://shop.example", maxConcurrent: 1 });
  const client = new OriginClient<FakeBody>("shop", origin, world.ports);
  /** Requests a response that begins and then arrives slowly, or that is forwarded to one client only. */
  const send = async (more: Partial<OriginRequest<FakeBody>> = {}, headers: [string, string][] = []) => {
    void client.request({ method: "GET", path: "/", headers: [], ...more });
    await world.settle();
    const given = originResponse(200, "drop", headers);
    const received = world.at(world.received.length - 1);
    received.respond(given.reply);
    await world.settle();
    return { ...given, received };
  };
  return { world, client, send };
}

test("a response below the minimum rate returns its slot, once, and continues", async () => {
  const { world, client, send } = setUp();
  const slow = await send();
  expect(client.state.running).toBe(1);
  slow.drip();
  await world.settle();
  expect([client.state.running, slow.received.cancelled]).toEqual([0, false]);
  await send();
  slow.end();
  await world.settle();
  expect(client.state.running).toBe(1);
});

test("one slow response too many is aborted, and another may continue once one has ended", async () => {
  const { world, client, send } = setUp();
  const drips = [];
  for (let index = 0; index <= DRIPPING_RESPONSES; index += 1) {
    const slow = await send();
    slow.drip();
    await world.settle();
    drips.push(slow);
  }
  expect(drips.map(({ received }) => received.cancelled)).toEqual([...drips.slice(1).map(() => false), true]);
  expect(client.state.running).toBe(0);
  drips[0]?.fail();
  await world.settle();
  const next = await send();
  next.drip();
  await world.settle();
  expect(next.received.cancelled).toBe(false);
});

test.each([
  ["event streams", {}, [["content-type", "text/event-stream"]]],
  ["responses that pass to one client", { holdSlot: "header" }, []],
] as const)("%s keep no slot and may drip in any number", async (_what, request, headers) => {
  const { world, client, send } = setUp();
  const all = [];
  for (let index = 0; index < 2 * DRIPPING_RESPONSES; index += 1) {
    const stream = await send(
      request,
      headers.map(([name, value]) => [name, value]),
    );
    expect(client.state.running).toBe(0);
    stream.drip();
    all.push(stream);
  }
  await world.settle();
  expect(all.some(({ received }) => received.cancelled)).toBe(false);
});
