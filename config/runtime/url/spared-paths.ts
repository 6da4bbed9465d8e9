// The paths that a redirect leaves alone although its `from` matches them: its own target, as with `/*` to `/de/*`.
// Otherwise that rule would loop. The edge, validation and the comparison of versions all use this file.
// A target with a host spares nothing, because it may be another site.

import { matchesPattern } from "../text/star-pattern.ts";
import { normalizePart } from "./normal-url.ts";

const NONE: readonly string[] = [];

/**
 * The normalized path patterns that a redirect skips to avoid a loop: `/de/*` and `/de` for a redirect from `/*` to
 * `/de/*`.
 */
export function sparedBy({ from, to }: { readonly from: string; readonly to: string }): readonly string[] {
  if (!from.endsWith("*")) return NONE;
  const target = normalizePart(to.replace(/[?#].*/, ""));
  if (!target.startsWith(normalizePart(from.slice(0, -1)))) return NONE;
  return target.endsWith("/*") ? [target, target.slice(0, -2)] : [target];
}

/** Whether a normalized path matches one of the patterns from `sparedBy`. */
export const isSpared = (spared: readonly string[], path: string): boolean =>
  spared.some((one) => matchesPattern(path, one));
