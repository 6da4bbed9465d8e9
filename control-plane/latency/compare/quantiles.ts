// Quantiles of measured times, and how much two samples certainly differ.
//
// The bound is that of the precedence test: of two samples from the same distribution, whatever it is, only counting
// decides how likely it is that the later sample's k-th time exceeds the earlier one's m-th. So the bound needs no
// assumption about the times, no random numbers, and holds for small samples.

/** The time at `share` (0 to 1) of sorted times: nearest rank, rounded to the nearest. NaN for none. */
export function quantile(sorted: readonly number[], share: number): number {
  return sorted[rankOf(sorted.length, share) - 1] ?? Number.NaN;
}

const rankOf = (count: number, share: number): number => Math.max(1, Math.min(Math.floor(share * count + 0.5), count));

/** Two times, one from each sample. */
export interface TimePair {
  readonly before: number;
  readonly after: number;
}

/**
 * The least increase of the median from one sample to another: a time at or above the median of `before`, and one at or
 * below that of `after`. If both samples have the same distribution, the second exceeds the first with at most the
 * probability `error`. If all times became f times as long, after/before exceeds f with at most that probability. Both
 * samples are sorted. Undefined if they are too small to tell anything.
 */
export function minIncrease(before: readonly number[], after: readonly number[], error: number): TimePair | undefined {
  const smaller = Math.min(before.length, after.length);
  // Both ranks move away from the quantile, in proportion to each sample's own uncertainty, until chance is excluded.
  const ranksAt = (distance: number): readonly [number, number] => [
    Math.min(before.length, rankOf(before.length, 0.5) + Math.round(distance * Math.sqrt(before.length / smaller))),
    Math.max(1, rankOf(after.length, 0.5) - Math.round(distance * Math.sqrt(after.length / smaller))),
  ];
  const isCertain = (distance: number): boolean => {
    const [m, k] = ranksAt(distance);
    return precedence(before.length, m, after.length, k) <= error;
  };
  let uncertain = -1;
  let certain = Math.max(before.length, after.length);
  if (smaller === 0 || !isCertain(certain)) return undefined;
  while (certain - uncertain > 1) {
    const middle = Math.floor((certain + uncertain) / 2);
    if (isCertain(middle)) certain = middle;
    else uncertain = middle;
  }
  const [m, k] = ranksAt(certain);
  return { before: before[m - 1] as number, after: after[k - 1] as number };
}

/**
 * The probability that the k-th least of `others` times exceeds the m-th least of `count` times from the same
 * distribution: that fewer than k of the others are below it.
 */
function precedence(count: number, m: number, others: number, k: number): number {
  // Logarithms, because the first terms of large samples are smaller than any number.
  let term = 0;
  for (let index = 1; index <= others; index++) term += Math.log((count - m + index) / (count + index));
  let sum = 0;
  for (let below = 0; below < k; below++) {
    sum += Math.exp(term);
    term += Math.log(((below + m) / (below + 1)) * ((others - below) / (others - below + count - m)));
  }
  return sum;
}
