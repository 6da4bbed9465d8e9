// Finds out why visitors get unresized images, from the shields' attempts to resize (edge/images/rendition.ts). Each
// meter keeps the last ten minutes, and all regions are evaluated together. A refusal is cached for a minute, so one
// attempt stands for any number of visitors.
// An original causes no warning if it is missing, has `no-transform`, was just purged or would not get smaller, or if
// the request prevents resizing.

import { isImageError } from "../../config/runtime/explain/image-reasons.ts";
import { type ImageSpan, type Measurements, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

const SPAN_MILLIS = 60_000;
const RECENT_MILLIS = 600_000;

const recentOf = (spans: readonly ImageSpan[], now: EpochMillis): ImageSpan[] =>
  spans.filter(({ at }) => now - at < RECENT_MILLIS);

/**
 * Whether an outcome of resizing deserves an alert. The outcome `status` does not: it includes missing images, which
 * any scanner requests.
 */
const isReported = (outcome: string): boolean => isImageError(outcome) && outcome !== "status";

/** Adds newly reported failures to resize, keeping one record for each minute and reason. */
export function addImageSpans(
  before: readonly ImageSpan[],
  { counters }: Pick<Measurements, "counters">,
  now: EpochMillis,
): readonly ImageSpan[] {
  const at = epochMillis(now - (now % SPAN_MILLIS));
  let spans = recentOf(before, now);
  for (const [key, added] of Object.entries(counters)) {
    const series = parseSeriesKey(key);
    const reason = series?.labels.image ?? "";
    if (series?.name !== "meridian_images_total" || !isReported(reason) || !(added > 0)) continue;
    const open = spans.find((span) => span.at === at && span.reason === reason);
    spans = [...spans.filter((span) => span !== open), { at, reason, attempts: added + (open?.attempts ?? 0) }];
  }
  return spans;
}

/** Sums all regions' failures to resize by reason, the most frequent first. */
export function originalImagesOf(spans: readonly ImageSpan[], now: EpochMillis) {
  return [...Map.groupBy(recentOf(spans, now), ({ reason }) => reason)]
    .map(([reason, own]) => ({ reason, attempts: own.reduce((sum, { attempts }) => sum + attempts, 0) }))
    .sort((a, b) => b.attempts - a.attempts);
}
