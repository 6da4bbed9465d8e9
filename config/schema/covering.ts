// Compares patterns of hosts, paths or methods. One covers another if it matches all that the other does: `/a/*` covers
// `/a/b/*`. Patterns are those of edge/route/match-route.ts. A configuration may have thousands of hosts and 20,000
// redirects, so patterns are looked up, and never compared in pairs.

import { memoizedFor } from "../runtime/memoized.ts";

/** Whether `wide` matches everything that `narrow` matches. */
export function patternCovers(wide: string, narrow: string): boolean {
  if (wide === narrow) return true;
  if (wide.endsWith("*")) return !narrow.startsWith("*") && narrow.startsWith(wide.slice(0, -1));
  // `*.jpg` covers `*.tiny.jpg` and `/a.jpg`, but not `/a/*`.
  return (
    wide.startsWith("*") && !narrow.endsWith("*") && narrow.endsWith(wide.slice(1)) && narrow.length >= wide.length
  );
}

/** Whether the list `wide` has every method of `narrow`. `GET` includes HEAD, and an absent list has all methods. */
export function methodsCovered(wide: readonly string[] | undefined, narrow: readonly string[] | undefined): boolean {
  if (wide === undefined) return true;
  const taken = new Set(wide.includes("GET") ? [...wide, "HEAD"] : wide);
  return narrow?.every((method) => taken.has(method)) ?? false;
}

/**
 * A map from patterns to values (*owners*), which can be searched for wider patterns. For example, a search for
 * `/a/b/*` finds `/a/*`.
 */
export class PatternIndex<Owner> {
  readonly #owners = new Map<string, Owner>();
  /** The lengths of the wildcard patterns, without their `*`. */
  readonly #lengths = new Set<number>();
  /** The same lengths, apart for patterns like `/a/*` and like `*.jpg`. */
  readonly #beginnings = new Set<number>();
  readonly #endings = new Set<number>();

  add(pattern: string, owner: Owner): void {
    if (!this.#owners.has(pattern)) this.#owners.set(pattern, owner);
    if (pattern.includes("*")) this.#lengths.add(pattern.length - 1);
    if (pattern.endsWith("*")) this.#beginnings.add(pattern.length - 1);
    else if (pattern.startsWith("*")) this.#endings.add(pattern.length - 1);
  }

  has(pattern: string): boolean {
    return this.#owners.has(pattern);
  }

  /** Finds an equal or wider pattern, such as `/a/*` for `/a/b/*`, and returns the value that was added with it. */
  covering(pattern: string): Owner | undefined {
    return this.allCovering(pattern)[0];
  }

  /**
   * Finds all equal or wider patterns, such as `/a/*` for `/a/b/*`, and returns the values that were added with them.
   */
  allCovering(pattern: string): Owner[] {
    const wider = [...this.#lengths].flatMap((length) => [
      `${pattern.slice(0, length)}*`,
      `*${pattern.slice(-length)}`,
    ]);
    return [...wider, pattern]
      .filter((one) => this.#owners.has(one) && patternCovers(one, pattern))
      .map((one) => this.#owners.get(one) as Owner);
  }

  /** Finds the patterns that match a host or path, in which `*` is a plain character, and returns their values. */
  allMatching(text: string): Owner[] {
    const found = [this.#owners.get(text)];
    for (const length of this.#beginnings)
      if (length <= text.length) found.push(this.#owners.get(`${text.slice(0, length)}*`));
    for (const length of this.#endings)
      if (length < text.length) found.push(this.#owners.get(`*${text.slice(-length)}`));
    return found.filter((owner) => owner !== undefined);
  }
}

/** The positions of routes, by their patterns. */
export class Positions {
  readonly #lists = new Map<string, number[]>();
  readonly #index = new PatternIndex<number[]>();

  add(patterns: readonly string[], position: number): void {
    for (const pattern of patterns) {
      const list = this.#lists.getOrInsertComputed(pattern, (): number[] => []);
      list.push(position);
      this.#index.add(pattern, list);
    }
  }

  /** The routes that cover the first of `patterns`. No other route can cover all of them. */
  coveringFirst([first]: readonly string[] = []): number[] {
    return first === undefined ? [] : this.#index.allCovering(first).flat();
  }
}

const indexOf = memoizedFor((patterns: readonly string[]): PatternIndex<true> => {
  const index = new PatternIndex<true>();
  for (const pattern of patterns) index.add(pattern, true);
  return index;
});

/** Whether `wide` covers each pattern of `narrow`. An absent list matches everything. `wide` must not change afterwards. */
export function allCovered(wide: readonly string[] | undefined, narrow: readonly string[] | undefined): boolean {
  if (wide === undefined) return true;
  const index = indexOf(wide);
  if (index.has("*") || index.has("/*")) return true;
  return narrow?.every((pattern) => index.has(pattern) || index.covering(pattern)) ?? false;
}
