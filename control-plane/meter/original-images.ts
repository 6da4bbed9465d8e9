// Finds out why visitors get originals instead of sizes, from the shields' attempts (edge/images/rendition.ts). Each
// meter keeps the last ten minutes, and all regions are evaluated together. A refusal is cached for a minute, so one
// attempt stands for any number of visitors.

import { isImageError } from "../../config/runtime/explain/image-reasons.ts";
import { type ImageSpan, type Measurements, parseSeriesKey } from "../../config/runtime/metrics/counters.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";

const SPAN_MILLIS = 60_000;
const RECENT_MILLIS = 600_000;

/** The attempts of the last ten minutes that have brought no size, for one reason. */
export interface OriginalImages {
  /** As in `Cache-Status`. */
  readonly reason: string;
  readonly attempts: number;
}

const recentOf = (spans: readonly ImageSpan[], now: EpochMillis): ImageSpan[] =>
  spans.filter(({ at }) => now - at < RECENT_MILLIS);

/** Missing images have the reason `status` too, and any scanner requests some. */
const isReported = (outcome: string): boolean => isImageError(outcome) && outcome !== "status";

/** What a meter knows after a push: at most one span for each minute and reason. */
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

/** Sums the spans of all regions, the most frequent reason first. */
export function originalImagesOf(spans: readonly ImageSpan[], now: EpochMillis): OriginalImages[] {
  return [...Map.groupBy(recentOf(spans, now), ({ reason }) => reason)]
    .map(([reason, own]) => ({ reason, attempts: own.reduce((sum, { attempts }) => sum + attempts, 0) }))
    .sort((a, b) => b.attempts - a.attempts);
}
