// How an object's connections are shared, with a simulated clock.

import { describe, expect, test } from "vitest";
import { Connections } from "../../../origin/admission/connections.ts";
import { World } from "../world.ts";

function setUp() {
  const world = new World();
  const counts = { open: 0 };
  const connections = new Connections(world.ports);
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

test("of six connections an origin gets two, three or four by priority, and all together five", async () => {
  const { want } = setUp();
  expect((await want(10, "shop", "low")).open).toBe(2);
  expect((await want(10, "shop", "normal")).open).toBe(3);
  expect((await want(10, "shop")).open).toBe(4);
  expect(await want(10, "backup")).toEqual({ open: 5 });
});

test("two slow origins together leave a connection for high priority", async () => {
  const { want } = setUp();
  await want(10, "shop", "normal");
  expect((await want(10, "blog", "normal")).open).toBe(4);
  expect((await want(1, "shop")).open).toBe(5);
});

test.each([2, 3])("%i origins that hang together leave a connection to another origin's host", async (count) => {
  const { world, connections } = setUp();
  const take = (name) => connections.take({ to: name, host: name, urgency: () => ({ priority: "high" }) });
  for (let index = 0; index < 30; index += 1) void take(`hanging-${index % count}`);
  let outcome = "waiting";
  void take("well").then(({ kind }) => (outcome = kind));
  await world.settle();
  expect(outcome).toBe("admitted");
});

test("a host's quick origin does not open the reserve to its hanging one", async () => {
  const { world, connections } = setUp();
  const take = (to, host) => connections.take({ to, host, urgency: () => ({ priority: "high" }) });
  (await take("files", "other")).leave();
  let open = 0;
  for (let index = 0; index < 10; index += 1) void take("hanging", "www").then(() => (open += 1));
  (await take("files", "www")).leave();
  await world.settle();
  expect(open).toBe(3);
});

test("a request gives up when its timeout expires, unless it has become more urgent", async () => {
  const { world, connections, want } = setUp();
  await want(3, "shop", "normal");
  const lone = { priority: "normal", queueTimeout: 200 };
  let growing = lone;
  const outcomes = [() => lone, () => growing].map((urgency) => connections.take({ to: "shop", urgency }));
  growing = { priority: "high", queueTimeout: 800 };
  await world.advance(200);
  expect(await Promise.all(outcomes)).toMatchObject([{ kind: "none-free" }, { kind: "admitted" }]);
  expect(world.timers).toBe(0);
});

describe("a hook that makes several calls at once", () => {
  async function calling(count: number) {
    const { world, connections, want } = setUp();
    const connection = await connections.take({ to: "shop" });
    const calls = [];
    const call = () => connection.connect(() => new Promise((respond) => void calls.push(respond)));
    for (let index = 0; index < count; index += 1) void call();
    await world.settle();
    return { world, want, connection, calls, call };
  }

  test("takes a connection for each, within its request's share", async () => {
    const { want, calls } = await calling(10);
    expect(calls.length).toBe(3);
    expect((await want(10, "shop")).open).toBe(1);
  });

  test("gets a response to all of them while other requests hold every other connection", async () => {
    const { world, want, calls, call } = await calling(0);
    await want(10, "shop");
    const all = Promise.all([call(), call(), call()]);
    for (let responseCount = 0; responseCount < 3; responseCount += 1) {
      await world.settle();
      expect(calls.length).toBe(responseCount + 1);
      calls[responseCount](responseCount);
    }
    expect(await all).toEqual([0, 1, 2]);
  });

  test("counts calls that outlast its response's header, and returns every connection in the end", async () => {
    const { world, want, connection, calls, call } = await calling(2);
    connection.leave();
    void call();
    const counts = await want(10, "shop");
    expect(counts.open).toBe(1);
    for (const respond of calls) respond();
    await world.settle();
    expect(counts.open).toBe(4);
  });
});
