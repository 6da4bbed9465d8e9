// Hubs and shards fold a series of imports, some of which name a page that is in use. Their tables of hashes have room
// for all of them, or overflow, or expire within the run. A region that misses some imports gets their hashes.

import type { Scope } from "../../control-plane/purge/event.ts";
import { PURGE_SET_LIMITS, type PurgeSetLimits } from "../../control-plane/purge/room.ts";
import type { Chance } from "./chance.ts";
import { urlOf } from "./origin.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, several } from "./steps.ts";

const IMPORTS = 6;
const IMPORT_MILLIS = 1_200;

const OF_THE_PAGE: readonly Scope[] = [
  { kind: "url", url: urlOf(0) },
  { kind: "tag", tag: "object-0" },
  { kind: "prefix", prefix: "//site.test/a" },
  { kind: "host", host: "site.test" },
  { kind: "everything" },
];

/** The limits of all purge sets in a run of any family. */
export const purgeLimitsOf = ({ purgeRecords, hashes }: Plan): PurgeSetLimits => ({
  ...PURGE_SET_LIMITS,
  records: purgeRecords,
  hashes: hashes?.max ?? purgeRecords ** 2,
});

/** The family `folded-hashes`. */
export function foldedHashes(chance: Chance): Partial<Plan> {
  const anywhere = () => chance.pick([NEAR, FAR]);
  const unrelated = (): Scope =>
    chance.is(0.7)
      ? { kind: "url", url: `http://site.test/imported/${chance.between(0, 99)}` }
      : { kind: "tag", tag: `object-${chance.between(100, 199)}` };
  const named = [chance.pick(OF_THE_PAGE), chance.pick(OF_THE_PAGE)];
  const imports = Array.from({ length: IMPORTS }, (_, index): Step => {
    const purge = purges(BEGINS + index * IMPORT_MILLIS, anywhere(), chance);
    const others = Array.from({ length: chance.between(1, 8) }, unrelated);
    if (chance.is(0.4)) return { ...purge, object: undefined, scopes: others };
    return { ...purge, severity: chance.pick(["hard", "soft"]), scopes: [chance.pick(named), ...others] };
  });
  return {
    purgeRecords: chance.between(3, 8),
    hashes: { max: chance.pick([8, 16, 1_000]), retentionSeconds: chance.pick([2, undefined]) },
    ...(chance.is(0.3) && { logEvents: 6 }),
    steps: inOrder([
      ...(chance.is(0.5) ? [{ at: BEGINS - 1, kind: "deafen", region: anywhere(), for: 4_000 } as const] : []),
      ...imports,
      ...[NEAR, FAR].flatMap((region) => [
        ...several(3, chance, 2_500, BEGINS, region),
        ...several(10, chance, BEGINS, BEGINS + (IMPORTS + 2) * IMPORT_MILLIS, region),
      ]),
    ]),
  };
}
