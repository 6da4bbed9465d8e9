// Settle times, for origins that lag: for a while after a purge, fetched responses are stored only if they are new
// enough. This file merges a scope's settle times, hub by hub. It drops those that had ended when their hub logged its
// newest one, and those that end before one without `minVersion`. Neither rule reads a clock, so merging is
// commutative, associative and idempotent. Only the purge set decides whether a stored response is valid.

import { unmarked } from "../../config/runtime/http/marked-tag.ts";
import { type EpochMillis, epochMillis, seconds } from "../../config/runtime/units.ts";
import type { MinVersion, PurgeEvent } from "./event.ts";
import { PURGE_LIMITS } from "./limits.ts";
import type { Settle, Settles } from "./wire.ts";

/** The version of a response, from its headers. */
export interface Version {
  readonly etag: string | undefined;
  readonly lastModified: EpochMillis | undefined;
}

/** A purge's settle time, if it has one. */
export function settlesOf(event: PurgeEvent): Settles | undefined {
  const { dot, at, settleSeconds, minVersion } = event;
  if (settleSeconds === undefined || !(settleSeconds > 0)) return undefined;
  const settle = { counter: dot.counter, at, seconds: seconds(settleSeconds) };
  return { [dot.hub]: [minVersion === undefined ? settle : { ...settle, minVersion }] };
}

/** Merges two sets of settle times; returns `a` itself if `b` adds nothing. */
export function joinSettles(a: Settles | undefined, b: Settles | undefined): Settles | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  let joined = a;
  for (const [hub, theirs] of Object.entries(b)) {
    const ours = a[hub] ?? [];
    const both = pruned(ours, theirs);
    const isSame = both.length === ours.length && both.every(({ counter }, index) => counter === ours[index]?.counter);
    if (!isSame) joined = { ...joined, [hub]: both };
  }
  return joined;
}

/** The settle times in `now` that are not in `before`. */
export function newSettles(before: Settles | undefined, now: Settles | undefined): readonly Settle[] {
  if (now === undefined || now === before) return [];
  return Object.entries(now).flatMap(([hub, settles]) => {
    const known = new Set(before?.[hub]?.map(({ counter }) => counter));
    return settles.filter(({ counter }) => !known.has(counter));
  });
}

/**
 * Caps settle times at half a minute, for a fold that applies them to all responses. **Decided**: risking a lagging
 * replica's old response is better than caching nothing for ten minutes.
 */
export function shortened(settles: Settles): Settles {
  const max = seconds(PURGE_LIMITS.settleEverythingSeconds);
  const short = (settle: Settle): Settle => (settle.seconds <= max ? settle : { ...settle, seconds: max });
  return Object.fromEntries(Object.entries(settles).map(([hub, list]) => [hub, list.map(short)]));
}

/** The earliest end of a settle time: the purge's timestamp plus the duration. */
export const endOf = ({ at, seconds: duration }: Settle): EpochMillis => epochMillis(at + duration * 1000);

function pruned(ours: readonly Settle[], theirs: readonly Settle[]): readonly Settle[] {
  const all = longest([...ours, ...theirs]);
  const newestAt = Math.max(...all.map(({ at }) => at));
  const open = all.filter((settle) => endOf(settle) > newestAt).sort(byEnd);
  const covering = open.findIndex(({ minVersion }) => minVersion === undefined);
  // Keeps the settle times that end last: down to the first without `minVersion`, and at most `settlesPerScope`.
  return open.slice(0, covering < 0 ? open.length : covering + 1).slice(0, PURGE_LIMITS.settlesPerScope);
}

/** Removes repeated settle times. If a node has shortened one, the full length wins. */
function longest(settles: readonly Settle[]): readonly Settle[] {
  const byCounter = new Map<number, Settle>();
  for (const settle of settles) {
    const known = byCounter.get(settle.counter);
    if (known === undefined || settle.seconds > known.seconds) byCounter.set(settle.counter, settle);
  }
  return [...byCounter.values()];
}

const byEnd = (one: Settle, other: Settle): number => endOf(other) - endOf(one) || other.counter - one.counter;

/**
 * Whether a response's `ETag` and `Last-Modified` satisfy `minVersion`, which permits storing during a settle time.
 * False without `minVersion`.
 */
export function isNewEnough(minVersion: MinVersion | undefined, { etag, lastModified }: Version): boolean {
  if (minVersion === undefined) return false;
  const { notEtags, lastModified: min } = minVersion;
  if (notEtags !== undefined && (etag === undefined || notEtags.some((old) => opaque(old) === opaque(etag))))
    return false;
  return min === undefined || (lastModified !== undefined && lastModified >= min);
}

/** An entity tag for weak comparison: without `W/` and the mark that Meridian may add when it encodes a response. */
const opaque = (etag: string): string => unmarked(etag).replace(/^W\//i, "");
