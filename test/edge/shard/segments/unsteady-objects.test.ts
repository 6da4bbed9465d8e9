// A large object whose entity tag differs between the servers of its origin, and one that has simply changed.

import { describe, expect, test } from "vitest";
import { MiB } from "../../../../config/runtime/units.ts";
import { UNSTEADY_MILLIS } from "../../../../edge/shard/segments/unsteady-objects.ts";
import { bytesOf, LargeOrigin, taken, untilDoneBehind } from "../../../fixtures/large-origin.ts";
import { ShardWorld, statusOf } from "../../../fixtures/shard-world.ts";

const TOTAL = 6 * MiB;

/** A shard behind a shield. The origin's `servers` respond in turn, each with its own version. */
function site(servers: number) {
  const origin = new LargeOrigin(TOTAL);
  const [world, shield] = [new ShardWorld(), new ShardWorld()];
  origin.manner = () => {
    if (servers > 1) origin.version = 1 + (origin.requests.length % servers);
    return "honours";
  };
  const run = <Outcome>(outcome: Promise<Outcome>) => untilDoneBehind(world, shield, origin, outcome);
  const begin = (first: number) => run(world.send("/a", { range: `bytes=${first}-` }));
  /** Plays the object from an offset. Whatever arrives must be of the version that the response names. */
  const play = async (first = 0): Promise<string> => {
    const response = await begin(first);
    const { bytes, broke } = await run(taken(response));
    const version = Number(response.headers.get("etag")?.slice(2, -1));
    expect(Buffer.compare(bytes, bytesOf(version, first, first + bytes.length - 1))).toBe(0);
    return broke ? "broke" : statusOf(response);
  };
  return { origin, world, shield, run, begin, play };
}

describe("ranges of an object whose servers have different entity tags", () => {
  const BYPASSED = "meridian-shard;fwd=bypass;fwd-status=206;detail=etag-differs";

  test.each([2, 3, 5])("break off twice with %i servers, and then cost one origin request each", async (servers) => {
    const { origin, play } = site(servers);
    expect([await play(), await play(MiB)]).toEqual(["broke", "broke"]);
    const before = origin.requests.length;
    for (const first of [0, 2_000_000, TOTAL - 1]) expect(await play(first)).toBe(BYPASSED);
    expect(origin.requests.slice(before)).toEqual(["0-", "2000000-", `${TOTAL - 1}-`]);
  });

  test.each(["an hour", "a purge"])("are cached again after %s", async (end) => {
    const { origin, world, shield, play } = site(2);
    expect([await play(), await play(), await play()]).toEqual(["broke", "broke", BYPASSED]);
    origin.manner = () => "honours";
    for (const tier of [shield, world]) {
      if (end === "an hour") await tier.pass(UNSTEADY_MILLIS);
      else tier.purge({ kind: "url", url: "http://site.test/a" });
      tier.push();
    }
    expect(await play()).not.toMatch(/broke|bypass/);
  });
});

test("an object that has changed stays cached, although several readers of the old version notice it late", async () => {
  const { origin, run, begin, play } = site(1);
  const readers = [await begin(0), await begin(0), await begin(0)];
  origin.version = 2;
  for (const reader of readers) {
    expect((await run(taken(reader))).broke).toBe(true);
    expect(await play()).not.toMatch(/broke|bypass/);
  }
  expect(await play()).toMatch(/hit/);
});
