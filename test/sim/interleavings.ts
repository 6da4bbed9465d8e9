// Enumerates every distinct order in which events can be delivered. Each event happens at one node, and two events at
// different nodes can be swapped without any effect, so one of the two orders is enough. Sleep sets (Godefroid 1996)
// track this: an event that was tried first at some point is not tried again after events that it commutes with. Runs
// are replayed from the beginning, since promises cannot be copied.

import { type Check, type Finding, firstOf } from "./findings.ts";
import { settle } from "./scheduler.ts";

/** The node where an event happens, and the events at that node with which it commutes all the same. */
interface Place {
  readonly node: string;
  readonly among: string | undefined;
}

/** The node of an event that commutes with no other, such as the passing of time. */
export const EVERYWHERE = "everywhere";

const commute = (one: Place, other: Place): boolean =>
  (one.node !== EVERYWHERE && other.node !== EVERYWHERE && one.node !== other.node) ||
  (one.among !== undefined && one.among === other.among);

/** Pending events, in no particular order. */
export class Pending {
  readonly #waiting = new Map<string, { readonly place: Place; readonly act: () => void | Promise<void> }>();
  /**
   * The event that is being delivered, and how many events it has caused. So events have the same names in every order.
   */
  #cause = "";
  #caused = 0;

  /** Adds an event at `node`. Events there with the same `among` commute. */
  add(node: string, act: () => void | Promise<void>, among?: string): void {
    const name = `${this.#cause}/${this.#caused++}`;
    this.#waiting.set(name, { place: { node, among }, act });
  }

  get names(): readonly string[] {
    return [...this.#waiting.keys()].sort();
  }

  placeOf(name: string): Place {
    const event = this.#waiting.get(name);
    if (event === undefined) throw new Error(`no event ${name} waits`);
    return event.place;
  }

  /** Delivers an event and lets all its effects settle. */
  async deliver(name: string): Promise<void> {
    const event = this.#waiting.get(name);
    if (event === undefined) throw new Error(`no event ${name} waits`);
    this.#waiting.delete(name);
    this.#cause = name;
    this.#caused = 0;
    await event.act();
    await settle();
  }
}

/** One setup: it schedules its first events when it is created, and is checked at the end. */
export interface Case {
  readonly pending: Pending;
  /** The findings at the end, after all events. */
  check(): readonly Finding[];
}

export interface Exploration {
  /** The number of distinct orders. */
  readonly orders: number;
  /** The first order that failed, event by event. */
  readonly failed: (Finding & { readonly order: readonly string[] }) | undefined;
}

/** A point in an order: the events that could come next, and those that need not be tried. */
interface Point {
  readonly enabled: readonly { readonly name: string; readonly place: Place }[];
  readonly asleep: Set<string>;
  chosen: string;
}

/** Enough for cases that take seconds. */
export const MAX_ORDERS = 20_000;

/**
 * Delivers the events of `begin()` in every order, until one fails `check`, or any check if none is named. Throws beyond
 * `max` orders, so that no case is tried partially.
 */
export async function explore(begin: () => Promise<Case>, max: number, check?: Check): Promise<Exploration> {
  let path: Point[] = [];
  let orders = 0;
  for (;;) {
    const world = await begin();
    for (const point of path) await world.pending.deliver(point.chosen);
    const isWhole = await extend(world, path);
    if (isWhole) {
      orders++;
      const found = firstOf(world.check(), check);
      if (found !== undefined) return { orders, failed: { ...found, order: path.map(({ chosen }) => chosen) } };
      if (orders > max) throw new Error(`more than ${max} orders: the case is too large to be tried whole`);
    }
    path = nextPath(path);
    if (path.length === 0) return { orders, failed: undefined };
  }
}

/**
 * Continues from the last point until no event is pending. False if another order has covered all events that could
 * come next.
 */
async function extend({ pending }: Case, path: Point[]): Promise<boolean> {
  for (;;) {
    const enabled = pending.names.map((name) => ({ name, place: pending.placeOf(name) }));
    if (enabled.length === 0) return true;
    const asleep = asleepAfter(path.at(-1));
    const next = enabled.find(({ name }) => !asleep.has(name));
    if (next === undefined) return false;
    path.push({ enabled, asleep, chosen: next.name });
    await pending.deliver(next.name);
  }
}

/** The sleeping events after a point: those that slept there and commute with the chosen event. */
function asleepAfter(point: Point | undefined): Set<string> {
  if (point === undefined) return new Set();
  const placeOf = (name: string) => point.enabled.find((event) => event.name === name)?.place as Place;
  const chosen = placeOf(point.chosen);
  return new Set([...point.asleep].filter((name) => commute(placeOf(name), chosen)));
}

/** The path up to the last point with another choice, with that choice made. */
function nextPath(path: readonly Point[]): Point[] {
  for (let depth = path.length - 1; depth >= 0; depth--) {
    const point = path[depth] as Point;
    point.asleep.add(point.chosen);
    const next = point.enabled.find(({ name }) => !point.asleep.has(name));
    if (next === undefined) continue;
    return [...path.slice(0, depth), { ...point, chosen: next.name }];
  }
  return [];
}
