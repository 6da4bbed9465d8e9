// What an isolate and its data centre have been told about the version of the configuration, as seen from outside: in the
// answers of shards and of the store. The checks decide by it whether an edge could have known the version in force.
// It never reads the edge's own memory, so an edge that forgets a version, or fails to record one, has no excuse.

import { COMPILED, type VersionId } from "../../../config/version/version.ts";

/** The news that one isolate has received, or all isolates of a data centre. All times are true times. */
export class VersionNews {
  /** The version in the answer to the latest question. */
  #named: { readonly version: VersionId; readonly askedAt: number } | undefined;
  readonly #readable = new Set<VersionId>([COMPILED]);
  /** When a shard last answered, or a visitor was last served during an outage. */
  freshAt = Number.NEGATIVE_INFINITY;
  /** When the first version with closed paths arrived. */
  closedAt = Number.POSITIVE_INFINITY;

  /** Whether the content of the named version has arrived too. */
  get hasVersion(): boolean {
    return this.#named !== undefined && this.#readable.has(this.#named.version);
  }

  /** Whether only its name has. */
  get lacksContent(): boolean {
    return this.#named !== undefined && !this.hasVersion;
  }

  named(version: VersionId, askedAt: number): void {
    if (this.#named === undefined || askedAt >= this.#named.askedAt) this.#named = { version, askedAt };
    this.freshAt = Math.max(this.freshAt, askedAt);
  }

  /** The content of a version has arrived. */
  received(version: VersionId, closedAt: number | undefined): void {
    this.#readable.add(version);
    this.closedAt = Math.min(this.closedAt, closedAt ?? this.closedAt);
  }
}
