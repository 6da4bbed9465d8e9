// The table of `npx meridian cost` is that of this code, evaluated at the README's traffic. That load lies between the
// table's rows, so its own figures are noted here. If this fails after a change that is meant, measure the table again
// with `npm run cost`, and then note the new figures.

import { expect, test } from "vitest";
import { billOf, MONTH_SECONDS } from "../../control-plane/cost/bill.ts";
import { MEASURED } from "../../control-plane/cost/measured.generated.ts";
import type { Ratios } from "../../control-plane/cost/ratios.ts";
import { scriptOf } from "./isolate.node.ts";
import { measure } from "./measure.node.ts";
import { README_TRAFFIC } from "./readme-traffic.ts";

const NOTED: Ratios = {
  edgeHits: 355.6,
  shard: 652,
  confirmations: 23,
  lease: 0.6,
  shield: 362.3,
  hub: 241.3,
  meter: 113.8,
  alarm: 24,
  subrequests: 1783.6,
  activeSeconds: 96.4,
  rowsWritten: 526.6,
  rowsRead: 711.3,
};

/** By how much the bill and each figure may differ: another order of the same work moves them by a few per cent. */
const TOLERANCE = { dollars: 2.5, share: 0.1 } as const;

test("the README's traffic costs what was noted, and no more than the estimate", async () => {
  const { requests, regions, shards, hits } = README_TRAFFIC;
  const load = { regions, shards, hits, perRegion: requests / MONTH_SECONDS / regions };
  const dollarsOf = (ratios: Ratios): number => billOf(README_TRAFFIC, [{ load, ratios }]).total;
  const found = await measure(await scriptOf(), load);
  const [before, now] = [dollarsOf(NOTED), dollarsOf(found)];
  const change = `${before} dollars before, and ${now} now, with ${JSON.stringify(found)}`;
  expect(Math.abs(now - before), change).toBeLessThanOrEqual(TOLERANCE.dollars);
  expect(now, change).toBeLessThanOrEqual(billOf(README_TRAFFIC, MEASURED).total + TOLERANCE.dollars);
  for (const [name, noted] of Object.entries(NOTED)) {
    const difference = Math.abs(found[name as keyof Ratios] - noted);
    expect(difference, `${name} has changed: ${change}`).toBeLessThanOrEqual(Math.max(5, TOLERANCE.share * noted));
  }
});
