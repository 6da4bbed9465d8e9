// One request and several regions, some of which fail: the regions that get the request, how often, and the response.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis } from "../../../config/runtime/units.ts";
import { callInOrder, mustArriveOnce } from "../../../edge/route/call-in-order.ts";
import { RegionHealth } from "../../../edge/route/region-health.ts";
import type { CallResult } from "../../../edge/tier/tier.ts";

type Reply = CallResult<string>;
const REGIONS: readonly RegionId[] = ["weur", "enam", "apac"];
const now = (): EpochMillis => epochMillis(1_000);
const success: Reply = { kind: "response", response: "hello" };
const lost: Reply = { kind: "lost" };
const refused: Reply = { kind: "refused" };
const late: Reply = { kind: "late" };
const overloaded: Reply = { kind: "overloaded" };

async function callRegions(replies: readonly Reply[], { once = false, dead = [] as readonly RegionId[] } = {}) {
  const health = new RegionHealth();
  const called: RegionId[] = [];
  const outcome = await callInOrder<string>(
    {
      regions: REGIONS,
      once,
      isAlive: async (region) => !dead.includes(region),
      call: async (region) => {
        const reply = replies[called.length] ?? expect.unreachable();
        called.push(region);
        return reply;
      },
    },
    { health, now },
  );
  return { outcome, called, avoided: [...health.unhealthy(now())] };
}

describe("a request that may be repeated", () => {
  test.each([
    ["the first region responds", [success], { kind: "response", response: "hello", region: "weur" }, []],
    ["a lost region is left for the next and avoided", [lost, success], { kind: "response", region: "enam" }, ["weur"]],
    ["a region that is late ends the request: its time is up", [late], { kind: "late" }, []],
    [
      "an overloaded region ends the request, and is not avoided",
      [overloaded],
      { kind: "overloaded", region: "weur" },
      [],
    ],
    ["a region that cannot handle it yet ends the request", [{ kind: "other-release" }], { kind: "other-release" }, []],
    ["one that broke it off twice is the last", [{ kind: "refused", sent: 2 }], { kind: "broke-off" }, []],
    ["what one region broke off, another may serve", [refused, success], { kind: "response", region: "enam" }, []],
    ["what two regions broke off goes to no third one", [refused, refused], { kind: "broke-off" }, []],
    ["lost regions do not count as breaking off", [lost, refused, lost], { kind: "broke-off" }, ["weur", "apac"]],
    ["all are lost", [lost, lost, lost], { kind: "lost", storage: false }, REGIONS],
    [
      "one of the lost regions cannot use its storage",
      [{ kind: "lost", storage: true }, lost, lost] satisfies Reply[],
      { kind: "lost", storage: true },
      REGIONS,
    ],
  ] as const)("%s", async (_case, replies, outcome, avoided) => {
    const got = await callRegions(replies);
    expect(got.outcome).toMatchObject(outcome);
    expect(got.called).toEqual(REGIONS.slice(0, replies.length));
    expect(got.avoided.sort()).toEqual([...avoided].sort());
  });

  test("is sent without probing the region first", async () => {
    expect((await callRegions([success], { dead: REGIONS })).called).toEqual(["weur"]);
  });
});

describe("a request that must not arrive twice", () => {
  test.each([
    ["is lost", lost],
    ["breaks off", refused],
  ] as const)("goes to no second region when the first %s", async (_case, reply) => {
    const { outcome, called } = await callRegions([reply], { once: true });
    expect(outcome).toEqual({ kind: "lost-on-the-way" });
    expect(called).toEqual(["weur"]);
  });

  test("goes to the next region if the request was never sent", async () => {
    const { called } = await callRegions([{ kind: "lost", unsent: true }, success], { once: true });
    expect(called).toEqual(["weur", "enam"]);
  });

  test("is not sent to a region that fails its probe, which is then avoided", async () => {
    const { outcome, called, avoided } = await callRegions([success], { once: true, dead: ["weur"] });
    expect(outcome).toMatchObject({ kind: "response", region: "enam" });
    expect(called).toEqual(["enam"]);
    expect(avoided).toEqual(["weur"]);
  });

  test.each([
    ["POST", undefined, true],
    ["PATCH", undefined, true],
    ["PUT", undefined, false],
    ["PUT", {}, true],
    ["GET", undefined, false],
    ["GET", {}, true],
    ["DELETE", undefined, false],
  ])("is one whose method is not idempotent, or whose body is read once: %s with %o", (method, upload, expected) => {
    expect(mustArriveOnce({ method, upload })).toBe(expected);
  });
});
