// Tells the operator which purges made the purge set fold scopes into coarser ones. Shards fold the same ones.

import type { RegionId } from "../../../config/runtime/world/regions.ts";
import type { ControlEvent, PurgeEvent } from "../../purge/event.ts";
import type { PurgeSet } from "../../purge/purge-set.ts";
import { formatDot } from "../../purge/vector.ts";
import type { HubNote } from "../ports.ts";
import type { Ledger } from "./ledger.ts";

export class FoldNotes {
  readonly #region: RegionId;
  readonly #ledger: Ledger;
  readonly #note: (note: HubNote) => void;
  /** The purge set's folds at the last note. */
  #folds: PurgeSet["folds"];

  constructor(region: RegionId, ledger: Ledger, note: (note: HubNote) => void) {
    this.#region = region;
    this.#ledger = ledger;
    this.#note = note;
    this.#folds = ledger.purges.folds;
  }

  /** Notes the folds since the last note, if there were any. `events`: those that were just logged. */
  noteIfAny(events: readonly ControlEvent[]): void {
    const { folds } = this.#ledger.purges;
    const isSame = (Object.keys(folds) as (keyof typeof folds)[]).every((into) => folds[into] === this.#folds[into]);
    if (isSame) return;
    this.#folds = folds;
    const purges = events.filter((event): event is PurgeEvent => event.kind === "purge");
    const by = [...new Set(purges.map((event) => event.by))];
    this.#note({ kind: "folded", region: this.#region, purges: purges.map(({ dot }) => formatDot(dot)), by, folds });
  }
}
