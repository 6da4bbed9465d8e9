// What a shard knows about sharing one variant of a URL. Only `learn` (learn.ts) changes it, and `decide` (decide.ts)
// turns it into the way of a request. It holds hints: a wrong one costs requests, and never stores a visitor's response.
//
//     unknown ── a scout is cacheable ──> scouted ── a fill agrees ──> shared <─── a fill succeeds ───┐
//        ^                                 │  ^  │                      │  │                          │
//        │                   a fill differs│  │  │the second fill       │  └── a fill fails ──> failing
//        │                                 v  │  │fails or differs      │                             │
//        └───── a scout is private ───── doubted <──────────────────────┘ a fill differs              │
//                                          │  │  │                                                    │
//             the second scout is like the │  │  v                                                    │
//             first, and not like the fill └────> refused                                             │
//                                             │                                                       │
//                                             └── any other cacheable scout leads back to scouted ────┘
//
// Invariant: apart from `spareFills`, a fill is sent only in place of the request of a visitor who can use it.

import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { ResponseOutline } from "../tier/wire.ts";
import { type Comparisons, NO_COMPARISONS, type Sample } from "./comparisons.ts";
import type { HitForPass } from "./hit-for-pass.ts";
import type { Disagreement } from "./reasons.ts";

/** What fills are expected to get. `scout` is the visitor's response that a fill has to agree with. */
export type Fills =
  | { readonly kind: "unknown" }
  /** Each flag says that a fill has disappointed once in that way. */
  | {
      readonly kind: "scouted";
      readonly scout: ResponseOutline;
      /** The unknown cookies that all scouts had. The origin may set one of them for every visitor who lacks it. */
      readonly cookies?: readonly string[] | undefined;
      readonly hasFailed?: boolean;
      readonly hasDiffered?: boolean;
    }
  | { readonly kind: "shared" }
  /** The origin may still answer some visitors, as during maintenance. */
  | { readonly kind: "failing" }
  /** `fill` is absent if its response was private. */
  | { readonly kind: "doubted"; readonly scout: ResponseOutline; readonly fill?: ResponseOutline | undefined }
  | { readonly kind: "refused"; readonly scout: ResponseOutline; readonly reason: Disagreement };

export interface Known {
  readonly fills: Fills;
  /** The last shared response. It outlasts its entry, so that a comparison needs no fill. */
  readonly page?: (ResponseOutline & { readonly isPurged?: true }) | undefined;
  /**
   * Present while the body of `page` arrives. `agreedOn`: the earlier response to which the agreement in `comparisons`
   * belongs, if there is one.
   */
  readonly arriving?: { readonly agreedOn?: ResponseOutline | undefined } | undefined;
  readonly comparisons: Comparisons;
  /** Visitors' responses that wait for the content of a fill, oldest first. */
  readonly samples: readonly Sample[];
  readonly markers: readonly HitForPass[];
  /** The fills that may still be sent although no visitor waits for them. */
  readonly spareFills: number;
  /** One of them should follow the next cacheable response. */
  readonly isFillDue: boolean;
  /** A hit has spared the origin a request since the last one. That pays for one more after a purge. */
  readonly hasHit: boolean;
  /** Cacheable responses in a row that a fill might have spared the origin, and after how many one is tried. */
  readonly passed: number;
  readonly retryAfter: number;
  /** When the last fill left that no visitor waited for. */
  readonly triedAt: EpochMillis;
}

/** A new URL's fill, and its one repetition. */
export const SPARE_FILLS = 2;
/**
 * A URL that nobody can fill any more, because fills were refused or its page has changed, gets one after this many
 * visitors and this long. Each attempt in vain multiplies the visitors by ten.
 */
export const RETRY_VISITORS = 100;
export const RETRY_MILLIS = 300_000;

export const NOTHING_KNOWN: Known = {
  fills: { kind: "unknown" },
  comparisons: NO_COMPARISONS,
  samples: [],
  markers: [],
  spareFills: SPARE_FILLS,
  isFillDue: false,
  hasHit: false,
  passed: 0,
  retryAfter: RETRY_VISITORS,
  triedAt: epochMillis(0),
};

/** The response that fills are expected to get, or that they have been unlike. */
export const expectedOf = ({ fills, page }: Known): ResponseOutline | undefined =>
  "scout" in fills ? fills.scout : fills.kind === "unknown" ? undefined : page;
