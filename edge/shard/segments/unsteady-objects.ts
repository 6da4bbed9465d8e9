// Detects large files whose ETag differs from one request to the next, as when two servers derive it from the inode.
// Such a file's segments cannot be joined, so its ranges bypass the cache for a while. **Decided: one new ETag proves
// nothing**, however many readers report it, because the file may have changed. The proof is a second change at the
// same length.

import { hash32 } from "../../../config/runtime/hash.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import { addMillis, type EpochMillis, millis } from "../../../config/runtime/units.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { ObjectVersion } from "../../tier/wire.ts";
import type { SegmentPorts } from "./wanted-segment.ts";

/** If a large file's ETag changes twice within this time, its range requests bypass the cache for this long. */
export const UNSTEADY_MILLIS = 3_600_000;
/**
 * How many replaced objects a shard remembers, by the hash of their URL. A wrong or missing record never mixes
 * versions.
 */
const REPLACED_OBJECTS = 1_024;

interface Replacement {
  readonly total: number;
  readonly until: EpochMillis;
  /** The purges known when the file's ETag changed. A later purge of the URL discards this record. */
  readonly seen: Vector;
  readonly isRepeated: boolean;
  /** The hash of the latest ETag served since the file changed. */
  next?: number;
}

export class UnsteadyObjects {
  readonly #ports: Pick<SegmentPorts, "now" | "purgeState">;
  readonly #replacements = new Map<number, Replacement>();

  constructor(ports: Pick<SegmentPorts, "now" | "purgeState">) {
    this.#ports = ports;
  }

  /** Whether ranges of this URL must bypass the cache. */
  has(url: string): boolean {
    return this.#current(url)?.isRepeated === true;
  }

  /** Records that a manifest of this version serves a request. */
  noteReleased(url: string, { etag }: ObjectVersion): void {
    const known = this.#current(url);
    if (known !== undefined) known.next = hash32(etag);
  }

  /** Records that the origin has sent another version in place of a segment of this version. */
  noteReplaced(url: string, { etag, total }: ObjectVersion): void {
    const known = this.#current(url);
    if (known?.total === total && known.next !== hash32(etag)) return;
    const { now, purgeState } = this.#ports;
    const until = addMillis(now(), millis(UNSTEADY_MILLIS));
    const replacement = { total, until, seen: purgeState.vector, isRepeated: known?.total === total };
    setLatest(this.#replacements, hash32(url), replacement, REPLACED_OBJECTS);
  }

  #current(url: string): Replacement | undefined {
    if (this.#replacements.size === 0) return undefined;
    const { now, purgeState } = this.#ports;
    const known = this.#replacements.get(hash32(url));
    if (known === undefined || known.until <= now()) return undefined;
    return purgeState.purges.verdict(purgeTarget(url, []), known.seen) === "alive" ? known : undefined;
  }
}
