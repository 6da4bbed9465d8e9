// Purges that spare immutable files. A scope's record lists all its purges, and separately those that also apply to
// immutable files. Both lists are joined by their maxima, so a purge that spares never hides one that does not, in any
// order. A record without the second list spares nothing, so losing that list only purges more.

import type { PurgeEvent, Scope } from "./event.ts";
import type { PurgeTarget } from "./purge-target.ts";
import { coversAll, type Dot, EMPTY_VECTOR, join } from "./vector.ts";
import type { PurgeDots, PurgeRecord } from "./wire.ts";

type Purges = Pick<PurgeRecord, "soft" | "hard" | "ofImmutable">;

const NO_DOTS: PurgeDots = { soft: EMPTY_VECTOR, hard: EMPTY_VECTOR };

/**
 * Whether a purge of this kind may spare immutable files. A user who names a URL or a tag wants those responses
 * removed.
 */
export const maySpare = ({ kind }: Pick<Scope, "kind">): boolean => kind !== "url" && kind !== "tag";

/** Converts one purge into the vectors of a `PurgeRecord`. */
export function dotsOfPurge(
  { hub, counter }: Dot,
  { severity, keepImmutable }: Pick<PurgeEvent, "severity" | "keepImmutable">,
): Purges {
  return { ...NO_DOTS, [severity]: { [hub]: counter }, ofImmutable: keepImmutable === true ? NO_DOTS : undefined };
}

/**
 * Selects which of a scope's purges apply to a matching response. For an immutable file, purges with `keepImmutable`
 * are left out.
 */
export function dotsFor(target: Pick<PurgeTarget, "isImmutable">, purges: Purges): PurgeDots {
  // mutant: nothing-is-spared
  return target.isImmutable ? (purges.ofImmutable ?? purges) : purges;
}

/** Merges the purges of two records. Unchanged vectors keep their identity, so callers can detect news with `===`. */
export function joinPurges(known: Purges | undefined, added: Purges): Purges {
  const before: Purges = known ?? NO_DOTS;
  const all = joinDots(before, added);
  const { soft, hard } = all;
  if (before.ofImmutable === undefined && added.ofImmutable === undefined) return { soft, hard };
  // mutant: sparing-hides-earlier-purges, with before.ofImmutable ?? NO_DOTS
  const earlier = before.ofImmutable ?? { soft: before.soft, hard: before.hard };
  // mutant: sparing-hides-later-purges, with joinDots(earlier, added.ofImmutable ?? NO_DOTS)
  const own = joinDots(earlier, added.ofImmutable ?? added);
  return coversAll(own.soft, soft) && coversAll(own.hard, hard) ? { soft, hard } : { soft, hard, ofImmutable: own };
}

function joinDots(known: PurgeDots, added: PurgeDots): PurgeDots {
  const [soft, hard] = [join(known.soft, added.soft), join(known.hard, added.hard)];
  return soft === known.soft && hard === known.hard ? known : { soft, hard };
}
