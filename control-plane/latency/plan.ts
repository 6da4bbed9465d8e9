// The order of probes. Every round has each pair of place and kind exactly once, in a random order, so that drift (a
// busy machine, a filling cache, a network) affects all of them alike; measuring one place after the other would
// attribute drift to the place.

/**
 * The kinds of probe. `cold`: a URL never requested before. `warm`: a repeated URL right after another request, like
 * the rest of a page. `first`: that URL after a pause that ends the edge's lease, like a visit's first request.
 * `direct`: the origin without the CDN. For page views, `cold` is a region's first visitor and `warm` a later one.
 */
export const PROBE_KINDS = ["cold", "warm", "first", "direct"] as const;
export type ProbeKind = (typeof PROBE_KINDS)[number];

/** One planned request. */
export interface Probe {
  /** Index of the place in the list of places. */
  readonly place: number;
  readonly kind: ProbeKind;
  /** Round 0 opens connections and fills the cache for the warm URL; its probes are made but not counted. */
  readonly round: number;
  /** Position in the plan, from 0; it makes a cold probe's URL unique within the run. */
  readonly sequence: number;
}

export interface PlanOptions {
  readonly places: number;
  readonly kinds: readonly ProbeKind[];
  /** Counted probes for each place and kind. */
  readonly samples: number;
  /** Returns numbers from 0 up to 1, 1 excluded. */
  readonly random: () => number;
}

/** All probes of a run in their order: `samples` counted rounds after one that is not counted. */
export function planProbes({ places, kinds, samples, random }: PlanOptions): Probe[] {
  const probes: Probe[] = [];
  for (let round = 0; round <= samples; round++) {
    const pairs: Pick<Probe, "place" | "kind">[] = [];
    for (let place = 0; place < places; place++) for (const kind of kinds) pairs.push({ place, kind });
    shuffle(pairs, random);
    for (const pair of pairs) probes.push({ ...pair, round, sequence: probes.length });
  }
  return probes;
}

/** Plans probes that imitate a visit's first request. Each round has every place once, in random order. */
export function planVisits({ places, samples, random }: Omit<PlanOptions, "kinds">): Probe[][] {
  const counted = planProbes({ places, kinds: ["first"], samples, random }).filter(({ round }) => round > 0);
  return [...Map.groupBy(counted, ({ round }) => round).values()];
}

/** Views that share one empty cache. The numbers are indexes of places. */
export interface FirstVisitors {
  /** The place that visits beforehand, and is not counted. Undefined if no other region can. */
  readonly earlier: number | undefined;
  readonly visitors: number[];
}

/**
 * Groups the first `measured` places so that each is the first visitor of its region, after a visitor in another
 * region. `regions` has each place's region. Few groups spare the origin and the allowance for warming.
 */
export function planFirstVisitors(regions: readonly (string | undefined)[], measured: number): FirstVisitors[] {
  const groups: FirstVisitors[] = [];
  for (const [place, region] of regions.slice(0, measured).entries()) {
    if (region === undefined) continue;
    const group = groups.find(
      ({ earlier, visitors }) =>
        earlier !== undefined && [earlier, ...visitors].every((other) => regions[other] !== region),
    );
    const earlier = regions.findIndex((other) => other !== undefined && other !== region);
    if (group) group.visitors.push(place);
    else groups.push({ earlier: earlier < 0 ? undefined : earlier, visitors: [place] });
  }
  return groups;
}

/** Fisher-Yates: every order is equally likely. */
function shuffle<Item>(items: Item[], random: () => number): void {
  for (let last = items.length - 1; last > 0; last--) {
    const other = Math.floor(random() * (last + 1));
    const item = items[last] as Item;
    items[last] = items[other] as Item;
    items[other] = item;
  }
}
