// Lists the URLs and groups that the region's shards in this isolate have allowed edges to copy. Only a change to a
// listed one needs a recall (copy-recall.ts), so most unsafe requests do not wait. The list is incomplete after it
// overflows, or after a shard moves here from another isolate. Each URL or group that changes is then recalled once, in
// case it has copies. A quiet shard's isolate ends after a few changes. A busy one soon passes `NAMED_RECALLS` and
// recalls all copies, which makes the list complete again.

import { groupsIn } from "../../config/runtime/http/tag-headers.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Changed } from "../../control-plane/purge/changes.ts";
import { scopeHash } from "../../control-plane/purge/recent-purges.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { Entry } from "../store/entry.ts";
import type { Change } from "../tier/wire.ts";

/** The limit on the number of URLs that are remembered as just changed, and therefore not copied. A form has nine. */
const CHANGED_URLS = 3_072;

/**
 * How many URLs and cache groups are recalled one by one while it is unknown which have copies. After that, all copies
 * are recalled, because each recall may delay a write. A form has nine URLs.
 */
export const NAMED_RECALLS = 48;

/**
 * The changed URLs and groups whose copies must be recalled. `upTo`: the last grant or change that this covers, by
 * sequence number.
 */
export interface Recall {
  readonly changed: Changed;
  readonly upTo: number;
}

/** A placeholder hash for all copies that the list may be missing. No URL or group has this hash. */
const UNLISTED = -1;

interface ListLimits {
  readonly copiedUrls: number;
  readonly changedUrls: number;
}

export class CopyList {
  readonly #limits: ListLimits;
  /** Counts grants and changes, to tell which came first. */
  #moment = 0;
  /** By the hash of a URL or group, the sequence number (`#moment`) of its latest grant. */
  readonly #granted = new Map<number, number>();
  /** By the hash of a URL or group, the sequence number of its latest change that the hub has not recorded yet. */
  readonly #owed = new Map<number, number>();
  /** Hashes of the URLs and cache groups that have changed since `assumeCopies`. `#granted` knows all their copies. */
  readonly #named = new Set<number>();
  /** By the hash of a URL, when it last changed. */
  readonly #changedAt = new Map<number, EpochMillis>();

  /**
   * Whether a URL has just changed. Edges may then not copy it: it will probably change again, and that write would
   * have to wait for a recall.
   */
  isJustChanged(url: string, now: EpochMillis): boolean {
    const changedAt = this.#changedAt.get(scopeHash("url", url));
    return changedAt !== undefined && Math.abs(now - changedAt) < SHARD_LIMITS.changedUncopiedMillis;
  }

  /** Tests pass lower `limits`. */
  constructor(limits: Partial<ListLimits> = {}) {
    const { copiedUrls = SHARD_LIMITS.copiedUrls, changedUrls = CHANGED_URLS } = limits;
    this.#limits = { copiedUrls, changedUrls };
  }

  /** Returns whether edges may copy an entry. If so, remembers the entry, so that a later change recalls the copies. */
  grant({ target, response }: Entry, now: EpochMillis): boolean {
    if (this.isJustChanged(target.url, now)) return false;
    if (this.#granted.size >= this.#limits.copiedUrls) this.assumeCopies();
    this.#moment += 1;
    const groups = groupsIn(response.headers.get("cache-groups"));
    for (const scope of scopesOf({ urls: [target.url], groups })) this.#granted.set(scope, this.#moment);
    return true;
  }

  /** Marks the list as incomplete, so that any URL is assumed to have copies. */
  assumeCopies(): void {
    this.#moment += 1;
    this.#granted.clear();
    this.#named.clear();
    this.#granted.set(UNLISTED, this.#moment);
  }

  /** Records a change by an unsafe method. Returns whether edges may have copies of what it invalidates. */
  change(change: Pick<Change, "urls" | "groups">, now: EpochMillis): boolean {
    for (const url of change.urls) setLatest(this.#changedAt, scopeHash("url", url), now, this.#limits.changedUrls);
    this.#moment += 1;
    // mutant: every-change-is-recalled, with scopesOf(change)
    const copied = this.#copiedOf(scopesOf(change));
    for (const scope of copied) this.#owed.set(scope, this.#moment);
    return copied.length > 0;
  }

  /**
   * Of the changed URLs and cache groups in `scopes`, returns those that may have copies. `UNLISTED` means all copies.
   */
  #copiedOf(scopes: readonly number[]): readonly number[] {
    // mutant: only-own-grants, with false
    const isUnlisted = this.#granted.has(UNLISTED);
    const unknown = isUnlisted ? scopes.filter((scope) => !this.#named.has(scope)) : [];
    if (this.#named.size + unknown.length > NAMED_RECALLS) return [UNLISTED];
    for (const scope of unknown) {
      this.#named.add(scope);
      this.#granted.set(scope, this.#moment);
    }
    return scopes.filter((scope) => this.#granted.has(scope));
  }

  /** The changes that must still be reported to the hub; undefined if there are none. */
  get owed(): Recall | undefined {
    if (this.#owed.size === 0) return undefined;
    return { changed: this.#owed.has(UNLISTED) ? "everything" : [...this.#owed.keys()], upTo: this.#moment };
  }

  /** Removes a recall from `owed`, once the region's hub has recorded the recall. */
  numbered(recall: Recall): void {
    dropUpTo(this.#owed, recall);
  }

  /** Removes a recall's copies from the list, once no edge can serve them any more. */
  recalled(recall: Recall): void {
    dropUpTo(this.#granted, recall);
  }
}

/** The hashes of URLs and groups. A group is hashed as a tag, because edges match it that way. */
const scopesOf = ({ urls, groups }: Pick<Change, "urls" | "groups">): number[] => [
  ...urls.map((url) => scopeHash("url", url)),
  ...groups.map((group) => scopeHash("tag", group.toLowerCase())),
];

function dropUpTo(moments: Map<number, number>, { changed, upTo }: Recall): void {
  for (const scope of changed === "everything" ? [...moments.keys()] : changed) {
    if ((moments.get(scope) ?? 0) <= upTo) moments.delete(scope);
  }
}
