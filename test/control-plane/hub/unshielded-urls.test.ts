// The limits of a hub's list of unshielded URLs. The simulator's family `early-writes` checks what clients read.

import { expect, test } from "vitest";
import { MAX_UNSHIELDED } from "../../../control-plane/hub/unshielded-urls.ts";
import { met, shard, THREE } from "./hub-world.ts";

const DAY = 86_400_000;
const add = (network, ...scopes) => network.finish(network.hub("weur").unshielded.add({ v: 1, scopes }));
const remove = async (network, { mark }) =>
  (await network.finish(network.hub("weur").unshielded.remove({ v: 1, mark }))).wasListed;
const listed = async (network) => (await network.sync("weur", 0)).unshielded?.scopes;

test("a URL stays until the shields have its latest change", async () => {
  const network = await met(THREE);
  const [first, second] = [await add(network, 1, 2), await add(network, 2, 3)];
  expect([await remove(network, first), await listed(network)]).toEqual([true, [2, 3]]);
  expect([await remove(network, second), await listed(network)]).toEqual([true, []]);
});

test("a lease holder that does not respond keeps the list from being in force, but not from being emptied", async () => {
  const network = await met(THREE);
  await network.sync("weur", 1);
  shard(network, "weur", 1).isResponding = false;
  const response = await add(network, 1);
  expect(response.isInForce).toBe(false);
  expect([await remove(network, response), await listed(network)]).toEqual([true, []]);
});

test("a full list refuses further URLs, until the shields can have no older responses", async () => {
  const network = await met(THREE);
  await add(network, ...Array(MAX_UNSHIELDED).keys());
  await network.run(7 * DAY);
  expect(await add(network, 1_000)).toEqual({ v: 1, isInForce: false });
  expect(await listed(network)).toHaveLength(MAX_UNSHIELDED);
  await network.run(DAY);
  expect([(await add(network, 1_000)).isInForce, await listed(network)]).toEqual([true, [1_000]]);
});

test("a hub says if it has lost the list", async () => {
  const network = await met(THREE);
  const response = await add(network, 1);
  network.site("weur").log.wipe();
  network.start("weur");
  expect(await remove(network, response)).toBe(false);
});
