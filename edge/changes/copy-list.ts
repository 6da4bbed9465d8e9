// Lists the URLs and groups that the region's shards in this isolate have allowed edges to copy.
// Only a change to one of these has to be recalled from the edges (copy-recall.ts), so most unsafe requests wait for
// nothing. An isolate may be unable to know, because a shard has come from another one or the list was too long. It
// then recalls by name whatever changes, each URL once. A quiet shard's isolate ends after a few changes. A busy one
// soon recalls everything instead, and knows its copies from then on.

import { groupsIn } from "../../config/runtime/http/tag-headers.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Changed } from "../../control-plane/purge/changes.ts";
import { scopeHash } from "../../control-plane/purge/recent-purges.ts";
import { SHARD_LIMITS } from "../limits.ts";
import type { Entry } from "../store/entry.ts";
import type { Change } from "../tier/wire.ts";

/** URLs that are remembered as recently changed, and therefore not copied. */
const CHANGED_URLS = 1_024;

/** URLs and groups that are recalled by name while copies are unlisted. Each may make its request wait for edges. */
export const NAMED_RECALLS = 16;

/** What has changed while it may have had copies, up to a moment of this isolate. */
export interface Recall {
  readonly changed: Changed;
  readonly upTo: number;
}

/** Stands for the copies that are not listed. No scope has this hash. */
const UNLISTED = -1;

interface ListLimits {
  readonly copiedUrls: number;
  readonly changedUrls: number;
}

export class CopyList {
  readonly #limits: ListLimits;
  /** Counts grants and changes, to tell which came first. */
  #moment = 0;
  /** By the hash of a URL or group, the moment of its latest grant. */
  readonly #granted = new Map<number, number>();
  /** The same for changes whose copies have not been recalled yet. */
  readonly #owed = new Map<number, number>();
  /** While copies are unlisted: the URLs and groups that have changed since. Their copies are listed. */
  readonly #named = new Set<number>();
  /** When URLs have last changed. */
  readonly #changedAt = new Map<number, EpochMillis>();

  /** What has just changed is not copied: it probably changes again, and would wait for edges. */
  isJustChanged(url: string, now: EpochMillis): boolean {
    const changedAt = this.#changedAt.get(scopeHash("url", url));
    return changedAt !== undefined && Math.abs(now - changedAt) < SHARD_LIMITS.changedUncopiedMillis;
  }

  /** `limits`: lower than usual in tests. */
  constructor(limits: Partial<ListLimits> = {}) {
    const { copiedUrls = SHARD_LIMITS.copiedUrls, changedUrls = CHANGED_URLS } = limits;
    this.#limits = { copiedUrls, changedUrls };
  }

  /** Whether edges may copy an entry. */
  grant({ target, response }: Entry, now: EpochMillis): boolean {
    if (this.isJustChanged(target.url, now)) return false;
    if (this.#granted.size >= this.#limits.copiedUrls) this.assumeCopies();
    this.#moment += 1;
    const groups = groupsIn(response.headers.get("cache-groups"));
    for (const scope of scopesOf({ urls: [target.url], groups })) this.#granted.set(scope, this.#moment);
    return true;
  }

  /** Edges may have copies of anything. */
  assumeCopies(): void {
    this.#moment += 1;
    this.#granted.clear();
    this.#named.clear();
    this.#granted.set(UNLISTED, this.#moment);
  }

  /** A change by an unsafe method. Returns whether edges may have copies of what it invalidates. */
  change(change: Pick<Change, "urls" | "groups">, now: EpochMillis): boolean {
    for (const url of change.urls) setLatest(this.#changedAt, scopeHash("url", url), now, this.#limits.changedUrls);
    this.#moment += 1;
    // mutant: every-change-is-recalled, with scopesOf(change)
    const copied = this.#copiedOf(scopesOf(change));
    for (const scope of copied) this.#owed.set(scope, this.#moment);
    return copied.length > 0;
  }

  /** What must be recalled if these change. */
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

  /** What the hub has yet to hear of; undefined if nothing. */
  get owed(): Recall | undefined {
    if (this.#owed.size === 0) return undefined;
    return { changed: this.#owed.has(UNLISTED) ? "everything" : [...this.#owed.keys()], upTo: this.#moment };
  }

  /** The hub has numbered these changes. */
  numbered(recall: Recall): void {
    dropUpTo(this.#owed, recall);
  }

  /** No edge uses a copy from before these changes any more. */
  recalled(recall: Recall): void {
    dropUpTo(this.#granted, recall);
  }
}

/** Groups are tags to an edge. */
const scopesOf = ({ urls, groups }: Pick<Change, "urls" | "groups">): number[] => [
  ...urls.map((url) => scopeHash("url", url)),
  ...groups.map((group) => scopeHash("tag", group.toLowerCase())),
];

function dropUpTo(moments: Map<number, number>, { changed, upTo }: Recall): void {
  for (const scope of changed === "everything" ? [...moments.keys()] : changed) {
    if ((moments.get(scope) ?? 0) <= upTo) moments.delete(scope);
  }
}
