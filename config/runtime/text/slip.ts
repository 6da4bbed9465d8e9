// Recognizes a slip of the keyboard, so that an error about an unknown name can say which one was meant.

/** Whether two texts differ at most by one added, missing or changed letter, or by two swapped neighbours. */
export function isSlip(a: string, b: string): boolean {
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start++;
  let end = 0;
  const max = Math.min(a.length, b.length) - start;
  while (end < max && a[a.length - 1 - end] === b[b.length - 1 - end]) end++;
  const [left, right] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];
  if (left.length <= 1 && right.length <= 1) return true;
  return left.length === 2 && right.length === 2 && left[0] === right[1] && left[1] === right[0];
}
