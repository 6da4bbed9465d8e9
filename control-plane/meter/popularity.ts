// The popular URLs of a region over the last day, from which refills choose. Requests lose half their weight every hour,
// so a busy site's present pages lead, and a quiet site's pages are known although each had a single request.

import { PopularUrls } from "../../config/runtime/metrics/popular-urls.ts";
import type { PopularUrl } from "../../config/runtime/metrics/push-schemas.ts";
import { type EpochMillis, KiB } from "../../config/runtime/units.ts";

/**
 * The maximum number of URLs and variants that a region remembers for refills. Their characters are limited too,
 * because they are stored with the meter's counts.
 */
export const POPULAR_URLS = 4_000;
const POPULAR_CHARACTERS = 512 * KiB;
const HALF_LIFE_MILLIS = 3_600_000;
/** How often weights are decayed. Doing so iterates over every URL. */
const AGEING_MILLIS = 60_000;
/** A URL is forgotten once its request count falls below this. Counts halve every hour, so one request lasts a day. */
const MIN_REQUESTS = 2 ** -24;

/** Popular URLs in storage, with their request counts decayed up to `at`. */
export interface StoredPopularity {
  readonly urls: readonly PopularUrl[];
  readonly at: EpochMillis;
}

export class Popularity {
  #urls: PopularUrls;
  #agedAt: EpochMillis;

  constructor({ urls, at }: StoredPopularity) {
    this.#urls = tableOf(urls);
    this.#agedAt = at;
  }

  /** Adds newly reported URLs and their requests. An entry with `isGone` removes that variant of the URL instead. */
  add(more: readonly PopularUrl[], now: EpochMillis): void {
    if (Math.abs(now - this.#agedAt) >= AGEING_MILLIS) [this.#urls, this.#agedAt] = [tableOf(this.at(now)), now];
    for (const one of more) {
      if (one.isGone) this.#urls.remove(one);
      else this.#urls.add(one);
    }
  }

  /** The URLs with their weights at `now`. */
  at(now: EpochMillis): PopularUrl[] {
    const share = 2 ** (-Math.max(0, now - this.#agedAt) / HALF_LIFE_MILLIS);
    return this.#urls.all
      .map((one) => ({ ...one, requests: one.requests * share }))
      .filter(({ requests }) => requests >= MIN_REQUESTS);
  }

  stored(): StoredPopularity | undefined {
    return this.#urls.isEmpty ? undefined : { urls: this.#urls.all, at: this.#agedAt };
  }
}

const tableOf = (urls: readonly PopularUrl[]): PopularUrls =>
  new PopularUrls({ urls: POPULAR_URLS, characters: POPULAR_CHARACTERS }, urls);
