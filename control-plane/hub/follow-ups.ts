// The purges that follow the last call of a series. They wait on the hub's disk, and the site keeps its cache meanwhile.
// - A webhook's purge is repeated. A hosted CMS often calls before its API has the change, so the first purge only caches
//   the old page again.
// - Saves that keep coming share a purge. Some programs save while their editor types, and a small origin cannot render
//   all pages that often. Each host has its own rate.

import { type Bucket, type Rate, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Scope } from "../purge/event.ts";
import { hostOfPagesTag } from "../purge/purge-target.ts";
import { widened } from "../purge/widen.ts";
import type { OwedChange } from "../purge/wire.ts";

/** After the last call. Most systems lag by a few seconds, and Contentful's maintainers report up to two minutes. */
const REPEAT_AFTER_MILLIS = [10_000, 120_000] as const;
/** Webhooks with times of their own. Further ones share one, which each of their calls postpones. */
export const REPEATED_WEBHOOKS = 16;
const OTHERS = "*";

/** A shared purge is due this long after the previous purge. */
const SAVES_INTERVAL_MILLIS = 30_000;
/** The saves that purge at once. Only a whole interval without a purge allows another one. */
const SAVES_RATE: Rate = { burst: 10, perSecond: 1000 / SAVES_INTERVAL_MILLIS };
/** Hosts whose saves are counted. Saves for further hosts are limited like other changes. */
export const RATE_LIMITED_HOSTS = 64;

/** The calls of one webhook, or the saves for one host. */
export interface Series extends Pick<OwedChange, "by" | "scopes"> {
  readonly calledAt: EpochMillis;
  /** How many purges have followed that call. */
  readonly made: number;
  /** The bucket is that of the host's last purge. Release 0.16 ignores this, and makes a webhook's repeats instead. */
  readonly saves?: { readonly host: string; readonly bucket: Bucket } | undefined;
}

const timesOf = ({ calledAt, saves }: Series): number[] =>
  saves === undefined
    ? REPEAT_AFTER_MILLIS.map((after) => calledAt + after)
    : [saves.bucket.at + SAVES_INTERVAL_MILLIS];

/** When the purges are due that a series still owes. */
const owedTimesOf = (series: Series): number[] => timesOf(series).slice(series.made);

/** Whether a series owes a purge, or its bucket is not full yet. */
const isActive = (series: Series, now: EpochMillis): boolean =>
  owedTimesOf(series).length > 0 ||
  takeFrom(series.saves?.bucket, SAVES_RATE, now, SAVES_RATE.burst).kind === "refused";

/** If the clock was set back, a series' times count from now. */
const notAfter = ({ calledAt, saves, ...rest }: Series, now: EpochMillis): Series => ({
  ...rest,
  calledAt: epochMillis(Math.min(calledAt, now)),
  saves: saves && { ...saves, bucket: { ...saves.bucket, at: epochMillis(Math.min(saves.bucket.at, now)) } },
});

/** The list after a change, and those of its scopes that do not wait in the list. */
export function afterChange(
  before: readonly Series[],
  { by, scopes, isRepeated }: OwedChange,
  now: EpochMillis,
): { list: readonly Series[]; immediate: readonly Scope[] } {
  const list = before.map((series) => notAfter(series, now)).filter((series) => isActive(series, now));
  if (isRepeated) return { list: afterWebhook(list, by, scopes, now), immediate: scopes };
  const byHost = new Map(list.flatMap((series) => (series.saves ? [[series.saves.host, series]] : [])));
  const immediate: Scope[] = [];
  for (const scope of scopes) {
    const host = scope.kind === "tag" ? hostOfPagesTag(scope.tag) : undefined;
    if (host !== undefined && (byHost.has(host) || byHost.size < RATE_LIMITED_HOSTS)) {
      const series = { by, scopes: [scope], calledAt: now, ...afterSave(byHost.get(host), host, now) };
      // mutant: last-save-lost, with byHost.set(host, { ...series, made: 1 });
      byHost.set(host, series);
      if (series.made === 0) continue;
    }
    immediate.push(scope);
  }
  return { list: [...list.filter(({ saves }) => saves === undefined), ...byHost.values()], immediate };
}

/** A save's purge counts as made at once, unless the bucket is empty or an earlier save still waits. */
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

/** The series whose purges are due, and the list afterwards. After a long outage, one purge stands for all that it missed. */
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

/** When the next purge is due; undefined if none is owed. */
export function nextDueAt(list: readonly Series[]): EpochMillis | undefined {
  const times = list.flatMap(owedTimesOf);
  return times.length === 0 ? undefined : epochMillis(Math.min(...times));
}
