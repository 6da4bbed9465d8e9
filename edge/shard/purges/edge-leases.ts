// What edges may answer from their own memory. An edge isolate that is busy asks one shard of a region for a lease,
// which covers everything that the edge has copied from that region. The answer brings the purges and the changes by
// unsafe methods that the edge lacks. A lease lasts a second at most, like any response that a shard sends, so
// acknowledgements of purges wait for it (isolate-knowledge.ts). A change waits for it, too, but only if edges may have
// copies of what changed. All shards of a region learn of every change, so any of them can grant the lease. The shards
// of a region in one isolate share this state. It is lost in a crash: a change in the second after that does not wait
// for the leases from before, so for the rest of that second, edges may still answer with the older response.

import { hash32 } from "../../../config/runtime/hash.ts";
import { between, type EpochMillis, epochMillis, type Millis, millis } from "../../../config/runtime/units.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import type { Change, EdgeLeaseRequest, EdgeLeaseResponse, EdgesBefore } from "../../tier/wire.ts";
import type { Knowledge } from "./purge-knowledge.ts";

export class EdgeLeases {
  readonly #isolate: string;
  /** The latest changes; the last one has the number `#count`. */
  readonly #changes: Change[] = [];
  #count = 0;
  #characters = 0;
  #leasedUntil = epochMillis(0);
  /** By a hash of the URL, the second in which a copy was last permitted. */
  readonly #copiedAt = new Uint32Array(SHARD_LIMITS.copiedUrls);
  /** By the same hash, the second of the last change. */
  readonly #changedAt = new Uint32Array(SHARD_LIMITS.copiedUrls);
  #lastCopyAt = 0;
  /** The second until which another isolate may have permitted copies of any URL. */
  #anyCopiedAt = 0;

  /** `isolate`: a name that no other isolate has, and this one not after it has lost its memory. */
  constructor(isolate: string) {
    this.#isolate = isolate;
  }

  /** Answers an edge's request that arrived at `arrivedAt`. Without a lease of its own, the shard grants none. */
  grant(
    { vector, changes }: EdgeLeaseRequest,
    knowledge: Knowledge,
    { arrivedAt, now }: { readonly arrivedAt: EpochMillis; readonly now: EpochMillis },
  ): EdgeLeaseResponse {
    const valid = knowledge.send(undefined) ?? millis(0);
    this.#leasedUntil = epochMillis(Math.max(this.#leasedUntil, now + valid));
    const missed = changes?.isolate === this.#isolate ? this.#count - changes.count : Number.POSITIVE_INFINITY;
    return {
      v: 1,
      // An edge that has no copies needs no purges from before its first one.
      vector: vector === undefined ? knowledge.vector : undefined,
      news: vector === undefined ? undefined : knowledge.newsSince(vector),
      changes: { isolate: this.#isolate, count: this.#count },
      changed: missed <= this.#changes.length ? this.#changes.slice(this.#changes.length - missed) : undefined,
      drained: knowledge.drained,
      validFor: valid === 0 ? undefined : millis(between(arrivedAt, now) + valid),
    };
  }

  /**
   * Whether edges may copy responses of this URL. What has just changed probably changes again, and would have to wait
   * for edges.
   */
  permitCopy(url: string, now: EpochMillis): boolean {
    const slot = hash32(url) % SHARD_LIMITS.copiedUrls;
    if (secondsOf(now) - (this.#changedAt[slot] ?? 0) < SHARD_LIMITS.changedUncopiedSeconds) return false;
    this.#copiedAt[slot] = secondsOf(now);
    this.#lastCopyAt = secondsOf(now);
    return true;
  }

  /** A shard has come from another isolate, which alone knows what it permitted edges to copy. */
  assumeCopies(now: EpochMillis): void {
    this.#anyCopiedAt = secondsOf(now);
  }

  /** Changes may have been made that are not listed here. Each edge drops its copies when it next asks for a lease. */
  missedChanges(): void {
    this.#changes.length = 0;
    this.#characters = 0;
    this.#count += 1;
  }

  /** A change by an unsafe method. The shard must delete its own entries in the same turn of the event loop. */
  change(change: Change, now: EpochMillis): EdgesBefore {
    this.#changes.push(change);
    this.#count += 1;
    this.#characters += charactersOf(change);
    while (this.#changes.length > SHARD_LIMITS.edgeChanges || this.#characters > SHARD_LIMITS.edgeChangesCharacters) {
      this.#characters -= charactersOf(this.#changes.shift() as Change);
    }
    const isRecent = (second: number): boolean => secondsOf(now) - second <= SHARD_LIMITS.copiedSeconds;
    const slots = change.urls.map((url) => hash32(url) % SHARD_LIMITS.copiedUrls);
    const copied =
      isRecent(this.#anyCopiedAt) ||
      slots.some((slot) => isRecent(this.#copiedAt[slot] ?? 0)) ||
      (change.groups.length > 0 && isRecent(this.#lastCopyAt));
    for (const slot of slots) this.#changedAt[slot] = secondsOf(now);
    const left = Math.max(0, this.#leasedUntil - now);
    return { copied, leasedFor: millis(Math.min(left, SHARD_LIMITS.sentValidMillis)) };
  }
}

const charactersOf = ({ urls, site, groups }: Change): number => [...urls, site, ...groups].join("").length;

const secondsOf = (now: EpochMillis): number => Math.floor(now / 1_000);

/** What edges may do at worst. */
export const MAY_BE_COPIED: EdgesBefore = { copied: true, leasedFor: millis(SHARD_LIMITS.sentValidMillis) };

/** What edges may still do, by several answers. */
export const edgesOfAll = (answers: readonly EdgesBefore[]): EdgesBefore => ({
  isRead: answers.some(({ isRead }) => isRead) || undefined,
  copied: answers.some(({ copied }) => copied),
  leasedFor: millis(Math.max(0, ...answers.map(({ leasedFor }) => leasedFor))),
});

/** How long a change must wait until no edge answers from before it. */
export function waitForEdges(answers: readonly EdgesBefore[]): Millis {
  if (!answers.some(({ copied }) => copied)) return millis(0);
  return millis(Math.max(0, ...answers.map(({ leasedFor }) => leasedFor)));
}
