// How an object's connections are shared, with a simulated clock and a measurement whose result the test chooses.

import { expect, test } from "vitest";
import { type ConnectionSupply, Connections, MEASURE_AGAIN_MILLIS } from "../../origin/connections.ts";
import { World } from "./world.ts";

function setUp(...results: ConnectionSupply[]) {
  const world = new World();
  const counts = { open: 0, measured: 0 };
  const connections = new Connections({ ...world.ports, measure: async () => results[counts.measured++] ?? "scarce" });
  const want = async (count: number, to: string, priority = "high"): Promise<typeof counts> => {
    for (let index = 0; index < count; index += 1) {
      void connections.take({ to, urgency: () => ({ priority }), rank: 0, signal: undefined }).then(({ kind }) => {
        if (kind === "admitted") counts.open += 1;
      });
    }
    await world.settle();
    return counts;
  };
  return { world, connections, want };
}

test("nothing is measured until a request has to wait", async () => {
  const { want } = setUp("ample");
  expect(await want(4, "shop")).toEqual({ open: 4, measured: 0 });
  expect(await want(100, "shop")).toEqual({ open: 104, measured: 1 });
});

test("of six connections an origin gets two, three or four by priority, and all together five", async () => {
  const { want } = setUp("scarce");
  expect((await want(10, "shop", "low")).open).toBe(2);
  expect((await want(10, "shop", "normal")).open).toBe(3);
  expect((await want(10, "shop")).open).toBe(4);
  expect(await want(10, "backup")).toEqual({ open: 5, measured: 1 });
});

test("a measurement that was too slow is repeated, even if no further request arrives", async () => {
  const { world, want } = setUp("scarce", "ample");
  const counts = await want(30, "shop");
  await world.advance(MEASURE_AGAIN_MILLIS);
  expect([counts, world.timers]).toEqual([{ open: 30, measured: 2 }, 0]);
});

test("two slow origins together leave a connection for high priority", async () => {
  const { want } = setUp("scarce");
  await want(10, "shop", "normal");
  expect((await want(10, "blog", "normal")).open).toBe(4);
  expect((await want(1, "shop")).open).toBe(5);
});

test("a request gives up when its patience ends, unless it has become more urgent", async () => {
  const { world, connections, want } = setUp("scarce");
  await want(3, "shop", "normal");
  const lone = { priority: "normal", patience: 200 };
  let growing = lone;
  const outcomes = [() => lone, () => growing].map((urgency) => connections.take({ to: "shop", urgency }));
  growing = { priority: "high", patience: 800 };
  await world.advance(200);
  expect(await Promise.all(outcomes)).toMatchObject([{ kind: "none-free" }, { kind: "admitted" }]);
  expect(world.timers).toBe(0);
});

test("a request without patience still waits for a measurement under way", async () => {
  const measurement = Promise.withResolvers();
  const { world, connections, want } = setUp(measurement.promise);
  await want(2, "shop", "low");
  const outcome = connections.take({ to: "shop", urgency: () => ({ priority: "low", patience: 0 }) });
  await world.advance(100);
  measurement.resolve("ample");
  expect(await outcome).toMatchObject({ kind: "admitted" });
});
