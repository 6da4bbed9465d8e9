// The table of `npx meridian cost` is that of this code. If this fails after a change that is meant, `npm run cost`
// measures again.

import { expect, test } from "vitest";
import { MEASURED } from "../../control-plane/cost/measured.generated.ts";
import type { Ratios } from "../../control-plane/cost/ratios.ts";
import { scriptOf } from "./isolate.node.ts";
import { measure } from "./measure.node.ts";

/** By how much a figure may differ: another order of the same work moves it by a few per cent. */
const TOLERANCE = 0.1;

test("the checked-in figures are within a tenth of what this code causes at 100 million requests a month", async () => {
  const noted = MEASURED.find(
    ({ load }) => load.regions === 3 && load.shards === 1 && load.perRegion === 12.68 && load.hits === 0.4,
  );
  if (noted === undefined) throw new Error("the table lacks this load");
  const ratios = await measure(await scriptOf(), noted.load);
  for (const [name, value] of Object.entries(noted.ratios)) {
    const found = ratios[name as keyof Ratios];
    expect(Math.abs(found - value), `${name}: ${value} in the table, ${found} now`).toBeLessThanOrEqual(
      Math.max(5, TOLERANCE * value),
    );
  }
});
