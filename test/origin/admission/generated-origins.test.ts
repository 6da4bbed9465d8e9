// The adaptive limit before generated origins. No rule can tell every slowdown from a queue at once, so one origin in twenty may
// fall short. `npm run bench -- generated-origins` plays more seeds.

import { expect, test } from "vitest";
import {
  generate,
  generateNeighbours,
  heldBack,
  isServedWell,
  play,
  recoveryOf,
  sparesNeighbours,
  withManyHosts,
} from "./generated-origins.ts";

test.each([
  ["healthy origins are not throttled", 40, "healthy", undefined],
  ["healthy origins with long polls are not throttled", 10, "healthy", "polls"],
  ["small origins keep serving checkouts", 10, "pool", undefined],
  ["small origins with long polls do so", 5, "pool", "polls"],
  ["small origins with quick files do so", 5, "pool", "files"],
  ["origins that share their cores do so", 5, "cores", undefined],
])("%s", async (_, count, server, beside) => {
  const short = [];
  for (let seed = 1; seed <= count; seed += 1)
    if (!(await isServedWell(generate(seed, server, beside)))) short.push(seed);
  expect(short.length, `the seeds ${short} fall short`).toBeLessThanOrEqual(Math.ceil(count / 20));
});

test.each([
  ["slow hosts hold back no others", (seed) => sparesNeighbours(generateNeighbours(seed, "healthy"))],
  [
    "hosts that overload their origin hold back no others",
    (seed) => sparesNeighbours(generateNeighbours(seed, "pool")),
  ],
  [
    "healthy origins with many hosts are not throttled",
    (seed) => isServedWell(withManyHosts(generate(seed, "healthy"))),
  ],
  ["small origins with many hosts serve checkouts", (seed) => isServedWell(withManyHosts(generate(seed, "pool")))],
])("%s", async (_, holdsFor) => {
  for (const seed of [1, 2, 3, 4]) expect(await holdsFor(seed), `seed ${seed}`).toBe(true);
});

test.each([1000, 1011])("a less busy slow host takes no places from quick ones, with the seed %i", async (seed) => {
  expect(await sparesNeighbours(generateNeighbours(seed, "healthy"))).toBe(true);
});

test.each([9000, 9009])("a burst at quiet hosts passes a busy one's queue, with the seed %i", async (seed) => {
  expect(await sparesNeighbours(generateNeighbours(seed, "pool"))).toBe(true);
});

const rush = (wants) => ({ wants, millis: 500, rate: 25, calm: { rate: 1 } });

test.each([
  ["visitors' pages", "crawl", { wants: "page", millis: 500, rate: 2 }],
  ["an app's calls", "crawl", { wants: "data", millis: 500, rate: 2 }],
  ["quick files", "page", { wants: "file", millis: 20, rate: 10, takesNoWorker: true }],
  ["long polls", "data", { wants: "data", millis: 20_000, rate: 2, takesNoWorker: true }],
])("%s do not wait behind a rush of the kind %s", async (_, kind, other) => {
  const { waits } = await play({ seed: 1, server: "pool", workers: 5, endpoints: [rush(kind), other] });
  expect(heldBack(waits.filter(({ endpoint }) => endpoint !== other))).toBeGreaterThan(50);
  expect(heldBack(waits.filter(({ endpoint }) => endpoint === other))).toBeLessThan(1);
});

test.each(["page", "data"])(
  "an origin that suddenly takes ten seconds longer for each %s is soon left alone",
  async (wants) => {
    expect(await recoveryOf(1, wants)).toBeLessThan(30_000);
  },
);
