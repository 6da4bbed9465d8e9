// Remembers what responses have shown about URLs, for all shards of an isolate: what a shared fill should look like,
// which visitors get private responses (private-marks.ts), and which of their traits make no difference
// (sharing/comparisons.ts). It is apart from the entries, so it never replaces one. It holds only hints, bounded in
// bytes and in time: a URL that it has forgotten costs a scout.
//
// A purge ends every hint but one: what fills should look like. The next fill checks that one, so a purged page costs the
// origin one request, and not two.

import { hash32 } from "../../../config/runtime/hash.ts";
import { type EpochMillis, MiB } from "../../../config/runtime/units.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { ownNames, variantKey } from "../../http/vary.ts";
import { learnable } from "../../request/withheld.ts";
import {
  agreeing,
  type Comparisons,
  clearanceOf,
  compared,
  noComparisons,
  type Sample,
  suspecting,
  suspectNames,
  type Tried,
  triedOf,
} from "../../sharing/comparisons.ts";
import type { Prediction, PrivateReason } from "../../sharing/decision.ts";
import type { Trait } from "../../sharing/visitor.ts";
import type { Clearance, ResponseOutline } from "../../tier/wire.ts";
import { type Evidence, Hints, isUnpurged, type Predicted, type Present } from "./hints.ts";
import { audienceOf, GUESTS, PrivateMarks, type PrivateResponse } from "./private-marks.ts";

/** What an isolate remembers of URLs: a few thousand. It counts as memory for entries. */
export const PREDICTOR_BYTES = 4 * MiB;
/** Comparisons are made anew after this long, and a URL that had no fill for so long needs a scout again. */
export const COMPARISONS_MILLIS = 3_600_000;
const EXPECTED_MILLIS = 86_400_000;
/** A client gets so many comparisons for cookies that are new to a URL in this time. Further ones count as harmless. */
export const NEW_COOKIE_TRIES = 4;
export const NEW_COOKIE_MILLIS = 30_000;
/** If clients' own responses are cacheable but a shared fill's is not, the fill is tried again after this long. */
const FILL_RETRIED_MILLIS = 10_000;
/** A path is known for long polls for this long after the last one: longer than an origin may hold a request. */
const POLL_KNOWN_MILLIS = 120_000;
/** For one key: variants whose outlines are kept. For one variant: samples that wait for a fill, and clients' tries. */
const MOST_EXPECTED = 4;
const MOST_PENDING = 4;
const MOST_TRIES = 16;

interface KeyHint {
  readonly vary: readonly string[];
  /** The outlines of the last shared responses, by variant; at first that of a scout. */
  readonly expected?: readonly (readonly [variant: number, ResponseOutline])[];
  readonly sharedAt?: EpochMillis;
  /** When a client's own response last caused a shared fill, by tier. */
  readonly triedAt?: Readonly<Record<string, EpochMillis>> | undefined;
}

/** A visitor's own cacheable response. Without `traits` it clears none. */
export type CacheableResponse = Evidence & Pick<Sample, "outline"> & { readonly traits?: readonly Tried[] | undefined };

interface VariantHint extends Evidence {
  readonly comparisons: Comparisons;
  /** Cacheable responses of visitors, which the next fill is compared with. */
  readonly pending: readonly (Omit<CacheableResponse, "seen" | "tags"> & { readonly audience: string })[];
  /** The last fill could not be shared, and no visitor's response has come since. */
  readonly isDoubted?: boolean;
  /** The comparisons for new cookies, by the hash of their client's address. */
  readonly tries: readonly (readonly [client: number, at: EpochMillis])[];
}

/** Of all URLs that differ only in the values of their parameters, if the origin holds their requests. */
interface PollHint {
  readonly outline: ResponseOutline;
  readonly at: EpochMillis;
}

/** What a shared fill must agree with: any of `outlines`. `isRecent`: a visitor has just got the first one. */
export interface Expectation {
  readonly outlines: readonly ResponseOutline[];
  readonly isRecent: boolean;
}

interface SharedResponse {
  /** With the digest of its body, which takes time. */
  readonly outline: () => ResponseOutline;
  /** What the next fill must agree with. */
  readonly expected: ResponseOutline;
  /** The origin took so long that the request may be a long poll. */
  readonly isHeld: boolean;
}

export class Predictor {
  readonly #hints = new Hints(PREDICTOR_BYTES);
  readonly #keys = this.#hints.table<KeyHint>("key");
  readonly #variants = this.#hints.table<VariantHint>("variant");
  readonly #polls = this.#hints.table<PollHint>("poll");
  readonly #marks = new PrivateMarks(this.#hints);

  /** The bytes that the hints take. */
  get held(): number {
    return this.#hints.held;
  }

  /** Forgets all hints. */
  clear(): void {
    this.#hints.clear();
  }

  /** What is known of a request's URL. */
  predict(request: Predicted, present: Present): Prediction {
    const vary = this.#keys.get(request.key)?.vary;
    if (vary === undefined) {
      const privateBy = this.#marks.guessByPath(request, present);
      return { isKnown: false, vary: [], expected: this.#poll(request, present.now), privateBy };
    }
    const place = this.#placeOf(request);
    const hint = this.#variant(request, present, place);
    const { privateBy, isMarked } = this.#marks.of(request, place, present);
    const isDoubted = hint?.isDoubted === true;
    const [expected] = isMarked || isDoubted ? [] : this.#outlines(request, hint, present.now);
    const known = { isKnown: true, vary, expected, privateBy, isDoubted };
    if (hint === undefined) return known;
    const { traits } = request.visitor;
    const clearance = clearanceOf(hint.comparisons, present.now, traits);
    const isSpent = hint.tries.filter(isTryOf(request, present.now)).length >= NEW_COOKIE_TRIES;
    return { ...known, clearance, waived: isSpent ? newCookies(hint.comparisons, traits) : undefined };
  }

  /** Why the last response for such a request was private. Only explanations use it. */
  lastPrivateBy(request: Predicted, present: Present): PrivateReason | undefined {
    return this.#marks.lastReason(request, this.#placeOf(request), present);
  }

  /** The comparisons for a request's variant, if there are any. */
  comparisonsOf(request: Predicted, present: Present): Comparisons | undefined {
    return this.#variant(request, present)?.comparisons;
  }

  /** What is cleared for a request's variant, for an edge to judge its other visitors by. */
  clearanceForEdge(request: Predicted, present: Present): Clearance | undefined {
    const comparisons = this.comparisonsOf(request, present);
    const clearance = comparisons && clearanceOf(comparisons, present.now);
    return clearance?.tokens === "" ? undefined : clearance;
  }

  /** What a shared fill for this request must agree with. */
  expectationOf(request: Predicted, present: Present): Expectation {
    const hint = this.#variant(request, present);
    const isRecent = hint?.pending.some(({ at }) => present.now - at < FILL_RETRIED_MILLIS) ?? false;
    const poll = this.#poll(request, present.now);
    const outlines = this.#outlines(request, hint, present.now);
    return { outlines: outlines.length === 0 && poll !== undefined ? [poll] : outlines, isRecent };
  }

  /** Notes that a URL was requested, and what it varies by if a response has shown that. Call it before the others. */
  note({ key }: Predicted, vary?: readonly string[]): void {
    const hint = this.#keys.get(key);
    const isNews = hint === undefined || (vary !== undefined && vary.join() !== hint.vary.join());
    if (isNews) this.#keys.set(key, { ...hint, vary: vary ?? [] });
  }

  /** A whole request leaves, to find out about these traits. */
  noteTry(request: Predicted, traits: readonly Trait[], seen: Vector, present: Present): void {
    const { now } = present;
    this.#change(request, { seen, tags: [] }, present, ({ comparisons, tries }) => ({
      comparisons: traits.some(({ proof }) => proof === "sample") ? { ...comparisons, sampledAt: now } : comparisons,
      tries:
        newCookies(comparisons, traits).length > 0
          ? [[clientOf(request), now] as const, ...tries].slice(0, MOST_TRIES)
          : tries,
    }));
  }

  /** A visitor's own response was private. `blamed`: the traits that may be the reason. */
  notePrivate(request: Predicted, response: PrivateResponse, blamed: readonly Trait[], present: Present): void {
    this.#marks.add(request, this.#placeOf(request), audienceOf(request.visitor), response, present);
    if (blamed.length === 0) return;
    this.#change(request, response, present, ({ comparisons }) => ({
      comparisons: suspecting(comparisons, blamed.map(triedOf)),
    }));
  }

  /**
   * A visitor's own response was cacheable. It is compared with `shared`, or else with the next fill. `differsBy` is why
   * the visitor is private if they differ.
   */
  noteCacheable(
    request: Predicted,
    own: CacheableResponse & { readonly differsBy: PrivateReason },
    shared: ResponseOutline | undefined,
    present: Present,
  ): void {
    const { traits, outline, differsBy: reason, ...evidence } = own;
    const place = this.#placeOf(request);
    const audience = audienceOf(request.visitor);
    this.#marks.remove(request, place, outline.status, present);
    // Other variants need no scouts of their own.
    const ofKey = this.#keys.get(request.key);
    if (ofKey !== undefined && ofKey.expected === undefined) {
      const expected = [[this.#variantOf(request), { ...outline, digest: undefined }]] as const;
      this.#keys.set(request.key, { ...ofKey, expected, sharedAt: present.now });
    }
    this.#change(request, evidence, present, ({ comparisons, pending }) => {
      if (shared === undefined) {
        const others = pending.filter((one) => audience !== GUESTS || one.audience !== GUESTS);
        const sample = { traits, outline, audience, at: present.now };
        return { pending: [sample, ...others].slice(0, MOST_PENDING), isDoubted: false };
      }
      if (traits === undefined) return {};
      const result = compared(comparisons, { traits, outline }, shared);
      const response = { ...evidence, reason, weight: "visitor" } as const;
      if (!result.isSame && traits.length > 0) this.#marks.add(request, place, audience, response, present);
      return { comparisons: result.comparisons, isDoubted: false };
    });
  }

  /** The next tier has cleared these traits. */
  noteCleared(request: Predicted, traits: readonly Tried[], evidence: Evidence, present: Present): void {
    this.#change(request, evidence, present, ({ comparisons }) => ({ comparisons: agreeing(comparisons, traits) }));
  }

  /** A shared fill got a response that browsers may share. */
  noteShared(request: Predicted, { outline, expected, isHeld }: SharedResponse, present: Present): void {
    const { now } = present;
    const place = this.#placeOf(request);
    const hint = this.#variant(request, present, place);
    if (hint !== undefined && (hint.pending.length > 0 || hint.isDoubted)) {
      let { comparisons } = hint;
      for (const { traits, outline: own } of hint.pending.toReversed()) {
        if (traits !== undefined) ({ comparisons } = compared(comparisons, { traits, outline: own }, outline()));
      }
      this.#variants.set(place, { ...hint, comparisons, pending: [], isDoubted: false });
    }
    this.#marks.removeOfGuests(request, place, present);
    const variant = this.#variantOf(request);
    const ofKey = this.#keys.get(request.key);
    const others = ofKey?.expected?.filter(([other]) => other !== variant) ?? [];
    const all = [[variant, expected] as const, ...others].slice(0, MOST_EXPECTED);
    this.#keys.set(request.key, { vary: ofKey?.vary ?? [], expected: all, sharedAt: now });
    const poll = pollIdOf(request);
    if (isHeld && poll !== undefined) this.#polls.set(poll, { outline: expected, at: now });
  }

  /** A stored response needs cookies, so visitors without them are private. */
  noteGuestCookies(request: Predicted, response: PrivateResponse, present: Present): void {
    this.#marks.add(request, this.#placeOf(request), GUESTS, response, present);
  }

  /**
   * A shared fill got a response that browsers may not share. Visitors whose cacheable responses have caused the fill are
   * private for a while, by `differsBy`. If there were none, `response` is what a guest would have got, if that is known.
   */
  noteUnshared(
    request: Predicted,
    evidence: Evidence & { readonly differsBy: PrivateReason },
    response: PrivateResponse | undefined,
    present: Present,
  ): void {
    const place = this.#placeOf(request);
    const { differsBy: reason, ...source } = evidence;
    const pending = this.#variant(request, present, place)?.pending ?? [];
    for (const { audience, outline } of pending) {
      // The origin may have refused just that visitor.
      const weight = outline.status < 300 ? "fill" : "status";
      this.#marks.add(request, place, audience, { ...source, reason, weight }, present);
    }
    if (pending.length === 0 && response !== undefined) this.#marks.add(request, place, GUESTS, response, present);
    this.#change(request, source, present, () => ({ pending: [], isDoubted: true }));
    this.#polls.delete(pollIdOf(request) ?? "");
  }

  /** The origin has answered a shared fill with an error. It may still answer some visitors, as during maintenance. */
  noteError(request: Predicted, evidence: Evidence, present: Present): void {
    if (this.#keys.get(request.key) !== undefined)
      this.#change(request, evidence, present, () => ({ isDoubted: true }));
  }

  /** Whether a fill for others may be tried now. One that keeps failing would double the origin's load. */
  mayTryFill({ key, request }: Predicted, now: EpochMillis): boolean {
    // A shard and its shield may share an isolate, and each needs its own fill.
    const { tier } = request.context;
    const hint = this.#keys.get(key) ?? { vary: [] };
    const triedAt = hint.triedAt?.[tier];
    if (triedAt !== undefined && now - triedAt < FILL_RETRIED_MILLIS) return false;
    this.#keys.set(key, { ...hint, triedAt: { ...hint.triedAt, [tier]: now } });
    return true;
  }

  /** What visitors have got. A guest's response outweighs all others, because a fill is a guest's request. */
  #outlines(request: Predicted, hint: VariantHint | undefined, now: EpochMillis): readonly ResponseOutline[] {
    const pending = hint?.pending ?? [];
    const guest = pending.find(({ audience }) => audience === GUESTS);
    if (guest !== undefined) return [guest.outline];
    const { expected = [], sharedAt = 0 } = this.#keys.get(request.key) ?? {};
    const known = now - sharedAt < EXPECTED_MILLIS ? expected : [];
    const variant = known.length > 1 ? this.#variantOf(request) : undefined;
    const own = known.filter(([other]) => other === variant);
    return [...pending.map(({ outline }) => outline), ...(own.length > 0 ? own : known).map(([, outline]) => outline)];
  }

  /** Each round of a shared long poll has a new URL. A scout before its fill would double the wait. */
  #poll(request: Predicted, now: EpochMillis): ResponseOutline | undefined {
    const hint = this.#polls.get(pollIdOf(request) ?? "");
    return hint !== undefined && now - hint.at < POLL_KNOWN_MILLIS ? hint.outline : undefined;
  }

  #variant(request: Predicted, { purges, now }: Present, place = this.#placeOf(request)): VariantHint | undefined {
    const hint = this.#variants.get(place);
    const isValid = hint !== undefined && now - hint.at < COMPARISONS_MILLIS && isUnpurged(hint, request.url, purges);
    return isValid ? hint : undefined;
  }

  #change(
    request: Predicted,
    { seen, tags }: Omit<Evidence, "at">,
    present: Present,
    change: (hint: VariantHint) => Partial<VariantHint>,
  ): void {
    const { now } = present;
    const place = this.#placeOf(request);
    const known = this.#variant(request, present, place);
    const hint = known ?? { seen, tags, at: now, comparisons: noComparisons(now), pending: [], tries: [] };
    this.#variants.set(place, { ...hint, tags: hint.tags.length > 0 ? hint.tags : tags, ...change(hint) });
  }

  #variantOf({ key, route, request }: Predicted): number {
    const names = [...ownNames(route), ...learnable(route, this.#keys.get(key)?.vary ?? [])];
    return hash32(variantKey(names, request.fields));
  }

  /** A request's key and variant, in any coding. */
  #placeOf(request: Predicted): string {
    return `${this.#variantOf(request)} ${request.key}`;
  }
}

/** A URL without the values of its parameters; undefined if it has none. */
function pollIdOf({ url, route }: Predicted): string | undefined {
  return url.includes("?") ? `${route.name} ${url.replace(/=[^&]*/g, "")}` : undefined;
}

const clientOf = ({ request }: Predicted): number => hash32(request.context.client.address ?? "");

const isTryOf =
  (request: Predicted, now: EpochMillis) =>
  ([client, at]: VariantHint["tries"][number]): boolean =>
    now - at < NEW_COOKIE_MILLIS && client === clientOf(request);

/** The names of a visitor's cookies of which nothing is known. */
function newCookies(comparisons: Comparisons, traits: readonly Trait[]): string[] {
  const known = [...comparisons.names.map(([name]) => name), ...suspectNames(comparisons, traits)];
  return traits.filter(({ name, proof }) => proof === "name" && !known.includes(name)).map(({ name }) => name);
}
