// Runs in which a deployment deletes an immutable file at the origin, and purges everything else.

import type { Scope } from "../../control-plane/purge/event.ts";
import type { Chance } from "./chance.ts";
import { ACCEPTED } from "./encodings.ts";
import { SITE } from "./origin.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, regionOf, requestAt } from "./steps.ts";

/** The objects: the file, a page that claims to be immutable, and an ordinary one. */
const FILE = 0;
const PAGES = [2, 1] as const;

/** Each matches the file and the first page. */
const SCOPES: readonly Scope[] = [
  { kind: "everything" },
  { kind: "host", host: SITE },
  { kind: "prefix", prefix: `//${SITE}/a/` },
];

/**
 * The family `deployments`. One client requests the file. The origin drops it, the shield may lose its memory, and
 * clients of both regions request it in all encodings, some with a reload. Often a purge that does not spare follows, or
 * comes right before another that does. One region's shards may then be cut off from their hub.
 */
export function deployments(chance: Chance): Partial<Plan> {
  const regions = [NEAR, FAR] as const;
  const shield = chance.pick(regions);
  const visit = (at: number, object: number): Step => ({
    ...requestAt(at, chance.pick(regions)),
    object,
    accepts: chance.pick(ACCEPTED),
    visitor: at < BEGINS ? "new" : chance.pick(["new", "analytics", "reload"] as const),
  });
  const visits = (count: number, from: number, to: number, objects: readonly number[]): Step[] =>
    Array.from({ length: count }, () => visit(chance.between(from, to), chance.pick(objects)));
  // Purges of one scope share a record, in which they may hide each other.
  const scope = chance.pick(SCOPES);
  const purge = (at: number, object: number, options: { readonly keepImmutable?: true } = {}): Step => ({
    at,
    kind: "purge",
    region: chance.pick(regions),
    object,
    scopes: [chance.is(0.7) ? scope : chance.pick(SCOPES)],
    severity: "hard",
    key: undefined,
    waits: "complete",
    ...options,
  });
  const sparing = (at: number): Step => purge(at, PAGES[0], { keepImmutable: true });
  const removedAt = BEGINS + 6_000;
  const removal: Step[] = [
    purge(removedAt, FILE),
    ...(chance.is(0.6) ? [sparing(removedAt + chance.between(-20, 20))] : []),
    ...(chance.is(0.4)
      ? [{ at: removedAt - 1, kind: "deafen", region: chance.pick(regions), for: 6_000 } as const]
      : []),
  ];
  const isRemoved = chance.is(0.7);
  return {
    objects: ["file", "tagged", "immutable-page"],
    regions: regions.map((region) => regionOf(region, 1, chance)),
    shields: [shield],
    encodes: true,
    size: 2_500,
    keepsFile: { object: FILE, until: isRemoved ? removedAt : Number.POSITIVE_INFINITY },
    steps: inOrder([
      visit(3_000, FILE),
      ...visits(4, 3_000, 5_000, PAGES),
      // A simulated shard writes to its disk when it has served a request, for which the origin may need 900 ms.
      ...[1_000, 500].map((before) => ({ ...requestAt(BEGINS - before, shield), object: PAGES[1] })),
      { at: BEGINS - 1, kind: "drop", object: FILE },
      sparing(BEGINS),
      ...(chance.is(0.6) ? [{ at: BEGINS + 1, kind: "lose-isolate", region: shield } as const] : []),
      ...visits(10, BEGINS + 100, removedAt, [FILE, FILE, ...PAGES]),
      ...(isRemoved ? removal : []),
      ...visits(10, removedAt, removedAt + 5_000, [FILE, FILE, ...PAGES]),
    ]),
  };
}
