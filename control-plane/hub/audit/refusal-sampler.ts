// Selects the refused requests that are logged, so that an attacker can neither fill the audit log nor keep the hubs
// busy. For each token's name it selects the first few refusals, and then one at intervals. Each entry counts the
// requests that were left out since the one before. Requests without a valid token share one name, so they cannot hide
// what a stolen token tries. Reads are sampled apart from changes, so that no refused purge is counted on a read's entry.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import { type Bucket, type Rate, takeFrom } from "../../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { RequestEvent } from "../../purge/event.ts";

/** The maximum number of samples: one for a token's reads, and one for its changes. */
const REFUSAL_NAMES = 512;

interface Sampled {
  readonly bucket: Bucket;
  /** The number of refused requests since the last logged one. */
  readonly omitted: number;
}

export class RefusalSampler {
  readonly #rate: Rate;
  readonly #names = new Map<string, Sampled>();

  constructor(rate: Rate) {
    this.#rate = rate;
  }

  /** Counts refused requests. Returns 0 to log nothing, or else how many requests the new entry represents. */
  take({ by, action }: Pick<RequestEvent, "by" | "action">, now: EpochMillis, count = 1): number {
    const name = `${/^(?:GET|HEAD) /.test(action) ? "read" : "change"} ${by}`;
    const before = this.#names.get(name);
    const { kind, bucket } = takeFrom(before?.bucket, this.#rate, now);
    const pending = (before?.omitted ?? 0) + count;
    setLatest(this.#names, name, { bucket, omitted: kind === "taken" ? 0 : pending }, REFUSAL_NAMES);
    return kind === "taken" ? pending : 0;
  }
}
