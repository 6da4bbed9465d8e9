// Schedules follow-ups: delayed purges after the last call of a series. They wait on the hub's disk, and the site keeps
// its cache meanwhile. There are two kinds of series:
// - A webhook's calls. Their purge is repeated, because a hosted CMS often calls before its API has the change, so that
//   the old page is cached again.
// - Saves: changes that purge all pages of a host. Frequent saves share a purge, because some programs save while the
//   editor types, and a small origin cannot render all pages that often. Each host has its own rate limit.

import { type Bucket, type Rate, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Scope } from "../purge/event.ts";
import { hostOfPagesTag } from "../purge/purge-target.ts";
import { widened } from "../purge/widen.ts";
import type { OwedChange } from "../purge/wire.ts";

/**
 * When a webhook's purge is repeated, counted from its last call. Most CMSs lag by a few seconds, and Contentful's
 * maintainers report up to two minutes.
 */
const REPEAT_AFTER_MILLIS = [10_000, 120_000] as const;
/**
 * A webhook's purge is repeated after a delay. This many webhooks get their own timer for that; all others share one,
 * which each of their calls resets.
 */
export const REPEATED_WEBHOOKS = 16;
const OTHERS = "*";

/**
 * The interval between purges of all pages of a host, once editors' frequent saves have used up the burst of
 * `SAVES_RATE`.
 */
const SAVES_INTERVAL_MILLIS = 30_000;
/**
 * The rate limit for purging all pages of a host: ten purges at once, and one more for every 30 seconds without a
 * purge.
 */
const SAVES_RATE: Rate = { burst: 10, perSecond: 1000 / SAVES_INTERVAL_MILLIS };
/**
 * The maximum number of hosts that have their own rate limit for purges of all pages. For further hosts, only the limit
 * in owed-changes.ts applies.
 */
export const RATE_LIMITED_HOSTS = 64;

/**
 * The schedule of delayed purges for one webhook or one host. A webhook's purge is repeated later; a host's too
 * frequent purges are postponed.
 */
export interface Series extends Pick<OwedChange, "by" | "scopes" | "reason"> {
  readonly calledAt: EpochMillis;
  /** How many of the purges scheduled for the call at `calledAt` have been made. */
  readonly made: number;
  /** The host and its rate limit's token bucket, as of the last purge. Absent in a webhook's schedule. */
  readonly saves?: { readonly host: string; readonly bucket: Bucket } | undefined;
}

const timesOf = ({ calledAt, saves }: Series): number[] =>
  saves === undefined
    ? REPEAT_AFTER_MILLIS.map((after) => calledAt + after)
    : [saves.bucket.at + SAVES_INTERVAL_MILLIS];

/** The due times of a schedule's remaining purges. */
const owedTimesOf = (series: Series): number[] => timesOf(series).slice(series.made);

/**
 * Whether a schedule of delayed purges is still needed: a purge is pending, or the rate limit has not fully recovered.
 */
const isActive = (series: Series, now: EpochMillis): boolean =>
  owedTimesOf(series).length > 0 ||
  takeFrom(series.saves?.bucket, SAVES_RATE, now, SAVES_RATE.burst).kind === "refused";

/** Caps the timestamps in a schedule of delayed purges at `now`, in case the clock was set back. */
const notAfter = ({ calledAt, saves, ...rest }: Series, now: EpochMillis): Series => ({
  ...rest,
  calledAt: epochMillis(Math.min(calledAt, now)),
  saves: saves && { ...saves, bucket: { ...saves.bucket, at: epochMillis(Math.min(saves.bucket.at, now)) } },
});

/**
 * Schedules the delayed purges that a webhook call or a changed URL needs. Returns all schedules, and the scopes to
 * purge at once.
 */
export function afterChange(
  before: readonly Series[],
  { by, scopes, isRepeated, reason }: OwedChange,
  now: EpochMillis,
): { list: readonly Series[]; immediate: readonly Scope[] } {
  const list = before.map((series) => notAfter(series, now)).filter((series) => isActive(series, now));
  if (isRepeated) return { list: afterWebhook(list, by, scopes, now), immediate: scopes };
  const byHost = new Map(list.flatMap((series) => (series.saves ? [[series.saves.host, series]] : [])));
  const immediate: Scope[] = [];
  for (const scope of scopes) {
    const host = scope.kind === "tag" ? hostOfPagesTag(scope.tag) : undefined;
    if (host !== undefined && (byHost.has(host) || byHost.size < RATE_LIMITED_HOSTS)) {
      const series = { by, reason, scopes: [scope], calledAt: now, ...afterSave(byHost.get(host), host, now) };
      // mutant: last-save-lost, with byHost.set(host, { ...series, made: 1 });
      byHost.set(host, series);
      if (series.made === 0) continue;
    }
    immediate.push(scope);
  }
  return { list: [...list.filter(({ saves }) => saves === undefined), ...byHost.values()], immediate };
}

/**
 * Decides whether all pages of `host` are purged now (`made: 1`) or later (`made: 0`). The purge is delayed if it
 * exceeds `SAVES_RATE`, or if an earlier purge still waits.
 */
function afterSave(earlier: Series | undefined, host: string, now: EpochMillis): Pick<Series, "made" | "saves"> {
  const { kind, bucket } = takeFrom(earlier?.saves?.bucket, SAVES_RATE, now);
  if (kind === "refused" || earlier?.made === 0) return { made: 0, saves: earlier?.saves };
  return { made: 1, saves: { host, bucket: { left: Math.floor(bucket.left), at: now } } };
}

function afterWebhook(list: readonly Series[], name: string, scopes: readonly Scope[], now: EpochMillis): Series[] {
  const webhooks = list.filter(({ saves }) => saves === undefined);
  const by = webhooks.length < REPEATED_WEBHOOKS || webhooks.some((one) => one.by === name) ? name : OTHERS;
  const earlier = webhooks.find((one) => one.by === by);
  const own = { by, scopes: widened([...(earlier?.scopes ?? []), ...scopes]), calledAt: now, made: 0 };
  // mutant: webhook-not-repeated, with [...list]
  return [...list.filter((one) => one !== earlier), own];
}

/**
 * Returns the schedules with a delayed purge due at `now`, and the updated list. A schedule with several overdue purges
 * yields only one.
 */
export function takeDue(list: readonly Series[], now: EpochMillis): { due: Series[]; rest: Series[] } {
  const dated = list.map((one) => notAfter(one, now));
  const due = dated.filter((one) => owedTimesOf(one).some((at) => at <= now));
  const purged = (one: Series): Series => ({
    ...one,
    made: timesOf(one).filter((at) => at <= now).length,
    saves: one.saves && { ...one.saves, bucket: { left: 0, at: now } },
  });
  return { due, rest: dated.map((one) => (due.includes(one) ? purged(one) : one)).filter((one) => isActive(one, now)) };
}

/** When the next delayed purge is due; undefined if there is none. */
export function nextDueAt(list: readonly Series[]): EpochMillis | undefined {
  const times = list.flatMap(owedTimesOf);
  return times.length === 0 ? undefined : epochMillis(Math.min(...times));
}
