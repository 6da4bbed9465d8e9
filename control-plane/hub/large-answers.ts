// Sends a large table of hashes only once to the shards of an isolate, which share their purges. A full table takes 8 MB
// with its records, so sixteen shards that start together would exhaust the memory of their isolate.
//
// The other shards get only the purges after the large answer. If that has not arrived yet, theirs leaves a gap and so
// grants no lease. They then ask again (edge/shard/purges/purge-knowledge.ts). Shards before 0.21 do not, so each
// of them gets all records, without the hashes that it would ignore.

import { setLatest } from "../../config/runtime/set-latest.ts";
import { type EpochMillis, KiB } from "../../config/runtime/units.ts";
import type { PurgeSet } from "../purge/purge-set.ts";
import { coversAll, join, type Vector } from "../purge/vector.ts";
import type { PurgeNews, SyncRequest } from "../purge/wire.ts";

/** An answer is large from this length of its encoded hashes on: about 6,000 of them. */
const LARGE_CHARACTERS = 64 * KiB;
/** One for each shard of the largest region. */
const MAX_ISOLATES = 256;
/** After this time, one further shard gets the table. It is half of `syncTimeoutMillis`, so that the others are still waiting. */
const LOST_AFTER_MILLIS = 750;

interface SentAnswer {
  readonly shard: number;
  readonly vector: Vector;
  readonly at: EpochMillis;
}

export class LargeAnswers {
  /** The latest one to each isolate. */
  readonly #sent = new Map<string, SentAnswer>();

  /** The vector of a large answer that is on its way to another shard in the requester's isolate, if there is one. */
  onItsWay({ isolate, shard, vector }: SyncRequest, now: EpochMillis): Vector | undefined {
    const sent = this.#sent.get(isolate);
    if (sent === undefined || sent.shard === shard || coversAll(vector, sent.vector)) return undefined;
    const isLost = Math.abs(now - sent.at) >= LOST_AFTER_MILLIS;
    return isLost ? undefined : sent.vector;
  }

  /** The purges to send: those that the requester lacks, and that are not on their way. */
  newsFor(request: SyncRequest, purges: PurgeSet, now: EpochMillis): PurgeNews {
    const { vector: since, takesHashes } = request;
    if (!takesHashes) return { v: 1, vector: purges.vector, since, records: purges.recordsSince(since) };
    const coming = this.onItsWay(request, now);
    if (coming !== undefined) return purges.newsSince(join(since, coming));
    const news = purges.newsSince(since);
    const sent = { shard: request.shard, vector: news.vector, at: now };
    if (isLarge(news)) setLatest(this.#sent, request.isolate, sent, MAX_ISOLATES);
    return news;
  }
}

function isLarge({ records }: PurgeNews): boolean {
  const { hard = {}, soft = {} } = records.find(({ hashed }) => hashed)?.hashed ?? {};
  const texts = [...Object.values(hard), ...Object.values(soft)];
  return texts.reduce((sum, text) => sum + text.length, 0) >= LARGE_CHARACTERS;
}
