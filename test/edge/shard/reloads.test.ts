// Reloads: each gets a revalidation that began after it arrived, and those that wait share one.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { RELOAD_PAUSE_MILLIS } from "../../../edge/shard/request/reloads.ts";
import { EdgeWorld } from "../../fixtures/edge-world.ts";
import { statusOf, textOf } from "../../fixtures/shard-world.ts";
import { fetchWith } from "./steps.ts";

describe("a reload", () => {
  const RELOAD = { "cache-control": "max-age=0" };
  const versioned = (version: number, control = "max-age=600") => ({ "cache-control": control, etag: `"${version}"` });

  /** A shard and an edge that have version 1 of a page. */
  async function stored(control?: string): Promise<EdgeWorld> {
    const world = new EdgeWorld();
    const first = world.visit();
    // A cold page may cost a scout and a fill.
    for (let round = 0; round < 3; round += 1) {
      await world.settle();
      for (const call of world.requests.splice(0)) call.respond(200, versioned(1, control), "1");
    }
    await first;
    await world.pass(1);
    return world;
  }

  test.each([RELOAD, { pragma: "no-cache" }, { "cache-control": "min-fresh=9999" }])(
    "with %j just after another waits for a revalidation of its own",
    async (headers) => {
      const world = await stored();
      await fetchWith(world, "/page", versioned(1), "", { requestHeaders: headers, status: 304 });
      await world.pass(1);
      const second = world.send("/page", headers);
      await world.settle();
      await world.pass(RELOAD_PAUSE_MILLIS - 2);
      expect(world.requests).toEqual([]);
      await world.pass(1);
      (await world.only()).respond(200, versioned(2), "2");
      expect(await textOf(await second)).toBe("2");
    },
  );

  describe.each<[string, (world: EdgeWorld) => Promise<string>]>([
    ["shard", (world) => world.send("/page", RELOAD).then(textOf)],
    ["edge", async (world) => (await world.visit(RELOAD)).slice(-1)],
  ])("at the %s", (_, reload) => {
    test.each(["max-age=600", "max-age=0, public, stale-while-revalidate=60"])(
      "does not join an earlier revalidation of a response with %j, and shares the next one",
      async (control) => {
        const world = await stored(control);
        const first = reload(world);
        const earlier = await world.only();
        await world.pass(100);
        const crowd = Promise.all([1, 2, 3, 4, 5].map(() => reload(world)));
        await world.settle();
        await world.pass(2 * RELOAD_PAUSE_MILLIS);
        expect(world.requests).toEqual([]);
        earlier.respond(304, versioned(1, control));
        expect(await first).toBe("1");
        for (let step = 0; step < 3; step += 1) await world.settle();
        (await world.only()).respond(200, versioned(2, control), "2");
        expect(new Set(await crowd)).toEqual(new Set(["2"]));
      },
    );
  });

  test("does not delay other visitors, nor the next reload of a response that is stale anyway", async () => {
    const world = await stored("no-cache");
    for (const version of [2, 3]) {
      const reloading = world.send("/page", RELOAD);
      (await world.only()).respond(200, versioned(version, version === 2 ? "no-cache" : undefined), `${version}`);
      await textOf(await reloading);
      await world.pass(1);
    }
    void world.send("/page", RELOAD);
    expect(statusOf(await world.send("/page"))).toMatch(/;hit/);
  });

  test("in a flood waits a tenth of a second, and the origin gets ten requests a second", async () => {
    const world = await stored();
    let [waiting, revalidations] = [0, 0];
    for (let elapsed = 0; elapsed < 1_000; elapsed += 10) {
      waiting += 1;
      void world.send("/page", RELOAD).then(() => waiting--);
      await world.settle();
      revalidations += world.requests.length;
      for (const call of world.requests.splice(0)) call.respond(304, versioned(1));
      await world.settle();
      expect(waiting).toBeLessThanOrEqual(10);
      await world.pass(10);
    }
    expect(revalidations).toBe(10);
  });

  test("ends with its time, while it waits for its round", async () => {
    const world = await stored("s-maxage=600");
    void world.send("/page", RELOAD, { budgetMillis: millis(60_000) });
    await world.only();
    await world.pass(1);
    const waiting = world.send("/page", RELOAD, { budgetMillis: millis(5_000) });
    await world.settle();
    await world.pass(5_000);
    expect((await waiting).status).toBe(504);
  });
});
