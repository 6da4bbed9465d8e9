// The ports of a local run. All are at fixed offsets from the front door's, so that several runs can coexist and a
// region keeps its port when others are left out.

import { REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";

export const DEFAULT_FRONT_DOOR = 8787;
/** The range of front door ports that leaves room for every other port. */
export const FRONT_DOOR_RANGE = { min: 1025, max: 65_535 - 14 - REGION_IDS.length } as const;

/**
 * The ports for tests: `count` blocks of `ports` ports, one block for each run. The runs' internal ports differ too,
 * because `holdFreePort` maps each block to its own part of another range.
 */
export const TEST_BLOCKS = { first: 12_001, ports: 40, count: 100 } as const;

export interface PortPlan {
  readonly frontDoor: number;
  readonly control: number;
  readonly exampleOrigin: number;
  /** The port of the example shop's second server. */
  readonly exampleCopy: number;
  readonly edges: Readonly<Record<RegionId, number>>;
}

/** Returns all of a run's fixed ports, given the front door's. */
export const portPlan = (frontDoor: number): PortPlan => ({
  frontDoor,
  control: frontDoor - 1,
  exampleOrigin: frontDoor + 12,
  exampleCopy: frontDoor + 13,
  edges: Object.fromEntries(REGION_IDS.map((region, index) => [region, frontDoor + 14 + index])) as PortPlan["edges"],
});
