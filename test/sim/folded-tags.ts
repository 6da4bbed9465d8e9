// An import purges a page's tag among more tags than shards keep apart. They fold it into its stem, and may fold that
// into everything. A shield that misses the import gets the folded purges from its callers.

import type { Scope } from "../../control-plane/purge/event.ts";
import type { Chance } from "./chance.ts";
import type { Plan } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, several } from "./steps.ts";

/** The family `folded-tags`. */
export function foldedTags(chance: Chance): Partial<Plan> {
  const tags = (stem: string): Scope[] =>
    Array.from({ length: chance.between(8, 16) }, (_, index) => ({ kind: "tag", tag: `${stem}${index}` }));
  const anywhere = () => chance.pick([NEAR, FAR]);
  return {
    purgeRecords: chance.between(2, 8),
    steps: inOrder([
      ...[NEAR, FAR].flatMap((region) => several(3, chance, 2_500, BEGINS, region)),
      ...(chance.is(0.5) ? [{ at: BEGINS - 1, kind: "deafen", region: anywhere(), for: 4_000 } as const] : []),
      { ...purges(BEGINS, anywhere(), chance), scopes: tags("object-") },
      {
        ...purges(BEGINS + chance.between(1, 2_000), anywhere(), chance),
        object: undefined,
        scopes: tags(chance.pick(["object-1", "unrelated-", ""])),
      },
      ...[NEAR, FAR].flatMap((region) => several(6, chance, BEGINS, BEGINS + 5_000, region)),
    ]),
  };
}
