// One origin with a simulated clock, for the tests of its client.

import { originSchema } from "../../config/schema/origin-schema.ts";
import { OriginClient } from "../../origin/origin.ts";
import type { OriginOutcome, OriginRequest } from "../../origin/ports.ts";
import { type FakeBody, World } from "./world.ts";

export function setUp(options: Record<string, unknown> = {}) {
  const world = new World();
  const origin = originSchema.parse({ url: "http://shop.example", headerTimeoutSeconds: 30, ...options });
  const client = new OriginClient("shop", origin, world.ports);
  return { world, client };
}
export const get = (path = "/"): OriginRequest<FakeBody> => ({ method: "GET", path, headers: [] });
export const lost = { kind: "error", error: "connection_terminated" } as const;

/** Starts a request and runs everything that is ready. `outcome` is set once there is one. */
export async function start(world: World, client: OriginClient<FakeBody>, request = get()) {
  const started: { outcome?: OriginOutcome<never> } = {};
  void client.request(request).then((outcome) => {
    started.outcome = outcome;
  });
  await world.settle();
  return started;
}
