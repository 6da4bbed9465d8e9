// What a request on a cached route may share, by what is stored and what is known of its URL (known.ts).
// Two rules pull against each other. A shared response must be made from the key alone, or one client could poison the
// cache. A private response must be made from the whole request, or the site would behave differently. Only a response
// shows which of the two a URL has. So the first request for an unknown URL goes whole, as a *scout*. So does a request
// whose cookies or credentials may change the response, as a *comparison*. docs/caching-rules.md has the rules.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Policy, StoredResponse } from "../http/terms.ts";
import { clearanceOf, isProbablyHarmless, type UnclearedTrait, unclearedTrait } from "./comparisons.ts";
import { GUESTS, markersFor, privateBy, visitorGroupOf } from "./hit-for-pass.ts";
import { expectedOf, type Known } from "./known.ts";
import type { PrivateReason } from "./reasons.ts";
import {
  doubtedTraits,
  equalsFill,
  type Head,
  headOf,
  isOwnPage,
  objectionByHead,
  objectionTo,
} from "./suitability.ts";
import { isCleared } from "./traits.ts";
import type { Trait, VisitorFacts } from "./visitor.ts";

/** What a request has waited for without getting a response. */
export type Wait = "scout" | "fill" | "comparison";

/**
 * How often a request waits for each before it goes alone. Scouts: for a refused robot, the first and the second. Fills:
 * for one and its repetition. Comparisons: once more if the first ones showed nothing.
 */
const MOST_WAITS: Readonly<Record<Wait, number>> = { scout: 3, fill: 2, comparison: 2 };

export interface Visit {
  readonly visitor: VisitorFacts;
  readonly policy: Policy;
  readonly waits: readonly Wait[];
}

/** The stored response for a visit. `needsFill`: it can answer only after a fill has succeeded. */
export interface Stored {
  readonly response: StoredResponse;
  readonly needsFill: boolean;
}

export type SharingDecision =
  /** The stored response answers. If it is stale, a shared fill renews it. */
  | { readonly kind: "stored" }
  /** It joins a shared fill, or begins one. */
  | { readonly kind: "fill" }
  /**
   * It goes whole while others of its `group` wait, or waits for the one that does. Without one it goes alone.
   * `awaitsFill`: if a fill is under way, that shows the same.
   */
  | { readonly kind: "scout"; readonly group: string | undefined; readonly awaitsFill?: true }
  /** It goes whole to clear its traits. If `mayWait`, it waits for comparisons under way that can do that. */
  | {
      readonly kind: "compare";
      readonly traits: readonly UnclearedTrait[];
      readonly mayWait: boolean;
      readonly cause: PrivateReason | "compared";
    }
  /** It goes whole, at once, and from the edge if possible. */
  | { readonly kind: "private"; readonly reason: PrivateReason };

const STORED: SharingDecision = { kind: "stored" };
const FILL: SharingDecision = { kind: "fill" };
const own = (reason: PrivateReason): SharingDecision => ({ kind: "private", reason });

/** The way of a request. A request that has waited asks again. */
export function decide(known: Known, visit: Visit, stored: Stored | undefined, now: EpochMillis): SharingDecision {
  const { visitor, policy, waits } = visit;
  const { fills } = known;
  if (isOwnPage(visitor)) return own("bypass-cookie");
  const objection = stored && objectionTo(stored.response, visitor, policy);
  // A response that answers no second request counts as absent. Releases up to 0.4.0 have stored such responses.
  if (stored !== undefined && objection !== "vary") {
    if (objection !== undefined) return own(objection);
    const comparison = comparisonFor(known, visit, stored.response, now);
    // mutant: traits-without-doubt
    if (comparison !== undefined) return comparison;
    const isFillInDoubt = fills.kind === "failing" || fills.kind === "doubted" || fills.kind === "refused";
    if (!stored.needsFill || !isFillInDoubt || equalsFill(visitor)) return STORED;
  }
  if (visitor.isFill) return FILL;
  const reason = privateBy(known.markers, visitor, waits.length > 0, now);
  if (reason !== undefined) return own(reason);
  const expected = isFillExpected(known, visit) ? expectedOf(known) : undefined;
  const head = expected && headOf(expected);
  const unfit = head && objectionByHead(head, visitor);
  if (unfit === "parameters") return own(unfit);
  if (head !== undefined && unfit === undefined) {
    // mutant: fills-for-the-uncleared, with undefined
    const comparison = comparisonFor(known, visit, head, now);
    return comparison ?? fillFor(known, visit);
  }
  // An event stream never ends, so no request may wait for it.
  if (visitor.wants === "events") return own("event-stream");
  if (fills.kind === "refused" && !equalsFill(visitor)) return own(fills.reason);
  // mutant: no-scouts
  return equalsFill(visitor) ? FILL : scoutFor(known, visit);
}

/**
 * Whether a stored response may answer a visitor if the origin fails, because only cookies keep the visitor from it that
 * are neither logins nor suspect.
 */
export const mayFallBack = (known: Known, visitor: VisitorFacts, response: Head, now: EpochMillis): boolean =>
  uncleared(known, visitor, response, now).every((trait) => isProbablyHarmless(known.comparisons, trait));

/** The traits that keep a visitor from a shared response. */
export function uncleared(known: Known, visitor: VisitorFacts, response: Head, now: EpochMillis): readonly Trait[] {
  const traits = doubtedTraits(response, visitor);
  if (traits.length === 0) return traits;
  const clearance = clearanceOf(known.comparisons, now, traits);
  return traits.filter((trait) => !isCleared(trait, clearance, now));
}

/** Whether a request that has had these waits may have one more of this kind. */
export const mayWaitFor = (waits: readonly Wait[], wait: Wait): boolean =>
  waits.filter((earlier) => earlier === wait).length < MOST_WAITS[wait];

/** After a private response, only a scout can show that such visitors share again. */
function isFillExpected({ fills, markers }: Known, { visitor, waits }: Visit): boolean {
  if (markersFor(markers, visitor).length > 0) return false;
  return fills.kind === "scouted" || fills.kind === "shared" || (fills.kind === "failing" && waits.includes("scout"));
}

/** The way of a visitor whom the expected response suits. Until a fill has answered, it may set the scouts' cookies. */
function fillFor(known: Known, visit: Visit): SharingDecision {
  const { fills, page } = known;
  const { visitor, waits } = visit;
  if (!mayWaitFor(waits, "fill")) return { kind: "scout", group: undefined };
  const had = fills.kind === "scouted" && page === undefined && !equalsFill(visitor) ? (fills.cookies ?? []) : [];
  if (had.every((cookie) => visitor.traits.some(({ name }) => name === cookie))) return FILL;
  return { ...scoutFor(known, visit), awaitsFill: true };
}

/** The first scout of a URL serves all. Later ones serve visitors like their own. */
function scoutFor({ fills, markers }: Known, { visitor, waits }: Visit): SharingDecision & { readonly kind: "scout" } {
  // A scout that has left the doubt was one with traits, and so will the next of its group be.
  const isInVain = fills.kind === "doubted" && waits.at(-1) === "scout" && visitor.traits.length > 0;
  if (isInVain || !mayWaitFor(waits, "scout")) return { kind: "scout", group: undefined };
  return { kind: "scout", group: fills.kind === "unknown" && markers.length === 0 ? GUESTS : visitorGroupOf(visitor) };
}

/** The way of a visitor whose traits keep it from the shared response; undefined if none does. */
function comparisonFor(known: Known, visit: Visit, shared: Head, now: EpochMillis): SharingDecision | undefined {
  const { visitor, waits } = visit;
  const traits = uncleared(known, visitor, shared, now).map((trait) => unclearedTrait(known.comparisons, trait, now));
  if (traits.length === 0) return undefined;
  const reason = privateBy(known.markers, visitor, waits.length > 0, now);
  if (reason !== undefined) return own(reason);
  const differences = Math.max(...traits.map((trait) => trait.differences));
  // After one difference a request waits once, and after two in a row not at all.
  const waited = waits.filter((wait) => wait === "comparison").length;
  const cause = traits.some(({ hasDiffered }) => hasDiffered) ? differsBy(visitor) : "compared";
  return { kind: "compare", traits, mayWait: waited + differences < MOST_WAITS.comparison, cause };
}

/** Why a visitor's own cacheable response is not the shared one. */
function differsBy({ unkeyed, isCrossOrigin }: VisitorFacts): PrivateReason | "compared" {
  if (unkeyed === "session") return "bypass-cookie";
  if (unkeyed === "credentials") return "authorization";
  return unkeyed === "cookies" ? "cookie" : isCrossOrigin ? "cross-origin" : "compared";
}
