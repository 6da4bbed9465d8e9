// What an edge counts when its memory is full.

import { expect, test } from "vitest";
import { Counters } from "../../../config/runtime/metrics/counters.ts";
import { KiB } from "../../../config/runtime/units.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import { EdgeWorld } from "../../fixtures/edge-world.ts";

test.each([
  ["fresh", 0],
  ["expired", 61_000],
])("an edge counts the %s copies that it evicts", async (freshness, pause) => {
  const world = new EdgeWorld();
  const counters = new Counters("isolate-a", "weur");
  world.useIsolate(new EdgeIsolate(() => world.now, { countersOf: () => counters }));
  for (let index = 0; index < 20; index += 1) {
    const url = `http://site.test/${index}`;
    const visit = world.visit({}, { url });
    (await world.only()).respond(200, { "cache-control": "max-age=60" }, "x".repeat(500 * KiB));
    await visit;
    await world.visit({}, { url });
    await world.pass(pause);
  }
  const push = counters.takeDeltas();
  const evictions = Object.keys(push ? push.deltas.counters : {}).filter((key) => key.includes("evictions"));
  expect(evictions).toEqual([`meridian_edge_memory_evictions_total|${freshness}`]);
});
