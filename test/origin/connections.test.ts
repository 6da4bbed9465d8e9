// How an object's connections are shared, with a simulated clock and a measurement whose result the test chooses.

import { expect, test } from "vitest";
import { type ConnectionSupply, Connections, MEASURE_AGAIN_MILLIS } from "../../origin/connections.ts";
import { World } from "./world.ts";

function setUp(...results: ConnectionSupply[]) {
  const world = new World();
  const counts = { open: 0, measured: 0 };
  const connections = new Connections({ ...world.ports, measure: async () => results[counts.measured++] ?? "scarce" });
  const want = async (count: number, to: string, page?: string): Promise<typeof counts> => {
    for (let index = 0; index < count; index += 1) {
      void connections.take({ to, page: page ?? `/${index}`, rank: 0, signal: undefined }).then(({ kind }) => {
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

test("of six connections a page gets three, an origin four, and all together five", async () => {
  const { want } = setUp("scarce");
  expect((await want(10, "shop", "/poll")).open).toBe(3);
  expect((await want(10, "shop")).open).toBe(4);
  expect(await want(10, "backup")).toEqual({ open: 5, measured: 1 });
});

test("a measurement that was too slow is repeated, even if no further request arrives", async () => {
  const { world, want } = setUp("scarce", "ample");
  const counts = await want(30, "shop");
  await world.advance(MEASURE_AGAIN_MILLIS);
  expect([counts, world.timers]).toEqual([{ open: 30, measured: 2 }, 0]);
});
