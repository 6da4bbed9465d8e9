// With more than sixteen others, a hub reports which hubs are up to date instead of all vectors. Driven by hand, since
// there are fewer regions than that; test/sim simulates a thousand hubs.

import { expect, test } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { GOSSIP_DIRECT } from "../../../control-plane/hub/gossip/fan-out.ts";
import { regionSet } from "../../../control-plane/membership/majority.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { Network } from "./network.ts";

const regions = Array.from({ length: GOSSIP_DIRECT + 2 }, (_, index) => `h${index}` as RegionId);
const [own, first, second, third] = regions as [RegionId, RegionId, RegionId, RegionId];

const exchange = (network: Network, region: RegionId, vector: Vector, holders = {}) =>
  network.hub(own).exchange({
    v: 1,
    from: `${region}.aaaaaa`,
    region,
    regions: regionSet([...network.sites.keys()]),
    vector,
    events: [],
    holders,
  });

test("with many hubs, a hub reports which others are up to date, and accepts such reports", () => {
  const network = new Network(regions);
  const { vector } = network.hub(own).state();
  expect(exchange(network, first, {}).holders).toEqual({});
  const response = exchange(network, second, vector, { [third]: `${third}.aaaaaa`, [own]: "h0.bbbbbb" });
  expect(response.held).toBeUndefined();
  expect(response.holders).toEqual({ [second]: `${second}.aaaaaa`, [third]: `${third}.aaaaaa` });
  expect(exchange(network, first, vector).holders).toHaveProperty(first);
});

test("with few hubs, a hub reports vectors", () => {
  const network = new Network(regions.slice(0, GOSSIP_DIRECT + 1));
  const response = exchange(network, first, {});
  expect([response.holders, response.held?.[first]?.hub]).toEqual([undefined, `${first}.aaaaaa`]);
});
