// Quantiles of measured times, and a confidence bound on how much two samples differ.
//
// The bound comes from the precedence test. If two samples have the same distribution, the chance that one's k-th
// smallest time exceeds the other's m-th depends only on the ranks and the sample sizes. So the bound assumes no
// particular distribution, needs no random numbers, and holds for small samples.

/**
 * The quantile at `share` (0 to 1) of sorted times. The rank is rounded to the nearest, not up. NaN if there are none.
 */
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
 * A lower confidence bound on how much the median grew between two sorted samples. Returns one time from each sample.
 * Their ratio overstates the true growth factor with a probability of at most `error`. Undefined if the samples are too
 * small.
 */
export function minIncrease(before: readonly number[], after: readonly number[], error: number): TimePair | undefined {
  const smaller = Math.min(before.length, after.length);
  // The ranks at `distance` above the earlier median and below the later one, scaled to each sample's uncertainty.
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
 * The probability that sample B's k-th smallest value exceeds sample A's m-th smallest, given equal distributions. A
 * has `count` values, and B has `others`.
 */
function precedence(count: number, m: number, others: number, k: number): number {
  // The terms are computed as logarithms, because they would underflow for large samples.
  let term = 0;
  for (let index = 1; index <= others; index++) term += Math.log((count - m + index) / (count + index));
  let sum = 0;
  for (let below = 0; below < k; below++) {
    sum += Math.exp(term);
    term += Math.log(((below + m) / (below + 1)) * ((others - below) / (others - below + count - m)));
  }
  return sum;
}
