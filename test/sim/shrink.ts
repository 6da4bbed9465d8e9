// Shortens a failing run: omits steps, then faults of links and clocks, as long as the same check still fails. Every
// purpose has its own random stream, so the rest of the run stays the same.

import type { Check } from "./findings.ts";
import type { Plan, Step } from "./plan.ts";
import type { Result } from "./world.ts";

type Simulate = (plan: Plan, tells?: boolean) => Promise<Result>;

/** The shortest plan found that fails the same check, and its run with a trace. */
export async function shrink(
  plan: Plan,
  check: Check,
  simulate: Simulate,
): Promise<{ readonly plan: Plan; readonly result: Result }> {
  const fails = async (candidate: Plan): Promise<boolean> =>
    (await simulate(candidate)).findings.some((finding) => finding.check === check);
  let best = plan;
  const tryPlan = async (candidate: Plan): Promise<boolean> => {
    if (!(await fails(candidate))) return false;
    best = candidate;
    return true;
  };
  const { links } = plan;
  await tryPlan({
    ...best,
    links: { ...links, loss: 0, repetition: 0, slow: 0, hubSlow: 0, stragglers: 0 },
    broken: 0,
  });
  for (const quiet of ["loss", "repetition", "slow", "hubSlow", "stragglers"] as const) {
    if (best.links[quiet] > 0) await tryPlan({ ...best, links: { ...best.links, [quiet]: 0 } });
  }
  await tryPlan({ ...best, regions: best.regions.map((region) => ({ ...region, clocks: RIGHT_CLOCKS })) });
  // Each removed step may make another one removable.
  for (let before = Number.POSITIVE_INFINITY; best.steps.length < before;) {
    before = best.steps.length;
    for (let size = Math.ceil(before / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let start = 0; start < best.steps.length;) {
        const steps = [...best.steps.slice(0, start), ...best.steps.slice(start + size)];
        if (!(await tryPlan({ ...best, steps }))) start += size;
      }
    }
  }
  return { plan: best, result: await simulate(best, true) };
}

const RIGHT = { skew: 0, drift: 0 };
const RIGHT_CLOCKS = { hub: RIGHT, shards: RIGHT, edge: RIGHT };

/** A step as a line: its instant, its kind and all its members. `Step` (plan.ts) says what they mean. */
export const stepTold = ({ at, kind, ...members }: Step): string =>
  `${String(at).padStart(6)}  ${kind.padEnd(13)} ${JSON.stringify(members)}`;
