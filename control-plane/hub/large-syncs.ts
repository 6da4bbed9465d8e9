// Flow control for large responses to a *sync*, in which a shard (a cache server) asks its region's hub for the purges
// that it lacks. hub.ts builds those responses with `deltaFor`.
//
// Very many purges are *folded*: thousands of purged URLs become one record that purges their host. The hub keeps those
// URLs' hashes, so that the host's other URLs stay cached. With the records, the hashes take up to 8 MB. Several shards
// share an isolate's memory, and sixteen such responses at once would exhaust it. So there are three rules:
//
// 1. The shards of an isolate share their purges, so one gets the hashes, and the others get only the later purges. If
//    the hashes have not arrived yet, such a shard may not serve, and syncs again (edge/shard/purges/purge-state.ts).
// 2. While too many hashes are in transit to other isolates, a shard gets the records without them. It then treats the
//    whole host as purged. That costs misses, whereas waiting for the hashes would stop the shard from serving.
// 3. A shard whose hashes did not arrive in time also gets only the records, because a retry would be too slow as well.

import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, KiB, MiB } from "../../config/runtime/units.ts";
import type { PurgeSet } from "../purge/purge-set.ts";
import { coversAll, join, type Vector } from "../purge/vector.ts";
import type { PurgeDelta, SyncRequest } from "../purge/wire.ts";

/** A sync response counts as large if its encoded hashes have this many characters: about 6,000 hashes. */
const LARGE_CHARACTERS = 64 * KiB;
/** The maximum number of isolates whose large sync responses are tracked: one for each shard of the largest region. */
const MAX_ISOLATES = 256;
/**
 * How long the hub waits for folded purges' hashes to reach an isolate before resending them through another shard.
 * Half of `syncTimeoutMillis`, so that shard has not timed out yet.
 */
const LOST_AFTER_MILLIS = 750;
/**
 * The hub sends no more hashes of folded purges while this many characters of them are in transit. That lets a usual
 * region's four shards each get all hashes.
 */
const TRANSIT_CHARACTERS = 20 * MiB;
/** A large sync response counts as in transit for this long: until the shard's request would time out. */
const TRANSIT_MILLIS = 2 * LOST_AFTER_MILLIS;

interface SentResponse {
  readonly shard: number;
  /** All shards through which the hub has tried to send this isolate the hashes of folded purges, including `shard`. */
  readonly tried: readonly number[];
  readonly vector: Vector;
  readonly at: EpochMillis;
  readonly characters: number;
}

export class LargeSyncs {
  /** The latest large response to each isolate. */
  readonly #sent = new Map<string, SentResponse>();
  readonly #transitCharacters: number;

  constructor(transitCharacters: number = TRANSIT_CHARACTERS) {
    this.#transitCharacters = transitCharacters;
  }

  /**
   * Checks whether a large sync response is in transit to another shard of the syncing shard's isolate. If so, returns
   * that response's vector.
   */
  onItsWay({ isolate, shard, vector }: SyncRequest, now: EpochMillis): Vector | undefined {
    const sent = this.#sent.get(isolate);
    if (sent === undefined || sent.shard === shard || coversAll(vector, sent.vector)) return undefined;
    return isLost(sent, now) ? undefined : sent.vector;
  }

  /**
   * The purges for a sync response: those that the shard lacks, unless they are on their way to another shard of its
   * isolate.
   */
  deltaFor(request: SyncRequest, purges: PurgeSet, now: EpochMillis): PurgeDelta {
    const { shard, vector: since } = request;
    const inTransit = this.onItsWay(request, now);
    if (inTransit !== undefined) return purges.deltaSince(join(since, inTransit));
    const failed = this.#failedShards(request, now);
    const isBusy = this.#charactersToOthers(request, now) >= this.#transitCharacters;
    if (isBusy || failed.includes(shard)) return withoutHashes(purges, since);
    const delta = purges.deltaSince(since);
    const sent = {
      shard,
      tried: [...failed, shard],
      vector: delta.vector,
      at: now,
      characters: charactersOfHashes(delta),
    };
    if (sent.characters >= LARGE_CHARACTERS) setLatest(this.#sent, request.isolate, sent, MAX_ISOLATES);
    return delta;
  }

  /**
   * The shards through which folded purges' hashes failed to reach the syncing isolate in time. Empty while the last
   * attempt may still succeed.
   */
  #failedShards({ isolate, vector }: SyncRequest, now: EpochMillis): readonly number[] {
    const sent = this.#sent.get(isolate);
    return sent === undefined || coversAll(vector, sent.vector) || !isLost(sent, now) ? [] : sent.tried;
  }

  /** The size of the hashes that are in transit to isolates other than the syncing one. */
  #charactersToOthers(request: SyncRequest, now: EpochMillis): number {
    let sum = 0;
    for (const [isolate, { at, characters }] of this.#sent) {
      if (isolate !== request.isolate && Math.abs(now - at) < TRANSIT_MILLIS) sum += characters;
    }
    return sum;
  }
}

/** Whether a response is overdue. The absolute difference allows for a clock that was set back. */
const isLost = ({ at }: SentResponse, now: EpochMillis): boolean => Math.abs(now - at) >= LOST_AFTER_MILLIS;

const withoutHashes = (purges: PurgeSet, since: Vector): PurgeDelta => ({
  v: 1,
  vector: purges.vector,
  since,
  records: purges.recordsSince(since),
});

function charactersOfHashes({ records }: PurgeDelta): number {
  const { hard = {}, soft = {} } = records.find(({ hashed }) => hashed)?.hashed ?? {};
  const texts = [...Object.values(hard), ...Object.values(soft)];
  return texts.reduce((sum, text) => sum + text.length, 0);
}
