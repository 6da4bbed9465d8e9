// A prefetch as the command line and the published client run it. It takes many requests: for the batches of a list,
// and for the URLs and sitemaps that each response leaves. Their lines add up to one result.

import { batchesOf, fieldsOf } from "../../lists/batches.ts";
import { LIST_LIMITS } from "../../lists/limits.ts";
import type { Listed } from "../../lists/read-list.ts";
import type { PrefetchLine, PrefetchResult } from "./lines.ts";

/** What one request names. */
export interface PrefetchPart {
  readonly batch: readonly Listed[];
  readonly sitemap?: string | undefined;
  readonly skip?: number | undefined;
  /** If it is the rest of a sitemap: the locations in it. */
  readonly locations?: number;
  /** Its URLs are those that a response left, so they are already counted. */
  readonly isLeft?: true;
}

const COUNTS = ["warm", "unstored", "passedOver", "failed", "bytes"] as const;

/** The result before anything has been requested. */
export const emptyPrefetchResult = (): PrefetchResult => ({
  urls: 0,
  regions: 0,
  warm: 0,
  alreadyWarm: 0,
  unstored: 0,
  passedOver: 0,
  failed: 0,
  bytes: 0,
  omitted: 0,
  failures: [],
});

const NOT_REQUESTED = {
  "other-host": "its host is not the sitemap's: request the sitemap at that host, or add the host to aliases",
  token: "it is outside the token's limits",
} as const;

export const listedUrls = (urls: readonly string[]): Listed[] => urls.map((value) => ({ kind: "url", value }));

/** The first sitemap shares the request of a short list. */
export function partsOf(listed: readonly Listed[], sitemaps: readonly string[]): PrefetchPart[] {
  const batches = listed.length === 0 ? [] : batchesOf(listed);
  const isShort = batches.length === 1 && listed.every(({ line }) => line === undefined);
  if (isShort) return [{ batch: listed, sitemap: sitemaps[0] }, ...partsOf([], sitemaps.slice(1))];
  return [...batches.map((batch) => ({ batch })), ...sitemaps.map((sitemap) => ({ batch: [], sitemap }))];
}

/** The members of a request's body that name a part. */
export const bodyOf = ({
  batch,
  sitemap,
  skip,
}: PrefetchPart): { urls: string[]; sitemap?: string; skip?: number } => ({
  urls: fieldsOf(batch).urls,
  sitemap,
  skip,
});

export class PrefetchRun {
  readonly result: PrefetchResult = emptyPrefetchResult();
  readonly #parts: PrefetchPart[];
  #current: PrefetchPart | undefined;
  /** Sitemaps, and locations in them that were refused. */
  #others = 0;

  constructor(parts: readonly PrefetchPart[]) {
    this.#parts = [...parts];
  }

  /** The parts that have not been requested. */
  get waiting(): readonly PrefetchPart[] {
    return this.#parts;
  }

  /** What to request next, if anything. Give all lines of its response to `add`. */
  next(): PrefetchPart | undefined {
    this.#current = this.#parts.shift();
    while (this.#current?.locations !== undefined && this.#isFull()) {
      this.result.omitted += this.#current.locations;
      this.#current = this.#parts.shift();
    }
    return this.#current;
  }

  add(line: PrefetchLine): void {
    const { result } = this;
    if ("url" in line && !("region" in line)) this.#others += 1;
    switch (line.kind) {
      case "began":
        result.regions = line.regions;
        if (!this.#current?.isLeft) result.urls += line.urls;
        break;
      case "visited":
        if (line.outcome === "hit" || line.outcome === "revalidated") result.alreadyWarm += 1;
        if (line.status >= 400) {
          const { url, region, status } = line;
          result.failures.push({ url, region, detail: `${region} answered with status ${status}` });
        } else if (line.detail !== undefined) {
          result.failures.push({ url: line.url, region: line.region, detail: line.detail });
        }
        break;
      case "failed":
        result.failures.push({
          url: line.url,
          region: line.region,
          detail: line.detail,
        });
        break;
      case "no-sitemap":
        result.failures.push({ url: line.url, detail: line.detail });
        break;
      case "ended":
        for (const name of COUNTS) result[name] += line[name];
        // Older releases cannot continue in a sitemap.
        if (line.unread === undefined) result.omitted += line.omitted;
        this.#parts.unshift(
          ...partsOf(listedUrls(line.left), []).map(({ batch }) => ({ batch, isLeft: true as const })),
          ...(line.unread ?? []).map((rest) => ({ batch: [], ...rest })),
        );
        break;
      case "passed-over":
        // The other reasons are what the configuration intends, and `ended` counts them.
        if (line.reason === "other-host" || line.reason === "token") {
          result.failures.push({ url: line.url, detail: NOT_REQUESTED[line.reason] });
        }
        break;
      case "sitemap":
        break;
    }
  }

  /** A site may invent ever new sitemaps. */
  #isFull(): boolean {
    return this.result.urls + this.#others >= LIST_LIMITS.listItems;
  }
}
