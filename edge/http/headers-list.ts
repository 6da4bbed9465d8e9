// Headers (and trailers) as a value: lower-case names, with order and duplicates preserved (RFC 9110 section 5). Pure,
// so that the cache core does not need a platform's `Headers`.

import { memoized } from "../../config/runtime/memoized.ts";

export type HeaderLine = readonly [name: string, value: string];

/**
 * Lower-cases a header name, and interns it by using it as a property key. V8 then compares names by address, which
 * matters because each request needs about thirty header look-ups.
 */
const nameOf = memoized((name) => Object.keys({ [name.toLowerCase()]: true })[0] as string);

/** A platform's `Headers`, as far as this file uses it. */
interface NativeHeaders {
  forEach(visit: (value: string, name: string) => void): void;
}

const isHeaders = (lines: object): lines is NativeHeaders => "getSetCookie" in lines;

/** An ordered list of header lines. It is mutable; copy it with `HeadersList.from`. */
export class HeadersList implements Iterable<HeaderLine> {
  #lines: HeaderLine[] = [];

  /** Copies lines from native `Headers`, another `HeadersList` or an array, and lower-cases their names. */
  static from(lines: Iterable<readonly [string, string]>): HeadersList {
    const headers = new HeadersList();
    if (lines instanceof HeadersList) headers.#lines = [...lines.#lines];
    // `forEach` takes a third less time than the iterator of `Headers`.
    else if (isHeaders(lines)) lines.forEach((value, name) => void headers.append(name, value));
    else for (const [name, value] of lines) headers.append(name, value);
    return headers;
  }

  /** A copy of the lines whose names `keeps` accepts. */
  only(keeps: (name: string) => boolean): HeadersList {
    const headers = new HeadersList();
    headers.#lines = this.#lines.filter((line) => keeps(line[0]));
    return headers;
  }

  /** The combined value: lines joined by ", " (RFC 9110 section 5.3), or undefined if there is none. */
  get(name: string): string | undefined {
    let combined: string | undefined;
    for (const line of this.#lines) {
      if (line[0] === name) combined = combined === undefined ? line[1] : `${combined}, ${line[1]}`;
    }
    return combined;
  }

  /** The values of all lines with that name, in order. For headers that must not be combined (`set-cookie`). */
  all(name: string): string[] {
    const values: string[] = [];
    for (const line of this.#lines) if (line[0] === name) values.push(line[1]);
    return values;
  }

  has(name: string): boolean {
    return this.#lines.some((line) => line[0] === name);
  }

  append(name: string, value: string): void {
    this.#lines.push([nameOf(name), value]);
  }

  /** Replaces all lines with that name by one. */
  set(name: string, value: string): void {
    const lowerCase = nameOf(name);
    this.delete(lowerCase);
    this.#lines.push([lowerCase, value]);
  }

  delete(name: string): void {
    if (this.has(name)) this.#lines = this.#lines.filter((line) => line[0] !== name);
  }

  /** Approximate memory of the lines: two bytes per character. */
  get size(): number {
    return this.#lines.reduce((sum, [name, value]) => sum + 2 * (name.length + value.length) + 32, 0);
  }

  [Symbol.iterator](): IterableIterator<HeaderLine> {
    return this.#lines[Symbol.iterator]();
  }
}
