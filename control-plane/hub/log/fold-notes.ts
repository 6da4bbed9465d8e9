// Tells the operator and their authors which purges made the purge set widen older ones, because its hashes overflowed.
// Shards widen the same ones.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { ControlEvent, PurgeEvent, Scope } from "../../purge/event.ts";
import type { PurgeSet } from "../../purge/purge-set.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubNote } from "../ports.ts";
import type { Ledger } from "./ledger.ts";

/** Purges of which a hub remembers that they had older scopes widened, for repetitions of their requests. */
const WIDENED_PURGES = 64;

export class FoldNotes {
  readonly #region: RegionId;
  readonly #ledger: Ledger;
  readonly #note: (note: HubNote) => void;
  /** The purge set's folds at the last note. */
  #folds: PurgeSet["folds"];
  /** By the ids of the latest such purges, the coarser scopes. */
  readonly #widened = new Map<string, readonly Scope[]>();

  constructor(region: RegionId, ledger: Ledger, note: (note: HubNote) => void) {
    this.#region = region;
    this.#ledger = ledger;
    this.#note = note;
    this.#folds = ledger.purges.folds;
  }

  /** The scopes into which this purge had older ones folded, if this instance of the hub has seen that. */
  widenedBy(dot: Dot): readonly Scope[] | undefined {
    return this.#widened.get(formatDot(dot));
  }

  /** Notes the folds since the last note, if there were any. `events`: those that were just logged. */
  noteIfAny(events: readonly ControlEvent[]): void {
    const { folds } = this.#ledger.purges;
    const isSame = (Object.keys(folds) as (keyof typeof folds)[]).every((into) => folds[into] === this.#folds[into]);
    if (isSame) return;
    this.#folds = folds;
    const purges = events.filter((event): event is PurgeEvent => event.kind === "purge");
    const wider = this.#ledger.purges.widenedTo.slice(0, HUB_LIMITS.fewScopes);
    for (const { dot } of purges) setLatest(this.#widened, formatDot(dot), wider, WIDENED_PURGES);
    const by = [...new Set(purges.map((event) => event.by))];
    this.#note({ kind: "folded", region: this.#region, purges: purges.map(({ dot }) => formatDot(dot)), by, folds });
  }
}
