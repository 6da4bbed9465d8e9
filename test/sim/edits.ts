// The families in which editors' saves and a CMS's webhook purge a page.

import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, requestAt, several } from "./steps.ts";

/** Both regions have the page by `BEGINS`, however slow it is. */
const FIRST_VISITS: readonly Step[] = [1_500, 1_600, 4_000].flatMap((at) => [requestAt(at, NEAR), requestAt(at, FAR)]);

/** The family `frequent-edits`: saves come faster than the origin renders the page, and every visitor must get it. */
export function frequentEdits(chance: Chance): Partial<Plan> {
  const takes = chance.pick([1_300, 2_500]);
  const pause = chance.pick([400, 1_000]);
  const begins = BEGINS + 2 * takes;
  const ends = begins + 10_000;
  const edits = Array.from(
    { length: chance.pick([2, 10_000 / pause]) },
    (_, index): Step => ({ at: begins + pause * index, kind: "edit", region: chance.pick([NEAR, FAR]), object: 0 }),
  );
  return {
    objects: ["article"],
    slowObject: { object: 0, takes },
    isCalm: true,
    answersAll: true,
    coalesces: chance.is(0.5),
    ...(chance.is(0.5) && { residency: [NEAR, FAR] }),
    lasts: ends + 3 * takes,
    steps: inOrder([
      ...FIRST_VISITS,
      ...edits,
      ...[NEAR, FAR].flatMap((region) => several(chance.pick([2, 12]), chance, begins, ends, region)),
    ]),
  };
}

/**
 * The family `webhooks`: the origin has a change only after the call, and the hub that got the call may restart. An
 * impatient editor purges by hand meanwhile.
 */
export function webhooks(chance: Chance): Partial<Plan> {
  const region = chance.pick([NEAR, FAR]);
  const calls = Array.from(
    { length: chance.between(1, 3) },
    (): Step => ({ at: BEGINS + chance.between(0, 2_000), kind: "webhook", region, object: 0 }),
  );
  const restart: Step = { at: BEGINS + chance.between(2_500, 12_000), kind: "crash-hub", region, for: 300 };
  return {
    objects: ["article"],
    lag: chance.pick([5_000, 60_000]),
    steps: inOrder([
      ...FIRST_VISITS,
      ...calls,
      ...(chance.is(0.5) ? [restart] : []),
      ...[NEAR, FAR].flatMap((one) => several(4, chance, BEGINS, BEGINS + 13_000, one)),
      ...Array.from({ length: chance.between(0, 4) }, () =>
        purges(BEGINS + chance.between(500, 4_500), region, chance),
      ),
    ]),
  };
}

/** The family `typing`: one hub gets more saves than purge at once, and may restart while the last ones wait. */
export function typing(chance: Chance): Partial<Plan> {
  const region = chance.pick([NEAR, FAR]);
  const edits = Array.from(
    { length: chance.between(11, 20) },
    (_, index): Step => ({ at: BEGINS + 400 * index, kind: "edit", region, object: 0 }),
  );
  const ends = BEGINS + 400 * edits.length;
  const restart: Step = { at: ends + chance.between(0, 30_000), kind: "crash-hub", region, for: 300 };
  return {
    objects: ["article"],
    lasts: ends + 32_000,
    steps: inOrder([
      ...FIRST_VISITS,
      ...edits,
      ...(chance.is(0.5) ? [restart] : []),
      ...[NEAR, FAR].flatMap((one) => several(8, chance, BEGINS, ends, one)),
    ]),
  };
}
