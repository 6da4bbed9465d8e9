// A hub numbers its region's changes by unsafe methods, and says how long edges may still serve responses without
// knowing of a change.

import { describe, expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { TELL_CHANGES_MILLIS } from "../../../control-plane/hub/change-log.ts";
import { LEASES_EXPIRE_AFTER } from "../../../control-plane/hub/leases/lease-times.ts";
import { HUB_LIMITS } from "../../../control-plane/hub/limits.ts";
import { met, shard, THREE } from "./hub-world.ts";
import { type Network, SETTLING } from "./network.ts";

/** Reports a change. Returns how long the hub takes to respond, and when the change applies, from the report. */
async function change(network: Network, scopes?: readonly number[]): Promise<{ took: number; appliesAfter: number }> {
  const reportedAt = network.now;
  const pending = network.hub("weur").changeLog.record({ v: 1, scopes });
  return network.finish(
    pending.then(({ appliesIn }) => ({
      took: network.now - reportedAt,
      appliesAfter: network.now - reportedAt + appliesIn,
    })),
  );
}

/** Hubs of which one has just granted a lease to its first shard. */
async function leased(): Promise<Network> {
  const network = await met(THREE);
  await network.sync("weur", 0);
  await network.sync("weur", 0);
  return network;
}

describe("changes", () => {
  test("come with each later lease of their region, and of no other", async () => {
    const network = await met(THREE);
    await change(network, [7, 8]);
    await change(network, [9]);
    expect((await network.sync("weur", 0)).changes).toMatchObject({ count: 3, scopes: [7, 8, 9] });
    expect((await network.sync("enam", 0)).changes).toMatchObject({ count: 0, scopes: [] });
  });

  test("are all unlisted after one that names no scopes, and stay as they are after an empty one", async () => {
    const network = await met(THREE);
    await change(network, [7]);
    await change(network, []);
    expect(network.hub("weur").changeLog.changes).toMatchObject({ count: 1, scopes: [7] });
    await change(network);
    expect(network.hub("weur").changeLog.changes).toMatchObject({ count: 2, scopes: [] });
  });

  test("keep their numbers across a restart", async () => {
    const network = await met(THREE);
    await change(network, [7]);
    const { hub } = network.hub("weur").changeLog.changes;
    network.restart("weur");
    await change(network, [8]);
    expect(network.hub("weur").changeLog.changes).toEqual({ hub, count: 2, scopes: [7, 8] });
  });

  test("begin again under another name with a new log", async () => {
    const network = await met(THREE);
    await change(network, [7]);
    const { hub } = network.hub("weur").changeLog.changes;
    network.loseDisk("weur");
    expect(network.hub("weur").changeLog.changes).toEqual({
      hub: expect.not.stringMatching(hub),
      count: 0,
      scopes: [],
    });
  });
});

describe("a change applies", () => {
  test("at once if no isolate has a lease, and leaves no timer", async () => {
    const network = await leased();
    await network.run(SETTLING);
    expect(await change(network, [7])).toEqual({ took: 0, appliesAfter: 0 });
    expect(network.isIdle).toBe(true);
  });

  test("as soon as the holders have it, if they have granted edges no lease", async () => {
    const network = await leased();
    expect(await change(network, [7])).toEqual({ took: 2, appliesAfter: 2 });
    expect(shard(network, "weur", 0).changes).toMatchObject({ count: 1, scopes: [7] });
    expect(shard(network, "weur", 1).changes).toBeUndefined();
  });

  test("after the last lease that a holder has granted to an edge, and a margin", async () => {
    const network = await leased();
    await network.sync("weur", 1);
    shard(network, "weur", 0).appliesIn = millis(300);
    shard(network, "weur", 1).appliesIn = millis(700);
    expect(await change(network, [7])).toEqual({ took: 2, appliesAfter: 702 + HUB_LIMITS.sentMarginMillis });
  });

  test("after the lease of a holder that does not respond, which delays the hub's response only briefly", async () => {
    const network = await leased();
    shard(network, "weur", 0).isResponding = false;
    await network.run(100);
    const expected = { took: TELL_CHANGES_MILLIS, appliesAfter: LEASES_EXPIRE_AFTER - 100 };
    expect(await change(network, [7])).toEqual(expected);
  });

  test("after the lease of an isolate whose shard responds from another one", async () => {
    const network = await leased();
    shard(network, "weur", 0).isolate = "another";
    expect(await change(network, [7])).toEqual({ took: 2, appliesAfter: LEASES_EXPIRE_AFTER });
  });

  test("after the leases that the hub has granted before its restart", async () => {
    const network = await leased();
    network.restart("weur");
    expect(await change(network, [7])).toEqual({ took: 0, appliesAfter: LEASES_EXPIRE_AFTER });
  });
});
