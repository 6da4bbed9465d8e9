// Requests that a healthy origin holds for a long time, with a simulated clock: they must not make it look broken.

import { expect, test } from "vitest";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";
import { get, setUp, start } from "./one-origin.ts";
import { originResponse } from "./world.ts";

async function twentyPolls(settings = {}, request = {}) {
  const { world, client } = setUp(settings);
  for (let index = 0; index < 20; index += 1) await start(world, client, { ...get(`/poll/${index}`), ...request });
  return { world, client };
}

test.each([
  ["leave the breaker closed if the origin has responded meanwhile", 1, {}, "closed"],
  ["leave it closed at an edge, which may send nothing else", 0, { maxQueued: 0 }, "closed"],
  ["open it at a shield if the origin has not responded at all", 0, {}, "open"],
])("polls that time out together %s", async (_, responseCount, settings, breaker) => {
  const { world, client } = await twentyPolls(settings);
  await world.advance(1_000);
  for (const received of world.received.slice(0, responseCount)) received.respond(originResponse(200, null).reply);
  await world.settle();
  await world.advance(30_000);
  expect(client.state).toMatchObject({ running: 0, breaker });
});

test("slow requests to an origin with a backup share one check", async () => {
  const { world } = await twentyPolls({}, { check: { headers: [] } });
  await world.advance(ORIGIN_LIMITS.checkMillis);
  expect(world.received.filter(({ request }) => request.isCheck)).toHaveLength(1);
});
