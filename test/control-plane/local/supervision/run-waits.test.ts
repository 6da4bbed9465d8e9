// When a local run has the timeouts of a deployment, and what its regions hear of that.

import { expect, test } from "vitest";
import type { Waits } from "../../../../config/runtime/time/waits.ts";
import { RunWaits } from "../../../../control-plane/local/supervision/run-waits.ts";

/** A run of one region, which takes a message once `isTaking` has resolved. */
function run(fixed?: Waits) {
  const world = { hasFault: false, isTaking: Promise.resolve(), heard: [] as Waits[] };
  const waits = new RunWaits({
    fixed,
    hasFault: () => world.hasFault,
    listening: () => ["weur"],
    send: (_region, sent) => world.isTaking.then(() => void world.heard.push(sent)),
  });
  return { world, waits };
}

const turn = () => new Promise(setImmediate);

test("a run waits endlessly, except while it has a fault", async () => {
  const { world, waits } = run();
  for (const hasFault of [false, true, false]) {
    world.hasFault = hasFault;
    await waits.announce();
  }
  expect(world.heard).toEqual(["endless", "as-deployed", "endless"]);
});

test("the timeouts of a deployment last until the last experiment has ended", async () => {
  const { world, waits } = run();
  const experiments = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  for (const { promise } of experiments) await waits.duringExperiment(promise);
  for (const { resolve } of experiments) {
    expect(world.heard.at(-1)).toBe("as-deployed");
    resolve();
    await turn();
  }
  expect(world.heard.at(-1)).toBe("endless");
});

test("a slow message is not overtaken by a later one", async () => {
  const { world, waits } = run();
  const slow = Promise.withResolvers<void>();
  Object.assign(world, { hasFault: true, isTaking: slow.promise });
  const first = waits.announce();
  await turn();
  Object.assign(world, { hasFault: false, isTaking: Promise.resolve() });
  const second = waits.announce();
  await turn();
  slow.resolve();
  await Promise.all([first, second]);
  expect(world.heard).toEqual(["as-deployed", "endless"]);
});

test("a run for tests keeps its waits during a fault, and its regions get no message", async () => {
  const { world, waits } = run("endless");
  world.hasFault = true;
  await waits.announce();
  expect([waits.current, world.heard]).toEqual(["endless", []]);
});
