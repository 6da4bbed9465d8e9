// The oldest versions that purges permit, and the check of a response against them. The version that was published
// before a purge began is the oldest one for all requests that begin after the purge was reported as complete, or that
// name the purge in Meridian-Min-Purge. Routes with `whenCutOff: "serve"` get the same check: here each region's shards
// reach their own hub, and a receipt counts an unreachable region as complete only after its minute of serving. This
// file only compares versions, and knows nothing of hubs, leases or caches.

import type { Page, Scope } from "./pages.ts";

/** A purge, and what is known about it. */
export interface Purge {
  /** The receipt's id. */
  readonly id: string;
  readonly scope: Scope;
  readonly severity: "hard" | "soft";
  /** The region whose control API accepted the purge. */
  readonly via: string;
  /** The origin's versions before the purge was requested. */
  readonly versions: ReadonlyMap<Page, number>;
  readonly requestedAt: string;
  acceptedAfterMillis: number;
  /** When the client learned that the purge is complete, and the time that this took. */
  completeAt?: string;
  completeAfterMillis?: number;
  /** Whether it was first reported as partial. */
  wasPartial: boolean;
}

/** The oldest version that a response may contain, and the purge that requires it. */
export interface Bound {
  readonly version: number;
  readonly purge: Purge;
}

/** A client's response. */
export interface Seen {
  readonly page: Page;
  readonly place: string;
  readonly region: string;
  readonly status: number;
  readonly version: number | "mixed" | undefined;
  readonly cacheStatus: string;
  readonly startedAt: string;
  readonly respondedAt: string;
}

/** A response that breaks a promise, with everything that is needed to find the cause. */
export interface Breach {
  readonly promise:
    | "nothing older after complete"
    | "nothing older than Meridian-Min-Purge"
    | "no fresh hit after soft"
    | "only who chose to serve does so when cut off"
    | "one version";
  readonly seen: Seen;
  readonly bound: Bound | undefined;
}

/** The oldest versions that a request which begins now may get. */
export interface Bounds {
  readonly hard: Bound | undefined;
  readonly soft: Bound | undefined;
  readonly demanded: Bound | undefined;
}

export class Book {
  readonly #versions = new Map<Page, number>();
  readonly #hard = new Map<Page, Bound>();
  readonly #soft = new Map<Page, Bound>();
  readonly breaches: Breach[] = [];
  /** Responses with a page, by the bounds that applied to them. */
  readonly counts = { checked: 0, bounded: 0, demanding: 0, cutOff: 0 };
  /** Those from an edge's copy: hits in its memory and its data centre's store, and copies that a shard confirmed. */
  readonly copies = {
    memory: { checked: 0, bounded: 0 },
    store: { checked: 0, bounded: 0 },
    confirmed: { checked: 0, bounded: 0 },
  };

  /** The origin's current version. */
  version(page: Page): number {
    return this.#versions.get(page) ?? 1;
  }

  /** Publishes the next version of each page, and returns these versions. */
  publish(pages: readonly Page[]): ReadonlyMap<Page, number> {
    for (const page of pages) this.#versions.set(page, this.version(page) + 1);
    return new Map(pages.map((page) => [page, this.version(page)]));
  }

  /** A purge was reported as complete. */
  complete(purge: Purge): void {
    const bounds = purge.severity === "hard" ? this.#hard : this.#soft;
    for (const [page, version] of purge.versions) {
      if (version > (bounds.get(page)?.version ?? 0)) bounds.set(page, { version, purge });
    }
  }

  /** Called before each request. `demanded`: the purge that the request names in Meridian-Min-Purge. */
  boundsOf(page: Page, demanded: Purge | undefined): Bounds {
    const version = demanded?.versions.get(page);
    return {
      hard: this.#hard.get(page),
      soft: this.#soft.get(page),
      demanded: demanded === undefined || version === undefined ? undefined : { version, purge: demanded },
    };
  }

  /** Checks a response against the bounds of its request. Errors contain no page and are counted elsewhere. */
  check(seen: Seen, { hard, soft, demanded }: Bounds): void {
    const { version } = seen;
    if (version === undefined) return;
    this.counts.checked += 1;
    if (hard !== undefined) this.counts.bounded += 1;
    if (demanded !== undefined) this.counts.demanding += 1;
    const copy = copyIn(seen.cacheStatus);
    if (copy !== undefined) this.copies[copy].checked += 1;
    if (copy !== undefined && hard !== undefined) this.copies[copy].bounded += 1;
    const isCutOff = isHitWithoutLease(seen.cacheStatus);
    if (isCutOff) this.counts.cutOff += 1;
    if (version === "mixed") return void this.breaches.push({ promise: "one version", seen, bound: undefined });
    if (isOlder(version, demanded)) {
      this.breaches.push({ promise: "nothing older than Meridian-Min-Purge", seen, bound: demanded });
    } else if (isOlder(version, hard)) {
      this.breaches.push({ promise: "nothing older after complete", seen, bound: hard });
    } else if (isCutOff && seen.page.policy !== "serve") {
      this.breaches.push({ promise: "only who chose to serve does so when cut off", seen, bound: undefined });
    } else if (isOlder(version, soft) && hasFreshHit(seen.cacheStatus)) {
      this.breaches.push({ promise: "no fresh hit after soft", seen, bound: soft });
    }
  }
}

const isOlder = (version: number, bound: Bound | undefined): boolean => bound !== undefined && version < bound.version;

/** How an edge's copy has served the request, if one did. */
function copyIn(cacheStatus: string): keyof Book["copies"] | undefined {
  if (/detail=confirmed/.test(cacheStatus)) return "confirmed";
  if (!/meridian-edge; ?hit/.test(cacheStatus)) return undefined;
  return /detail=store/.test(cacheStatus) ? "store" : "memory";
}

/** Whether some tier served a stored response without a lease and without revalidation. */
const isHitWithoutLease = (cacheStatus: string): boolean =>
  cacheStatus.split(",").some((member) => /; ?hit/.test(member) && /; ?detail=cut-off/.test(member));

/**
 * Whether some tier served a stored response as fresh (RFC 9211). Excludes responses from another request's fill, which
 * may have begun before the purge, and responses of a region that was cut off.
 */
const hasFreshHit = (cacheStatus: string): boolean =>
  !/collapsed|detail=cut-off/.test(cacheStatus) && /; ?hit; ?ttl=\d/.test(cacheStatus);
