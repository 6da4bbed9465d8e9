// Reports the purges that overflowed the purge set's hashes, so that older purges were widened. The operator gets a log
// message, and the purge's author sees it in the receipt. Shards widen the same purges.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { ControlEvent, PurgeEvent, Scope } from "../../purge/event.ts";
import type { PurgeSet } from "../../purge/purge-set.ts";
import { type Dot, formatDot } from "../../purge/vector.ts";
import { HUB_LIMITS } from "../limits.ts";
import type { HubNote } from "../ports.ts";
import type { Ledger } from "./ledger.ts";

/** For how many purges a hub remembers the widening that they caused, so that a retried request reports it too. */
const WIDENED_PURGES = 64;

export class FoldNotes {
  readonly #region: RegionId;
  readonly #ledger: Ledger;
  readonly #note: (note: HubNote) => void;
  /** The purge set's fold counters when folds were last reported, to detect new ones. */
  #folds: PurgeSet["folds"];
  /** By purge id: the wider scopes into which that purge caused older ones to be folded. */
  readonly #widened = new Map<string, readonly Scope[]>();

  constructor(region: RegionId, ledger: Ledger, note: (note: HubNote) => void) {
    this.#region = region;
    this.#ledger = ledger;
    this.#note = note;
    this.#folds = ledger.purges.folds;
  }

  /**
   * The wider scopes into which older purges were folded because of this one, if that happened since the hub started.
   */
  widenedBy(dot: Dot): readonly Scope[] | undefined {
    return this.#widened.get(formatDot(dot));
  }

  /** Reports any new folds, and attributes them to the purges among `events`, which were just logged. */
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
