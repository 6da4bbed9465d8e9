// Version vectors: a dot identifies one event of one hub, and a vector lists the events known without gaps.
// Joining vectors takes maxima, so it is commutative, associative and idempotent: loss, repetition and order of
// messages do not matter.

/**
 * The id of a hub's log: its region and a random suffix, such as `weur.k3f9x2m7q1za`. A replacement log gets a new id,
 * so dots stay unique.
 */
export type HubId = string;

export const regionOf = (hub: HubId): string => hub.slice(0, hub.indexOf("."));

/** One event: the hub that accepted it, and its position in that hub's log, from 1 without gaps. */
export interface Dot {
  readonly hub: HubId;
  readonly counter: number;
}

/** For each hub the highest counter known without gaps; a hub that is absent counts as 0. */
export type Vector = Readonly<Record<HubId, number>>;

export const EMPTY_VECTOR: Vector = Object.freeze({});

/** Whether `vector` includes the event at `dot`. */
export const covers = (vector: Vector, dot: Dot): boolean => (vector[dot.hub] ?? 0) >= dot.counter;

/** Whether `vector` includes all events of `other`. */
export function coversAll(vector: Vector, other: Vector): boolean {
  if (vector === other) return true;
  for (const hub in other) if ((vector[hub] ?? 0) < (other[hub] as number)) return false;
  return true;
}

/** The least vector that covers both; returns an argument itself if it covers the other. */
export function join(a: Vector, b: Vector): Vector {
  if (coversAll(a, b)) return a;
  if (coversAll(b, a)) return b;
  const joined: Record<HubId, number> = { ...a };
  for (const hub in b) joined[hub] = Math.max(joined[hub] ?? 0, b[hub] as number);
  return joined;
}

/** `weur.k3f9x2.17`: how a dot is written in receipts and logs. */
export const formatDot = (dot: Dot): string => `${dot.hub}.${dot.counter}`;

/** Parses the result of `formatDot`; undefined if `text` is not a dot. */
export function parseDot(text: string): Dot | undefined {
  const match = /^([a-z-]{2,8}\.[a-z0-9]{4,16})\.([1-9][0-9]{0,14})$/.exec(text);
  return match ? { hub: match[1] as string, counter: Number(match[2]) } : undefined;
}

/** The number of events that a vector covers. */
export const countOf = (vector: Vector): number => Object.values(vector).reduce((sum, counter) => sum + counter, 0);
