// Remembers which URLs are shareable and which are private, for all shards of an isolate (edge/sharing/decision.ts).
// It is apart from the entries, so it outlasts their purges and never replaces one. It holds only hints, bounded in
// bytes: a URL that it has forgotten costs one scout.
//
// A private response marks its URL for an *audience*: visitors with the same kind of unkeyed input, in the same
// variant. So one user's account page does not end sharing for anonymous visitors. The mark of the anonymous audience
// holds for all, because a shared fill is an anonymous request.

import { LRUCache } from "lru-cache";
import { hash32 } from "../../../config/runtime/hash.ts";
import { ownCopy } from "../../../config/runtime/own-copy.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { MiB } from "../../../config/runtime/units.ts";
import type { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { ownNames, variantKey } from "../../http/vary.ts";
import { learnable } from "../../request/withheld.ts";
import type { Prediction, PrivateReason } from "../../sharing/decision.ts";
import { lacksAny } from "../../sharing/recipient.ts";
import type { ResponseOutline } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";

/** What an isolate remembers of shareable and private URLs: several thousand. It counts as memory for entries. */
export const PREDICTOR_BYTES = 4 * MiB;
/** A private URL that nobody has requested for this long needs a scout again. Long polls return sooner. */
export const PRIVATE_IDLE_MILLIS = 120_000;
/** After this many private URLs of a path, and no shareable one, its new URLs are expected to be private. */
export const PRIVATE_URLS_OF_PATH = 3;
/** If clients' own responses are cacheable but a shared fill's is not, the fill is tried again after this long. */
const FILL_RETRIED_MILLIS = 10_000;

/** Why an audience gets private responses. A purge of the response that showed it voids the mark. */
export interface PrivateMark {
  readonly reason: PrivateReason;
  /** It does not hold for visitors who have these cookies. */
  readonly unless?: readonly string[] | undefined;
  readonly seen: Vector;
  readonly tags: readonly string[];
  usedAt: EpochMillis;
}

/** What is known of a cache key, of one of its audiences, or of all keys with one path. */
interface Hint {
  /** Of a key. `expected`: by a client's own response; `proven`: by a shared fill. */
  readonly shareable?: "expected" | "proven" | undefined;
  readonly vary?: readonly string[];
  /** When a client's own response last caused a shared fill. */
  readonly triedAt?: Readonly<Record<string, EpochMillis>> | undefined;
  /** Of an audience. */
  readonly mark?: PrivateMark;
  readonly sample?: Prediction["sample"];
  /** Of a path: how many of its URLs were private, and why the last one was. */
  readonly privateUrls?: { readonly count: number; readonly reason: PrivateReason };
}

type Predicted = Pick<ShardRequest, "key" | "url" | "route" | "request" | "visitor">;

/** A hint's objects and its place in the LRU. */
const HINT_BYTES = 400;
const ANONYMOUS = "usual";

export class Predictor {
  readonly #hints = new LRUCache<string, Hint>({ maxSize: PREDICTOR_BYTES });

  /** The bytes that the hints take. */
  get held(): number {
    return this.#hints.calculatedSize;
  }

  /** Forgets all hints. */
  clear(): void {
    this.#hints.clear();
  }

  /** What is known of a request's URL. */
  predict(request: Predicted, purges: PurgeSet, now: EpochMillis): Prediction {
    const ofKey = this.#hints.get(request.key);
    if (ofKey === undefined) return { isShareable: false, vary: [], privateBy: this.#guessByPath(request) };
    const marks = this.#marksFor(request).map(([, mark]) => mark);
    const live = marks.find((mark) => isLive(mark, request, purges, now));
    if (live !== undefined) live.usedAt = now;
    return {
      // After a mark has expired, a scout has to decide again.
      isShareable: ofKey.shareable !== undefined && marks.length === 0,
      privateBy: live?.reason,
      sample: this.#hints.get(this.#idOf(request))?.sample,
      vary: ofKey.vary ?? [],
    };
  }

  /** Notes that a URL was requested, and what it varies by if a response has shown that. Call it before the others. */
  note({ key }: Predicted, vary?: readonly string[]): void {
    if (vary !== undefined || !this.#hints.has(key)) this.#update(key, { vary: vary ?? [] });
  }

  /** A response was private: for visitors like this one, or for `all` because a shared fill got it. */
  markPrivate(request: Predicted, audience: "own" | "all", mark: PrivateMark): void {
    const id = this.#idOf(request, audience === "all" ? ANONYMOUS : undefined);
    const isNews = !this.#hints.has(id) && mark.unless === undefined;
    this.#set(id, { mark });
    const path = pathIdOf(request);
    if (path === undefined || !isNews) return;
    const count = (this.#hints.get(path)?.privateUrls?.count ?? 0) + 1;
    this.#update(path, { privateUrls: { count, reason: mark.reason } });
  }

  /** A visitor's own response was cacheable. A live mark for all stays until a shared fill has disproved it. */
  expectShareable(request: Predicted, outline: ResponseOutline, purges: PurgeSet, now: EpochMillis): void {
    const anonymous = this.#idOf(request, ANONYMOUS);
    for (const [id, mark] of this.#marksFor(request)) if (!isLive(mark, request, purges, now)) this.#hints.delete(id);
    const own = this.#idOf(request);
    if (own !== anonymous) this.#set(own, { sample: { outline, at: now } });
    this.#setShareable(request, { shareable: this.#hints.get(request.key)?.shareable ?? "expected" });
  }

  /** A shared fill got a response that browsers may share. */
  proveShareable(request: Predicted): void {
    const ids = [ANONYMOUS, "fields", "cookies"].map((audience) => this.#idOf(request, audience));
    for (const id of ids) this.#hints.delete(id);
    this.#setShareable(request, { shareable: "proven", triedAt: undefined });
  }

  /** A shared fill got a response that browsers may not share, although it is stored. */
  disprove({ key }: Predicted): void {
    this.#update(key, { shareable: undefined });
  }

  /** Whether clients' own responses were cacheable, but no shared fill has got one yet. */
  isUnproven({ key }: Predicted): boolean {
    return this.#hints.get(key)?.shareable === "expected";
  }

  /** Whether a fill for others may be tried now. One that keeps failing would double the origin's load. */
  mayTryFill({ key, request }: Predicted, now: EpochMillis): boolean {
    // A shard and its shield may share an isolate, and each needs its own fill.
    const { tier } = request.context;
    const byTier = this.#hints.get(key)?.triedAt;
    const triedAt = byTier?.[tier];
    if (triedAt !== undefined && now - triedAt < FILL_RETRIED_MILLIS) return false;
    this.#update(key, { triedAt: { ...byTier, [tier]: now } });
    return true;
  }

  /** Long polls and beacons never repeat a URL. So a new URL counts as private if all others of its path were. */
  #guessByPath(request: Predicted): PrivateReason | undefined {
    const { shareable, privateUrls } = this.#hints.get(pathIdOf(request) ?? "") ?? {};
    if (shareable !== undefined || privateUrls === undefined) return undefined;
    return privateUrls.count >= PRIVATE_URLS_OF_PATH ? privateUrls.reason : undefined;
  }

  #marksFor(request: Predicted): (readonly [id: string, mark: PrivateMark])[] {
    return [this.#idOf(request), this.#idOf(request, ANONYMOUS)].flatMap((id) => {
      const mark = this.#hints.get(id)?.mark;
      const holds = mark !== undefined && (mark.unless === undefined || lacksAny(request.visitor, mark.unless));
      return holds ? [[id, mark] as const] : [];
    });
  }

  #idOf(predicted: Predicted, audience = audienceOf(predicted)): string {
    const { key, route, request } = predicted;
    const names = [...ownNames(route), ...learnable(route, this.#hints.get(key)?.vary ?? [])];
    return `${audience} ${hash32(variantKey(names, request.fields))} ${key}`;
  }

  #setShareable(request: Predicted, hint: Hint): void {
    this.#update(request.key, hint);
    const path = pathIdOf(request);
    if (path !== undefined) this.#set(path, { shareable: "expected" });
  }

  #update(id: string, change: Hint): void {
    this.#set(id, { ...this.#hints.get(id), ...change });
  }

  /** Stores copies: a piece of a request's text would keep the whole text in memory, uncounted. */
  #set(id: string, hint: Hint): void {
    const text = JSON.stringify(hint);
    this.#hints.set(ownCopy(id), JSON.parse(text) as Hint, { size: HINT_BYTES + 2 * id.length + 4 * text.length });
  }
}

function audienceOf({ visitor: { unkeyed, isCrossOrigin } }: Predicted): string {
  return `${unkeyed === "nothing" ? ANONYMOUS : unkeyed}${isCrossOrigin ? "+cross-origin" : ""}`;
}

/** Undefined for a URL without a query. */
function pathIdOf(request: Predicted): string | undefined {
  const query = request.url.indexOf("?");
  return query < 0 ? undefined : `path ${audienceOf(request)} ${request.route.name} ${request.url.slice(0, query)}`;
}

function isLive({ usedAt, seen, tags }: PrivateMark, { url }: Predicted, purges: PurgeSet, now: EpochMillis): boolean {
  // mutant: markers-for-ever
  return now - usedAt < PRIVATE_IDLE_MILLIS && purges.verdict(purgeTarget(url, tags), seen) === "alive";
}
