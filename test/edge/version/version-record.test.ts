// Which version of the configuration an edge uses while no region responds.

import { expect, test } from "vitest";
import { MiB } from "../../../config/runtime/units.ts";
import { COMPILED } from "../../../config/runtime/version.ts";
import { EdgeVersion } from "../../../edge/version/edge-version.ts";
import { readRecord } from "../../../edge/version/version-record.ts";
import { edgePorts } from "../../fixtures/edge-ports.ts";
import { MemoryStore } from "../../fixtures/memory-store.ts";
import { CONFIG, ShardWorld } from "../../fixtures/shard-world.ts";

const { config } = new ShardWorld(CONFIG);

function dataCentre() {
  const [store, clock] = [new MemoryStore(), { now: 1e9 }];
  const portsWith = (version, settings = "") =>
    edgePorts(config, "weur", {
      versionStore: () => ({ host: "site.test", store }),
      readVersion: async () => config,
      queryVersion: async () => version && { v: 1, version, content: { settings, kept: {} } },
    });
  const isolate = (ahead = 0) => {
    const edge = new EdgeVersion(() => clock.now + ahead);
    const alone = portsWith(undefined);
    return {
      gets: (version, settings) => edge.renew(portsWith(version, settings)),
      hearsOf: (version) => edge.heard(clock.now, version, alone),
      async inOutage() {
        await edge.renew(alone);
        return edge.config(alone).handledUnder.version;
      },
    };
  };
  return { store, clock, isolate };
}

test("a new isolate uses its data centre's version, however old, and otherwise the deployed one", async () => {
  const { clock, isolate } = dataCentre();
  expect(await isolate().inOutage()).toBe(COMPILED);
  await isolate().gets("closed");
  clock.now += 100 * 86_400_000;
  expect(await isolate().inOutage()).toBe("closed");
});

test("an idle isolate takes over the version that another one has seen since", async () => {
  const { clock, isolate } = dataCentre();
  const idle = isolate();
  await idle.gets("open");
  clock.now += 8_000;
  await isolate().gets("closed");
  expect(await idle.inOutage()).toBe("closed");
});

test("an isolate does not go back to an earlier record, even if its writer's clock was ahead", async () => {
  const { store, clock, isolate } = dataCentre();
  const running = isolate();
  await running.gets("open");
  await isolate(5_000).gets("open");
  const earlier = [...store.records];
  clock.now += 1_000;
  await running.gets("closed");
  for (const record of earlier) store.records.set(...record);
  expect(await running.inOutage()).toBe("closed");
});

test("the clocks decide between two versions whose order no isolate has seen", async () => {
  const { clock, isolate } = dataCentre();
  const idle = isolate();
  await idle.gets("open");
  clock.now += 1_000;
  await isolate().gets("closed");
  expect(await idle.inOutage()).toBe("closed");
});

test("an isolate that has heard of a version which it could not get keeps its own", async () => {
  const { clock, isolate } = dataCentre();
  const running = isolate();
  await running.gets("open");
  clock.now += 1_000;
  running.hearsOf("closed");
  expect(await running.inOutage()).toBe("open");
});

test("a version that is too large for the store leaves a new isolate the deployed one, and not the one before", async () => {
  const { clock, isolate } = dataCentre();
  await isolate().gets("open");
  clock.now += 8_000;
  await isolate().gets("closed", "x".repeat(3 * MiB));
  expect(await isolate().inOutage()).toBe(COMPILED);
});

test("a busy isolate writes the record about once a minute", async () => {
  const { store, clock, isolate } = dataCentre();
  const busy = isolate();
  for (let second = 0; second < 600; second += 1, clock.now += 1_000) await busy.gets("open");
  expect(store.writes).toBe(11);
});

test("a failed write leaves the record with its settings", async () => {
  const { store, clock, isolate } = dataCentre();
  await isolate().gets("closed", "rules");
  clock.now += 60_000;
  store.put = async () => {
    delete store.put;
    return false;
  };
  await isolate().gets("closed", "rules");
  expect(Object.hasOwn(store, "put")).toBe(false);
  expect((await readRecord({ store })).content.settings).toBe("rules");
});
