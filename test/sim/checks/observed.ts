// The parts of a shard instance that the checks read. They never change it.

import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { PurgeState } from "../../../edge/shard/purges/purge-state.ts";
import type { Life } from "../links.ts";

export interface ObservedShard {
  readonly life: Life;
  readonly purgeState: PurgeState;
  /** The purges that it knew before the present event. Within one event, several messages take effect in any order. */
  readonly knewBefore: Vector;
  /** Whether it has a lease of any kind by its machine's clock. Its own may be held back, which delays its messages. */
  readonly hasLease: boolean;
  /** By how many milliseconds a late timer holds its clock back. */
  readonly lag: number;
  /** The last time at which a shard of its isolate requested a lease and got none. */
  readonly unleasedAt: number;
}
