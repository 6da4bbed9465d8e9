// The entry of the simulator's bundle (bundle.node.ts): everything that runs production code. Other modules of a process
// get these functions from the bundle, and import only their types.

import { flightMemory } from "../../edge/body/flight-memory.ts";
import type { SmallCase } from "./cases.ts";
import type { Check } from "./findings.ts";
import { type Case, type Exploration, explore, MAX_ORDERS } from "./interleavings.ts";
import { leaseRace } from "./lease-race.ts";
import { race } from "./race.ts";

export { planOf } from "./families.ts";
export { simulate } from "./world.ts";

/** Tries the orders of a small case, until one fails `check`, or any check if none is named. */
export function exploreCase(small: SmallCase, check: Check | undefined): Promise<Exploration> {
  const begin = (): Promise<Case> => {
    // The search abandons many orders half-way. Their requests never return the memory that they hold in the isolate.
    flightMemory.hold(-flightMemory.held);
    return small.kind === "fills" ? race(small.plan) : leaseRace(small.plan);
  };
  return explore(begin, MAX_ORDERS, check);
}
