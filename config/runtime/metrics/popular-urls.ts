// The most requested URLs that a cache may share, with what a refill needs to know of each. The lists of tops.ts do not
// suffice for that: they are short, cut long URLs, have no tags, and include private pages, which must never be fetched
// without their visitor. Both travel the same way, from edges through shards to meters (counters.ts).
// A URL has an entry for each country, route and variant that visitors have used, so that each ages by itself.
// Invariant: a table stays within its limits. A full one drops its least requested URLs, of equal ones the oldest.

import { hash32 } from "../hash.ts";
import type { PopularUrl } from "./push-schemas.ts";

/** The maximum length of a counted URL. Counts travel in a header, which must stay small. */
export const POPULAR_URL_CHARACTERS = 1_024;
/** The longest `variant` that is counted. A browser's Accept, Accept-Language and Origin fit. */
export const POPULAR_VARIANT_CHARACTERS = 384;
/** The most tags that are remembered of one response. */
export const POPULAR_TAGS = 128;
const TAG_DIGITS = 5;
/** The characters that an entry's JSON needs besides its string values. */
const JSON_CHARACTERS = 80;
/** A full table shrinks to this share of its limits, so that it is rarely sorted. */
const RETAINED_SHARE = 0.8;

export interface PopularLimits {
  readonly urls: number;
  /** The maximum total length of all popular URLs' entries, as JSON. */
  readonly characters: number;
}

/** A short hash of a tag, ignoring case. A collision is rare, and only makes a refill fetch a needless URL. */
export const tagCode = (tag: string): string =>
  (hash32(tag.toLowerCase()) % 36 ** TAG_DIGITS).toString(36).padStart(TAG_DIGITS, "0");

/** Splits `PopularUrl.tags` into its hashes. */
export const tagCodesOf = ({ tags = "" }: PopularUrl): string[] =>
  Array.from({ length: Math.floor(tags.length / TAG_DIGITS) }, (_, index) =>
    tags.slice(index * TAG_DIGITS, (index + 1) * TAG_DIGITS),
  );

/** A tombstone, which makes a table forget the URL's entry. */
export const gone = ({ url, country, route, variant }: Omit<PopularUrl, "requests">): PopularUrl => ({
  url,
  country,
  route,
  variant,
  requests: 0,
  isGone: true,
});

const keyOf = ({ url, country = "", route = "", variant = "" }: PopularUrl): string =>
  `${url} ${country} ${route} ${variant}`;
const sizeOf = ({ url, route = "", variant = "", tags = "", type = "" }: PopularUrl): number =>
  url.length + route.length + variant.length + tags.length + type.length + JSON_CHARACTERS;

export class PopularUrls {
  readonly #limits: PopularLimits;
  /** The entries, the least recently requested first. */
  readonly #urls = new Map<string, PopularUrl>();
  #characters = 0;

  constructor(limits: PopularLimits, urls: readonly PopularUrl[] = []) {
    this.#limits = limits;
    for (const one of urls) this.add(one);
  }

  get isEmpty(): boolean {
    return this.#urls.size === 0;
  }

  /** All entries, the least recently requested first. */
  get all(): PopularUrl[] {
    return [...this.#urls.values()];
  }

  /**
   * Adds requests to a URL's entry, and replaces the details of its response. A 304 has no tags, so the known tags
   * stay. A tombstone (`isGone`) replaces the entry, so that the deletion reaches the next node's table too.
   */
  add(more: PopularUrl): void {
    const known = this.remove(more);
    const requests = more.requests + (known?.requests ?? 0);
    const sum = more.isGone ? gone(more) : { ...more, tags: more.tags ?? known?.tags, requests };
    this.#urls.set(keyOf(sum), sum);
    this.#characters += sizeOf(sum);
    const { urls, characters } = this.#limits;
    if (this.#urls.size <= urls && this.#characters <= characters) return;
    const retained = new Set(this.#first({ urls: urls * RETAINED_SHARE, characters: characters * RETAINED_SHARE }));
    for (const one of this.#urls.values()) if (!retained.has(one)) this.#delete(one);
  }

  /** Removes the entry for the same URL, country, route and variant, and returns it. */
  remove(like: PopularUrl): PopularUrl | undefined {
    const known = this.#urls.get(keyOf(like));
    if (known !== undefined) this.#delete(known);
    return known;
  }

  /** Removes and returns the most requested URLs, up to `characters` of JSON. */
  take(characters: number): PopularUrl[] {
    const taken = this.#first({ urls: this.#limits.urls, characters });
    for (const one of taken) this.#delete(one);
    return taken;
  }

  #first({ urls, characters }: PopularLimits): PopularUrl[] {
    const ranked = this.all.reverse().sort((a, b) => b.requests - a.requests);
    let left = characters;
    return ranked.slice(0, urls).filter((one) => {
      left -= sizeOf(one);
      return left >= 0;
    });
  }

  #delete(one: PopularUrl): void {
    this.#urls.delete(keyOf(one));
    this.#characters -= sizeOf(one);
  }
}
