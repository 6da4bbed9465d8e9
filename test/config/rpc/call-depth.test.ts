// Objects that call each other without end, on a platform that counts depth as workerd does or by causes: no call is
// too deep, none is lost, and objects that are called from edges only set no alarm.

import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { CallDepth, depthOf, FIRST_DEPTH, PLATFORM_CALL_DEPTH, withDepth } from "../../../config/rpc/call-depth.ts";
import { Chance } from "../../sim/chance.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

const MAX = LIMITS.callDepth.hub;
const OBJECTS = 4;
const TOO_DEEP = "Subrequest depth limit exceeded. This request recursed through Workers too many times.";

interface Rules {
  readonly countsBy?: "newest request" | "cause";
  readonly alarmMillis?: number;
  /** Whether calls report their depth. */
  readonly reports?: boolean;
}

/** Sends three messages from object to object, `hops` times each. An object passes a message on after a pause. */
async function relay(hops: number, { countsBy = "newest request", alarmMillis = 5, reports = true }: Rules = {}) {
  const [time, chance, cause] = [new VirtualTime(), new Chance(1), new AsyncLocalStorage<number>()];
  const seen = { deepest: 0, refused: 0, failed: 0, alarms: 0, finished: 0 };
  const objects = Array.from({ length: OBJECTS }, (_, index) => ({
    newest: FIRST_DEPTH,
    calls: new CallDepth(MAX, {
      after: (delay, act) => time.at(delay, AsyncLocalStorage.bind(act)),
      wake() {
        seen.alarms++;
        time.at(alarmMillis, () => cause.run(FIRST_DEPTH, () => arrive(index, FIRST_DEPTH, FIRST_DEPTH)));
      },
    }),
  }));
  const objectAt = (index: number) => objects[index] as (typeof objects)[number];
  function arrive(index: number, depth: number, reported: number): void {
    objectAt(index).newest = depth;
    objectAt(index).calls.arrived(reported);
  }
  function deliver(to: number, depth: number, url: string, left: number): void {
    cause.run(depth, () => {
      arrive(to, depth, depthOf(url));
      const next = AsyncLocalStorage.bind(() => passOn(to, left - 1));
      if (left === 0) seen.finished++;
      else time.at(chance.between(0, 30), next);
    });
  }
  function passOn(from: number, left: number): void {
    const call = async (reported: number): Promise<void> => {
      const depth = 1 + (countsBy === "cause" ? (cause.getStore() as number) : objectAt(from).newest);
      seen.deepest = Math.max(seen.deepest, depth);
      if (depth > PLATFORM_CALL_DEPTH) {
        seen.refused++;
        throw new Error(TOO_DEEP);
      }
      const url = reports ? withDepth("http://node/", reported) : "http://node/";
      time.at(chance.between(1, 40), () => deliver(chance.between(0, OBJECTS - 1), depth, url, left));
    };
    objectAt(from)
      .calls.send(call, "repeatable")
      .catch(() => seen.failed++);
  }
  for (const to of [0, 1, 2]) deliver(to, FIRST_DEPTH + 1, "http://node/", hops);
  await time.run(hops * 1_000);
  return { ...seen, isIdle: time.isIdle };
}

describe("messages that objects pass on", () => {
  const whole = { failed: 0, finished: 3, isIdle: true };

  test("are never deeper than the bound, however long they travel", async () => {
    expect(await relay(500)).toMatchObject({ ...whole, deepest: MAX, refused: 0 });
  });

  test("cost no alarm while they are within the bound", async () => {
    expect(await relay(2)).toMatchObject({ ...whole, alarms: 0 });
  });

  test("continue within the platform's limit if alarms take a minute", async () => {
    expect(await relay(12, { alarmMillis: 60_000 })).toMatchObject({ failed: 0, finished: 3 });
  });

  test("are sent again if the platform refuses them, because their depth was unknown", async () => {
    const seen = await relay(500, { reports: false });
    expect(seen).toMatchObject(whole);
    expect(seen.refused).toBeGreaterThan(0);
  });

  test("arrive on a platform that follows causes instead", async () => {
    expect(await relay(500, { countsBy: "cause" })).toMatchObject(whole);
  });
});

describe("an object with a deep request", () => {
  function deepObject() {
    const time = new VirtualTime();
    const seen = { alarms: 0, sent: [] as string[] };
    const calls = new CallDepth(MAX, { after: (delay, act) => time.at(delay, act), wake: () => seen.alarms++ });
    calls.arrived(MAX);
    const send = (name: string) => calls.send(async (depth) => seen.sent.push(`${name} ${depth}`), "repeatable");
    return { time, seen, calls, send };
  }

  test("sets one alarm, and sends its calls in order as soon as any shallower request arrives", () => {
    const { time, seen, calls, send } = deepObject();
    void send("first");
    void send("second");
    calls.arrived(MAX + 1);
    expect(seen).toEqual({ alarms: 1, sent: [] });
    calls.arrived(MAX - 1);
    expect(seen.sent).toEqual([`first ${MAX}`, `second ${MAX}`]);
    expect(time.isIdle).toBe(true);
  });

  test("waits no longer than its limit", async () => {
    const { time, seen, send } = deepObject();
    void send("late");
    await time.run(LIMITS.deepCallMillis - 1);
    expect(seen.sent).toEqual([]);
    await time.run(LIMITS.deepCallMillis);
    expect(seen.sent).toEqual([`late ${MAX + 1}`]);
  });
});

test.each([
  ["a refused call is sent twice at most", TOO_DEEP, "repeatable", 2],
  ["a refused call whose body is a stream is sent once", TOO_DEEP, "stream", 1],
  ["a call that fails otherwise is sent once", "Network connection lost.", "repeatable", 1],
] as const)("%s", async (_, message, body, times) => {
  const time = new VirtualTime();
  const calls = new CallDepth(MAX, { after: (delay, act) => time.at(delay, act), wake: () => undefined });
  let sent = 0;
  const failing = (): Promise<never> => {
    sent++;
    throw new Error(message);
  };
  const failure = calls.send(failing, body).catch(String);
  await time.run(1_000);
  expect([await failure, sent]).toEqual([`Error: ${message}`, times]);
});

test("a URL carries the depth, and keeps its path and query", () => {
  const url = withDepth("https://shard/purges//a?next=//depth-1.internal", 12);
  expect([depthOf(url), new URL(url).pathname, new URL(url).search]).toEqual([
    12,
    "/purges//a",
    "?next=//depth-1.internal",
  ]);
  expect(depthOf("http://node.internal/versions/http://depth-9.internal")).toBe(FIRST_DEPTH + 1);
});
