// A family with one region whose keys move between shards, each in an isolate of its own (families.ts). Clients change
// the objects with unsafe methods, and purge them. Some messages between shards take longer, so that a shard hears of a
// change later than others.

import type { Chance } from "./chance.ts";
import type { Plan, Step } from "./plan.ts";
import { BEGINS, FAR, inOrder, NEAR, purges, regionOf, requestAt } from "./steps.ts";

const OBJECTS = 3;
const LASTS = 30_000;

const requestFor = (at: number, object: number): Step => ({ ...requestAt(at), object }) as Step;

const changes = (at: number, object: number, shard: number): Step => ({
  at,
  kind: "change",
  region: NEAR,
  object,
  shard,
});

/** Constant requests for these objects keep the leases of their shards alive. */
function traffic(chance: Chance, objects: readonly number[], pause: number): Step[] {
  const steps: Step[] = [];
  for (let at = 2_500; at < LASTS; at += chance.between(1, 2 * pause)) steps.push(requestFor(at, chance.pick(objects)));
  return steps;
}

const movesTo = (at: number, weights: readonly number[], via = NEAR): Step => ({
  at,
  kind: "shards",
  region: NEAR,
  weights,
  via,
});

/** Weights of up to four shards, at least one of which owns something. */
function weightsBy(chance: Chance): readonly number[] {
  const weights = Array.from({ length: chance.between(1, 4) }, () => (chance.is(0.2) ? 0 : 1));
  return weights.some((weight) => weight > 0) ? weights : [1];
}

/** The ring changes again and again, with changes of objects at each of its steps. */
function unrest(chance: Chance, shards: number): Step[] {
  const steps = traffic(chance, [0, 1, 2], 250);
  for (let at = BEGINS; at < LASTS - 8_000; at += chance.pick([1_000, 3_000, 7_000, 12_000])) {
    steps.push(movesTo(at, weightsBy(chance), chance.pick([NEAR, FAR])));
    for (const after of [200, 2_500, 3_000, 3_500, 6_500]) {
      if (chance.is(0.5)) continue;
      const changedAt = at + after + chance.between(-300, 500);
      const object = chance.between(0, OBJECTS - 1);
      steps.push(changes(changedAt, object, chance.between(0, shards - 1)));
      for (let more = 4; more > 0; more -= 1) steps.push(requestFor(changedAt + chance.between(-50, 900), object));
    }
    if (chance.is(0.3)) steps.push(purges(at + chance.between(0, 5_000), chance.pick([NEAR, FAR]), chance));
    if (chance.is(0.2)) steps.push({ at: at + chance.between(0, 5_000), kind: "evict-shard", region: NEAR, shard: 0 });
  }
  return steps;
}

/**
 * Of two shards, the first has no requests, and so does not hear of a new ring. Then it is told of changes, and may not
 * reach its hub.
 */
export function idle(chance: Chance): Step[] {
  const objects = [1, 2];
  const steps = [...traffic(chance, objects, 400), movesTo(BEGINS, [0, 0, 1, 1])];
  for (let at = BEGINS + 6_000; at < LASTS; at += 4_000) {
    const object = chance.pick(objects);
    steps.push(changes(at, object, 0), requestFor(at + chance.between(300, 3_000), object));
  }
  return steps;
}

/**
 * An object that nobody has requested since the change of the ring is changed when its new owner may just still fetch
 * from the earlier one.
 */
function late(chance: Chance): Step[] {
  const last = BEGINS + chance.between(6_500, 9_500);
  return [
    ...traffic(chance, [0, 1], 400),
    requestFor(3_000, 2),
    movesTo(BEGINS, [0, 0, 1]),
    changes(last, 2, 0),
    ...Array.from({ length: 8 }, () => requestFor(last + chance.between(0, 500), 2)),
    ...Array.from({ length: 3 }, () => requestFor(last + chance.between(1_500, 3_000), 2)),
  ];
}

/** Objects are changed right after they have been requested from their new shards, if these have them so soon. */
function hasty(chance: Chance): Step[] {
  const steps = [movesTo(BEGINS, [0, 0, 1, 1])];
  for (let at = BEGINS - 1_500; at < BEGINS + 2_000; at += chance.between(5, 60)) {
    steps.push(requestFor(at, chance.between(0, OBJECTS - 1)));
  }
  for (const object of [0, 1, 2]) {
    const at = BEGINS + chance.between(50, 1_000);
    steps.push(changes(at, object, chance.between(0, 1)), requestFor(at + chance.between(50, 400), object));
  }
  return steps;
}

/**
 * The first shard gets its lease just before the ring changes, and the second one just after. The first is told of a
 * change to an object that a new shard may have by then.
 */
export function unaware(chance: Chance): Step[] {
  const changedAt = BEGINS + chance.between(500, 900);
  return [
    requestFor(BEGINS - chance.between(20, 200), 0),
    movesTo(BEGINS, [0, 0, 1, 1]),
    ...Array.from({ length: 3 }, () => requestFor(BEGINS + chance.between(20, 400), 1)),
    changes(changedAt, 1, 0),
    ...Array.from({ length: 4 }, () => requestFor(changedAt + chance.between(50, 3_000), 1)),
  ];
}

/** The ring stays as it is, but other shards than the owners serve requests as well, as for hot keys. */
function hot(chance: Chance): Step[] {
  const steps = traffic(chance, [0, 1, 2], 100);
  for (let at = BEGINS; at < LASTS; at += chance.between(500, 2_000)) {
    const object = chance.between(0, OBJECTS - 1);
    steps.push(changes(at, object, chance.between(0, 1)));
    for (let more = 6; more > 0; more -= 1) steps.push(requestFor(at + chance.between(-20, 300), object));
    if (chance.is(0.1)) steps.push(purges(at, chance.pick([NEAR, FAR]), chance));
  }
  return steps;
}

/** One of these situations. */
export function ringChanges(chance: Chance, situations = [unrest, idle, late, hasty, hot]): Partial<Plan> {
  const situation = chance.pick(situations);
  const shards = situation === unrest ? chance.between(1, 3) : 2;
  return {
    regions: [regionOf(FAR, 1, chance), regionOf(NEAR, shards, chance)],
    shields: [NEAR],
    shardsApart: true,
    spread: situation === hot ? 0.5 : 0,
    ringOverlap: situation === late ? 4_000 : situation === idle ? 1_000 : chance.pick([1_000, 4_000, 60_000]),
    objects: Array.from({ length: OBJECTS }, () => "tagged"),
    links: {
      loss: situation === idle ? 0.2 : 0,
      repetition: 0,
      delay: 5,
      hub: 1,
      hubSlow: 0,
      edge: 1,
      slow: chance.pick([0, 0.3]),
      stragglers: 0,
    },
    lasts: LASTS,
    steps: inOrder(situation(chance, shards)),
  };
}
