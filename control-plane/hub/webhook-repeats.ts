// Repeats a webhook's purge after its last call. A hosted CMS often calls before its API has the change, so the first
// purge only caches the old page again. The site keeps its cache between the repeats. They wait on the hub's disk.

import { addMillis, type EpochMillis, epochMillis, millis } from "../../config/runtime/units.ts";
import type { Scope } from "../purge/event.ts";
import { widened } from "../purge/widen.ts";
import type { OwedChange } from "../purge/wire.ts";

/** After the last call. Most systems lag by a few seconds, and Contentful's maintainers report up to two minutes. */
const REPEAT_AFTER_MILLIS = [10_000, 120_000] as const;
/** Webhooks with times of their own. Further ones share one, which each of their calls postpones. */
export const REPEATED_WEBHOOKS = 16;
const OTHERS = "*";

/** The repeats of one webhook. */
export interface Repeats extends Pick<OwedChange, "by" | "scopes"> {
  readonly calledAt: EpochMillis;
  /** How many have been made. */
  readonly made: number;
}

const dueAt = ({ calledAt, made }: Repeats): EpochMillis => addMillis(calledAt, millis(REPEAT_AFTER_MILLIS[made] ?? 0));

/** The list after a webhook's call. */
export function called(list: readonly Repeats[], name: string, scopes: readonly Scope[], now: EpochMillis): Repeats[] {
  const by = list.length < REPEATED_WEBHOOKS || list.some((one) => one.by === name) ? name : OTHERS;
  const earlier = list.find((one) => one.by === by)?.scopes ?? [];
  const own = { by, scopes: widened([...earlier, ...scopes]), calledAt: now, made: 0 };
  return [...list.filter((one) => one.by !== by), own];
}

/** The repeats that are due, and the list without them. After a long outage, one purge stands for all that it missed. */
export function takeDue(list: readonly Repeats[], now: EpochMillis): { due: Repeats[]; rest: Repeats[] } {
  // If the clock was set back, the times count from now.
  const dated = list.map((one) => ({ ...one, calledAt: epochMillis(Math.min(one.calledAt, now)) }));
  const rest = dated
    .map((one) => ({ ...one, made: REPEAT_AFTER_MILLIS.filter((after) => one.calledAt + after <= now).length }))
    .filter(({ made }) => made < REPEAT_AFTER_MILLIS.length);
  return { due: dated.filter((one) => dueAt(one) <= now), rest };
}

/** When the next repeat is due; undefined if none is left. */
export const nextDueAt = (list: readonly Repeats[]): EpochMillis | undefined =>
  list.length === 0 ? undefined : epochMillis(Math.min(...list.map(dueAt)));
