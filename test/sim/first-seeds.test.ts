// The first two hundred runs of the simulation, as part of `npm test`; simulate.test.ts has the rest.

import { expect, test } from "vitest";
import { search } from "./fleet.node.ts";

test("two hundred runs of the whole CDN with faults find no broken guarantee", async () => {
  const { runs, edge, failed } = await search(1, 200, { processes: 1 });
  expect(failed && `${failed.check}: ${failed.detail} (npm run simulate -- --seed ${failed.seed})`).toBeUndefined();
  expect(runs).toBe(200);
  // The checks must have seen every way in which an edge answers.
  for (const [how, responses] of Object.entries(edge)) expect(responses, how).toBeGreaterThan(5);
}, 300_000);
