// Notifies the region's other shards that a path has cacheable long polls. /changes?cursor=1 and ?cursor=2 have
// different owners, and each would otherwise send a scout of its own, which doubles a round's wait (sharing/paths.ts).
// The report is repeated in every round, because an idle shard forgets. A lost message costs one scout.

import { TokenBucket } from "../../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { OtherShards } from "../../hashing/own-ring.ts";
import { withoutContent } from "../../sharing/outline.ts";
import type { ResponseOutline } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/** The rate limit for notifying other shards of long polls. Slow searches look like long polls, and may be frequent. */
const LONG_POLL_REPORT_RATE = { burst: 10, perSecond: 1 } as const;

export class LongPollReports {
  readonly #others: OtherShards;
  readonly #now: () => EpochMillis;
  readonly #budget = new TokenBucket(LONG_POLL_REPORT_RATE);

  constructor(others: OtherShards, now: () => EpochMillis) {
    this.#others = others;
    this.#now = now;
  }

  /** Notifies the region's other shards that this URL's path has cacheable long polls. */
  send({ whole, url }: ShardRequest, outline: ResponseOutline): void {
    const { ring, tell } = this.#others;
    if (whole.context.tier !== "shard" || !url.includes("?")) return;
    // mutant: long-polls-unreported
    if (!this.#budget.take(this.#now())) return;
    const report = { request: whole, kind: "long-poll", outline: withoutContent(outline) } as const;
    for (const shard of ring.otherShards) tell(shard, report);
  }
}
