// The hubs that a hub notifies, and the pauses between repairs.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  chooseTargets,
  GOSSIP_DIRECT,
  GOSSIP_FAN_OUT,
  GOSSIP_REPAIR_FIRST_MILLIS,
  GOSSIP_REPAIR_MAX_MILLIS,
  repairDelay,
  sample,
} from "../../../../control-plane/hub/gossip/fan-out.ts";

const peers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const never = (): number => {
  throw new Error("asked for randomness");
};

describe("the hubs to notify", () => {
  test("are all of them up to a limit, and a random few beyond it", () => {
    expect(chooseTargets(peers(GOSSIP_DIRECT), never)).toEqual(peers(GOSSIP_DIRECT));
    expect(chooseTargets(peers(GOSSIP_DIRECT + 1), () => 0.999)).toHaveLength(GOSSIP_FAN_OUT);
  });

  test("a sample has no peer twice and as many as there are", async () => {
    await fc.assert(
      fc.property(
        fc.nat(20),
        fc.nat(25),
        fc.iterator(fc.double({ min: 0, max: 0.999999, noNaN: true }), { minLength: Number.POSITIVE_INFINITY }),
        (count, wanted, stream) => {
          const chosen = sample(peers(count), wanted, () => stream.next().value as number);
          expect(chosen).toHaveLength(Math.min(count, wanted));
          expect(new Set(chosen).size).toBe(chosen.length);
        },
      ),
    );
  });
});

test("the pauses between repairs grow up to a limit", () => {
  expect(repairDelay(0, 0)).toBe(GOSSIP_REPAIR_FIRST_MILLIS);
  expect(repairDelay(1, 0)).toBe(2 * GOSSIP_REPAIR_FIRST_MILLIS);
  expect(repairDelay(1, 0.999)).toBeGreaterThanOrEqual(GOSSIP_REPAIR_FIRST_MILLIS);
  expect(repairDelay(1_000_000, 0)).toBe(GOSSIP_REPAIR_MAX_MILLIS);
});
