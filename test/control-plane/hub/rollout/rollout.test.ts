// Versions of the configuration spread among hubs like other decisions: no region loses one, and one region's canary
// decides for all.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { epochMillis, seconds } from "../../../../config/runtime/units.ts";
import { LEASES_EXPIRE_AFTER } from "../../../../control-plane/hub/leases/lease-times.ts";
import type { RequestCounts } from "../../../../control-plane/hub/rollout/canary.ts";
import type { VersionCommand } from "../../../../control-plane/hub/rollout/messages.ts";
import { decidedVersions } from "../../../../control-plane/hub/rollout/own-version.ts";
import { Network } from "../network.ts";

const REGIONS: readonly RegionId[] = ["weur", "enam", "apac"];

async function joined(): Promise<Network> {
  const network = new Network(REGIONS);
  await network.run(5_000);
  for (const region of REGIONS) await network.sync(region, 0);
  return network;
}

const command = (how: Partial<VersionCommand> = {}): VersionCommand => ({
  v: 1,
  settings: "{}",
  kept: {},
  neverCached: [],
  replaces: "0",
  by: "tester",
  ...how,
});
const CANARY = { trial: { region: "weur", seconds: seconds(10) } } as const;

/** Applies a version at one hub, and returns its id. */
async function apply(network: Network, how: Partial<VersionCommand> = {}, at: RegionId = "enam"): Promise<string> {
  const refusal = await network.finish(network.hub(at).rollout.apply(command(how)));
  expect(refusal).toBeUndefined();
  await network.run(200);
  return network.hub(at).rollout.state().versions[0]?.id ?? "none";
}

const used = (network: Network) => REGIONS.map((region) => network.hub(region).rollout.state().own.version);
const bad: RequestCounts = { requests: 100, errors: 50, originRequests: 0, originErrors: 0 };
const good: RequestCounts = { requests: 100, errors: 0, originRequests: 0, originErrors: 0 };
const none: RequestCounts = { requests: 0, errors: 0, originRequests: 0, originErrors: 0 };

/** Hubs that have just begun a canary in weur. Only the other regions have counted requests so far. */
async function inCanary(): Promise<{ readonly network: Network; readonly id: string }> {
  const network = await joined();
  network.counts = { weur: none, enam: good, apac: good };
  return { network, id: await apply(network, CANARY) };
}

/** Shards sync for a while, as with traffic. */
async function serve(network: Network, duration: number): Promise<void> {
  for (let passed = 0; passed < duration; passed += 1_000) {
    for (const region of REGIONS) await network.sync(region, 0);
    await network.run(1_000);
  }
}

describe("a version", () => {
  test("is used by every region, and in force once no shard and no edge can use the one before", async () => {
    const network = await joined();
    const id = await apply(network);
    expect(used(network)).toEqual([id, id, id]);
    expect(network.hub("weur").rollout.state().own.isInForce).toBe(false);
    await network.run(LEASES_EXPIRE_AFTER);
    // A shard has confirmed the version before to an edge, at the end of its lease.
    expect(network.hub("weur").rollout.state().own.isInForce).toBe(false);
    await network.run(LIMITS.versionHeldMillis);
    expect(network.hub("weur").rollout.state().own.isInForce).toBe(true);
  });

  test("is known after a restart, and to a hub that was away", async () => {
    const network = await joined();
    network.kill("apac");
    const id = await apply(network);
    network.start("apac");
    await network.run(10_000);
    for (const region of REGIONS) await network.sync(region, 0);
    network.restart("weur");
    expect(used(network)).toEqual([id, id, id]);
    expect(await network.finish(network.hub("apac").version(id))).toMatchObject({ settings: "{}", by: "tester" });
  });

  test("is not used by a region whose release cannot, which keeps the last good one and reports why", async () => {
    const network = await joined();
    const first = await apply(network);
    network.versionError = "routes[0].new is unknown";
    const second = await apply(network, { replaces: first });
    expect(used(network)).toEqual([first, first, first]);
    const { own, active } = network.hub("weur").rollout.state();
    expect(own.problem).toBe("routes[0].new is unknown");
    expect(active).toEqual({ weur: second, enam: second, apac: second });
  });

  test("is used by a region that has been added since", () => {
    const activation = { v: 1, kind: "activation", version: "v1", compiled: "a", by: "tester" } as const;
    const events = (["weur", "enam"] as const).map((region, index) => ({
      ...activation,
      region,
      dot: { hub: "weur.aaaa" as const, counter: index + 1 },
      at: epochMillis(index),
    }));
    const state = { events, replaced: [] };
    expect(decidedVersions(state, REGIONS, "a").versions).toEqual({ weur: "v1", enam: "v1", apac: "v1" });
    expect(decidedVersions(state, REGIONS, "b").versions).toEqual({});
  });

  test("is refused if another one was applied meanwhile", async () => {
    const network = await joined();
    await apply(network);
    const refusal = await network.finish(network.hub("apac").rollout.apply(command()));
    expect(refusal).toMatchObject({ code: "version-replaced" });
  });

  test("is refused by a hub whose deployment has other guards, and is not logged", async () => {
    const network = await joined();
    const usable = {
      compiled: "compiled",
      errorOf: () => undefined,
      guardChangeOf: () => "the route admin is removed",
    };
    network.deployed.set("apac", { usable });
    network.evict("apac");
    await network.run(1_000);
    const refusal = await network.finish(network.hub("apac").rollout.apply(command()));
    expect(refusal?.detail).toMatch(/^the route admin is removed\. .*npx meridian deploy$/);
    expect(network.hub("apac").rollout.state().versions).toEqual([]);
  });
});

describe("a version and a deployment", () => {
  const FIRST = "compiled";
  const FILES = ["0", "0", "0"];

  /** Restarts hubs with these files. Nobody calls them. */
  async function deploy(network: Network, compiled: string, regions = REGIONS): Promise<void> {
    for (const region of regions) {
      network.deployed.set(region, { usable: { compiled, errorOf: () => undefined, guardChangeOf: () => undefined } });
      network.evict(region);
    }
    await network.run(1_000);
  }

  test.each([
    ["version", {}],
    ["trial", CANARY],
  ])("a replaced %s does not return, even to hubs that slept through the deployment", async (_, how) => {
    const network = await joined();
    await apply(network, how);
    for (const files of ["b", "b", "c"]) await deploy(network, files, ["apac"]);
    await deploy(network, FIRST);
    expect(used(network)).toEqual(FILES);
  });

  test("unchanged files keep it, and so do the old hubs of a gradual deployment", async () => {
    const network = await joined();
    const id = await apply(network);
    await deploy(network, FIRST);
    for (const files of ["b", "b"]) await deploy(network, files, ["apac"]);
    expect(used(network)).toEqual([id, id, "0"]);
  });

  test("a late end spares a version that was applied meanwhile, even by a slow clock", async () => {
    const network = await joined();
    const replaces = await apply(network);
    await deploy(network, "b", ["weur"]);
    network.kill("weur");
    network.skew.set("apac", -60_000);
    await apply(network, { replaces }, "apac");
    const { settled: id } = network.hub("apac").rollout.state();
    await deploy(network, FIRST);
    await serve(network, 10_000);
    expect(used(network)).toEqual([id, id, id]);
  });

  test.each([
    ["other files end it in the log, for the way back", "b", false],
    ["the same files keep it", FIRST, true],
  ])("after a release that noted no deployments, %s", async (_, files, isRetained) => {
    const network = await joined();
    const id = await apply(network);
    const { log } = network.site("apac");
    const remembered = log.remembered.bind(log);
    log.remembered = (name) => (name === "deployed" ? undefined : remembered(name));
    await deploy(network, files, ["apac"]);
    expect(used(network)).toEqual(isRetained ? [id, id, id] : FILES);
  });

  test("it also ends if such a release ran between two starts with the same files", async () => {
    const network = await joined();
    await apply(network);
    network.site("enam").log.remember("deployed", JSON.stringify({ compiled: "b", replaced: [] }));
    await deploy(network, "b", ["enam"]);
    expect(used(network)).toEqual(FILES);
  });
});

describe("a canary", () => {
  test("ends in its region alone if errors rise there", async () => {
    const { network, id } = await inCanary();
    expect(used(network)).toEqual([id, "0", "0"]);
    const refusal = await network.finish(network.hub("apac").rollout.apply(command()));
    expect(refusal).toMatchObject({ code: "trial-under-way" });
    await serve(network, 5_000);
    network.counts = { ...network.counts, weur: bad };
    await serve(network, 3_000);
    expect(used(network)).toEqual(["0", "0", "0"]);
    const [last] = network.hub("apac").rollout.state().activations;
    expect(last).toMatchObject({ region: "weur", version: "0", reason: expect.stringContaining("50 % of its 100") });
  });

  test("leads to all regions if they do not", async () => {
    const { network, id } = await inCanary();
    await serve(network, 5_000);
    network.counts = { ...network.counts, weur: good };
    await serve(network, 5_000);
    expect(used(network)).toEqual([id, "0", "0"]);
    await serve(network, 6_000);
    expect(used(network)).toEqual([id, id, id]);
    expect(network.hub("apac").rollout.state().trial).toBeUndefined();
  });

  test("continues after a restart of the region's hub, and ends by a command at any hub", async () => {
    const network = await joined();
    network.counts = { weur: good, enam: good, apac: good };
    await apply(network, CANARY);
    await serve(network, 4_000);
    network.restart("weur");
    expect(network.hub("weur").rollout.state().trial).toMatchObject({ region: "weur" });
    await network.finish(network.hub("apac").rollout.endCanary({ by: "tester", reason: "enough" }));
    await network.run(200);
    expect(used(network)).toEqual(["0", "0", "0"]);
  });

  test("that was ended elsewhere never spreads, although its region has not heard of that", async () => {
    const { network } = await inCanary();
    await serve(network, 6_000);
    network.counts = { ...network.counts, weur: good };
    network.isolate("weur");
    await network.finish(network.hub("apac").rollout.endCanary({ by: "tester", reason: "enough" }));
    await serve(network, 8_000);
    network.isolate("weur", false);
    await serve(network, 5_000);
    expect(used(network)).toEqual(["0", "0", "0"]);
  });

  test("whose region is lost is ended by the others", async () => {
    const network = await joined();
    await apply(network, CANARY);
    network.kill("weur");
    await network.run(59_000);
    expect(network.hub("enam").rollout.state().trial).toBeDefined();
    for (let looks = 0; looks < 10; looks += 1) {
      await network.run(1_000);
      for (const region of ["enam", "apac"] as const) network.hub(region).rollout.state();
    }
    const { trial: canary, activations } = network.hub("apac").rollout.state();
    expect(canary).toBeUndefined();
    expect(activations.map(({ reason }) => reason)).toEqual(["weur has reported no result", undefined]);
    network.start("weur");
    await serve(network, 5_000);
    expect(used(network)).toEqual(["0", "0", "0"]);
  });

  test("that failed in a region without contact returns that region to what the others use by then", async () => {
    const { network } = await inCanary();
    await serve(network, 2_000);
    network.isolate("weur");
    await network.finish(network.hub("apac").rollout.endCanary({ by: "tester", reason: "enough" }));
    const id = await apply(network, {}, "apac");
    network.counts = { ...network.counts, weur: bad };
    await serve(network, 4_000);
    expect(used(network)).toEqual(["0", id, id]);
    network.isolate("weur", false);
    await serve(network, 5_000);
    expect(used(network)).toEqual([id, id, id]);
  });

  test("that fails returns its region to what the others use by then", async () => {
    const network = await joined();
    network.isolate("apac");
    const id = await apply(network);
    const { seconds: tried } = CANARY.trial;
    const canary = { region: "apac", seconds: tried } as const;
    await network.finish(network.hub("apac").rollout.apply(command({ trial: canary })));
    network.isolate("apac", false);
    await network.run(30_000);
    expect(used(network).slice(0, 2)).toEqual([id, id]);
    expect(used(network)[2]).not.toBe(id);
    await network.finish(network.hub("weur").rollout.endCanary({ by: "tester", reason: "enough" }));
    await network.run(200);
    expect(used(network)).toEqual([id, id, id]);
  });

  test("leaves the others at their version, even if one of them last ended a canary without knowing it", async () => {
    const regions = ["weur", "enam"] as const;
    const network = new Network(regions);
    await network.run(5_000);
    network.isolate("enam");
    const { seconds: tried } = CANARY.trial;
    await network.finish(network.hub("enam").rollout.apply(command({ trial: { region: "enam", seconds: tried } })));
    const common = await apply(network, {}, "weur");
    await network.finish(network.hub("enam").rollout.endCanary({ by: "tester", reason: "enough" }));
    network.isolate("enam", false);
    await network.run(30_000);
    const id = await apply(network, { replaces: common, ...CANARY }, "weur");
    expect(regions.map((region) => network.hub(region).rollout.state().own.version)).toEqual([id, common]);
  });

  test("that has passed is not ended by a hub that has not heard of that", async () => {
    const { network, id } = await inCanary();
    await serve(network, 6_000);
    network.counts = { ...network.counts, weur: good };
    network.isolate("apac");
    await serve(network, 8_000);
    network.isolate("apac", false);
    await network.run(2_000);
    const { rollout } = network.hub("apac");
    expect(rollout.state().trial).toBeDefined();
    await network.finish(rollout.endCanary({ by: "tester", reason: "enough" }));
    expect(rollout.state()).toMatchObject({ settled: id, trial: undefined });
    expect(rollout.state().activations.map(({ reason }) => reason)).not.toContain("enough");
  });
});
