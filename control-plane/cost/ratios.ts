// Estimates the usage (calls, rows, billed time) that client requests cause at any load. `test/cost/` measures it at
// some loads, and this file interpolates between them.

/**
 * The average usage that a thousand client requests cause. `shard`, `lease`, `shield`, `hub`, `meter` and `alarm` count
 * requests to Durable Objects.
 */
export interface Ratios {
  /** Responses from copies in the client's data centre, which cost no request to a Durable Object. */
  readonly edgeHits: number;
  /** Requests from edges to shards. */
  readonly shard: number;
  /** The requests to shards that only confirm an edge's copy. `shard` includes them. */
  readonly confirmations: number;
  /** Renewals of an edge's lease, while its copies serve requests. */
  readonly lease: number;
  /** Requests from shards to shields and to fetchers. */
  readonly shield: number;
  readonly hub: number;
  readonly meter: number;
  readonly alarm: number;
  /** Subrequests of Workers and Durable Objects. They are not billed, but limited for each request. */
  readonly subrequests: number;
  /** The billed seconds of all Durable Objects together. */
  readonly activeSeconds: number;
  readonly rowsWritten: number;
  readonly rowsRead: number;
}

export interface Load {
  readonly regions: number;
  /** Shards in each region. */
  readonly shards: number;
  /** Client requests that one region gets in a second, on average. */
  readonly perRegion: number;
  /** The share of requests whose response is stored in the client's region, 0 to 1. */
  readonly hits: number;
}

export interface Measured {
  readonly load: Load;
  readonly ratios: Ratios;
}

/**
 * Interpolates the ratios at `load`: linearly in regions, shards and hits, and in the logarithm of the request rate. A
 * rate outside the measured range is clamped to it. So is the number of shards, and the region's rate is then scaled to
 * keep the rate of each shard.
 */
export function ratiosAt(measured: readonly Measured[], load: Load): Ratios {
  const shards = within(measured, "shards", load.shards);
  const perRegion = (load.perRegion * shards) / load.shards;
  const between = (group: readonly Measured[], [axis, ...others]: typeof AXES): Ratios => {
    if (axis === undefined) return (group[0] as Measured).ratios;
    const at = axis({ ...load, shards, perRegion: within(group, "perRegion", perRegion) });
    return along(group, axis, at, (part) => between(part, others));
  };
  return between(measured, AXES);
}

const AXES: readonly ((load: Load) => number)[] = [
  ({ regions }) => regions,
  ({ shards }) => shards,
  ({ perRegion }) => Math.log(perRegion),
  ({ hits }) => hits,
];

/** Clamps `value` to the measured range of the quantity `name`. */
function within(measured: readonly Measured[], name: keyof Load, value: number): number {
  const values = measured.map(({ load }) => load[name]);
  return Math.min(Math.max(value, Math.min(...values)), Math.max(...values));
}

/**
 * Interpolates or extrapolates `measured` linearly along one axis, such as the number of shards, to the position `at`.
 * `of` gives a measurement's position. `ratios` combines the measurements at one position.
 */
function along(
  measured: readonly Measured[],
  of: (load: Load) => number,
  at: number,
  ratios: (group: readonly Measured[]) => Ratios,
): Ratios {
  const groups = [...Map.groupBy(measured, ({ load }) => of(load))].sort(([a], [b]) => a - b);
  const last = groups.length - 1;
  const next = groups.findIndex(([value]) => value >= at);
  const upper = groups[next < 0 ? last : Math.max(next, Math.min(1, last))];
  if (upper === undefined) throw new Error("nothing was measured");
  const lower = groups[groups.indexOf(upper) - 1] ?? upper;
  const share = upper === lower ? 0 : (at - lower[0]) / (upper[0] - lower[0]);
  const [from, to] = [ratios(lower[1]), ratios(upper[1])];
  const mix = (name: keyof Ratios): number => Math.max(0, from[name] + share * (to[name] - from[name]));
  return Object.fromEntries(
    (Object.keys(from) as (keyof Ratios)[]).map((name) => [name, mix(name)]),
  ) as unknown as Ratios;
}
