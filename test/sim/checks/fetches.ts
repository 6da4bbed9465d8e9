// Checks shared fills: at most one at a time for an object in one variant, except if a matching purge or a change
// that the earlier fetch did not know requires another, if the answers cannot be shared, or if a node without a lease
// may release only responses requested less than a lease ago. A fetch is in flight until its body is complete: requests
// until then join it.

import { LIMITS } from "../../../config/limits.ts";
import { versionIn } from "../../../config/version/version.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import type { Fields } from "../../../edge/http/fields.ts";
import type { UpstreamRequest } from "../../../edge/tier/tier.ts";
import type { Findings } from "../findings.ts";
import { type Fetch, type Origin, type OriginAnswer, pathOf, tagsOf, urlOf } from "../origin.ts";
import { MOST_DRIFT } from "../plan.ts";
import type { Scheduler } from "../scheduler.ts";
import type { ObservedShard } from "./observed.ts";

interface UnderWay {
  readonly instance: ObservedShard;
  readonly fetch: Fetch;
  readonly vector: Vector;
  /** The true time that its shard's clock showed when it began. A clock that is held back makes it look older. */
  readonly datedAt: number;
  /** It is a client's whole request, or the last answer was private. */
  readonly isAlone: boolean;
}

/** The longest time between a decision to fetch alone and the fetch: the shard may look for a shield first. */
const LOOKING_MILLIS = 10_000;

/** The events of one fetch. */
export interface FetchCheck {
  /** Its head has arrived. */
  landed(answer: OriginAnswer): void;
  /** It has ended, successfully or not. */
  ended(): void;
}

export class FetchChecks {
  readonly #findings: Findings;
  readonly #scheduler: Scheduler;
  readonly #origin: Origin;
  readonly #underWay = new Map<string, Set<UnderWay>>();
  /** When an instance last heard of a change, by place. */
  readonly #changedAt = new Map<string, number>();
  /** Requests in flight, by place. */
  readonly #waiting = new Map<string, string[]>();
  /** Requests that must not be coalesced, by place. This does not change if a purge arrives meanwhile. */
  readonly #alone = new Set<string>();

  constructor(findings: Findings, scheduler: Scheduler, origin: Origin) {
    this.#origin = origin;
    this.#findings = findings;
    this.#scheduler = scheduler;
  }

  began(instance: ObservedShard, request: UpstreamRequest, sent: Fields, fetch: Fetch): FetchCheck {
    const language = sent.get("accept-language") ?? "none";
    // An object that cannot be shared is marked for all languages, because none of these objects varies.
    const anyLanguage = `${instance.life.name} ${pathOf(fetch.object)}`;
    const { handledUnder } = request.context;
    // Requests under two versions of the configuration do not wait for each other.
    const version = handledUnder === undefined ? "" : ` under ${handledUnder.version}`;
    // A reload must not be answered by a fill that may come from the next tier's store.
    const reload = request.fields.has("cache-control") ? " for a reload" : "";
    // A fill has only the cookies of its key.
    const cookie = fetch.sentAs === "fill" && sent.has("cookie") ? ` with ${sent.get("cookie")}` : "";
    const variant = this.#origin.variantFor(fetch.object, sent);
    const customer = variant === language || variant === "none" ? "" : ` for ${variant}`;
    // Codings share a fetch only if its body can be encoded. Crowds count that (crowds.ts).
    const coding = sent.get("accept-encoding");
    const place = `${anyLanguage} in ${language} and ${coding}${customer}${version}${reload}${cookie}`;
    const others = this.#underWay.get(place) ?? new Set();
    this.#underWay.set(place, others);
    const { requestId } = request.context;
    const isAlone = fetch.sentAs === "whole" || this.#alone.has(`${anyLanguage} ${requestId}`);
    // The fetch may belong to a flight that a purge has outdated, and that asked another node before.
    const isLate = this.#isOutdated(instance, request.vector, fetch.object);
    if (isLate) this.#alone.add(`${anyLanguage} ${requestId}`);
    // A shard drops what it has for a replaced version, flights included, when an edge comes with yet another one.
    const isReplaced =
      handledUnder && handledUnder.version !== versionIn(instance.knowledge.isolate.versions, handledUnder.region);
    if (!isAlone && !isLate && !isReplaced) {
      for (const other of others) {
        // A replaced instance and its successor know nothing of each other.
        if (other.instance !== instance) continue;
        if (other.isAlone || this.#isOutdated(instance, other.vector, fetch.object)) continue;
        if (this.#isTooOld(instance, other)) continue;
        const changedAt = this.#changedAt.get(anyLanguage) ?? Number.NEGATIVE_INFINITY;
        if (other.fetch.startedAt <= changedAt + LOOKING_MILLIS) continue;
        this.#findings.report(
          "two-fetches-at-once",
          `${place}: fetch ${fetch.id} began while fetch ${other.fetch.id} of ${other.fetch.startedAt} was under way`,
        );
      }
    }
    this.#findings.trace(
      () =>
        `${place}: fetch ${fetch.id} leaves for ${request.context.requestId} as ${fetch.sentAs}${isAlone ? " alone" : ""}, by ${JSON.stringify(request.vector)}`,
    );
    const own: UnderWay = { instance, fetch, vector: request.vector, datedAt: fetch.startedAt - instance.lag, isAlone };
    others.add(own);
    return {
      landed: ({ fields }) => {
        const isUnshared =
          fetch.audience === "one" ||
          this.#origin.hasWavered(fetch.object) ||
          fields.has("set-cookie") ||
          /private|no-store/.test(fields.get("cache-control") ?? "");
        if (isUnshared || fetch.audience !== "all") others.delete(own);
        if (isUnshared && fetch.sentAs === "fill") this.unshared(instance, fetch.object);
      },
      ended: () => void others.delete(own),
    };
  }

  /** A fill of `instance` got a response that cannot be shared. The requests that waited for it need not wait again. */
  unshared({ life }: ObservedShard, object: number): void {
    const place = `${life.name} ${pathOf(object)}`;
    for (const id of this.#waiting.get(place) ?? []) this.#alone.add(`${place} ${id}`);
  }

  /**
   * `instance` has heard of a change by an unsafe method, or may miss one, so no request may join an earlier flight of
   * the object. Such a flight may ask another node first, and fetch later.
   */
  changed({ life }: ObservedShard, object: number): void {
    this.#changedAt.set(`${life.name} ${pathOf(object)}`, this.#scheduler.now);
  }

  /** A request waits at `instance` until the returned function is called. */
  waits({ life }: ObservedShard, object: number, requestId: string): () => void {
    const place = `${life.name} ${pathOf(object)}`;
    const waiting = this.#waiting.get(place) ?? [];
    this.#waiting.set(place, waiting);
    waiting.push(requestId);
    return () => void waiting.splice(waiting.indexOf(requestId), 1);
  }

  /** Whether a node discards a fetch of that age because it has no lease, or had none meanwhile. */
  #isTooOld({ knowledge, unleasedAt }: ObservedShard, { datedAt }: UnderWay): boolean {
    const isUnleased = knowledge.leaseLeft === 0 || unleasedAt > datedAt;
    return isUnleased && this.#scheduler.now - datedAt > LIMITS.leaseMillis * (1 - 2 * MOST_DRIFT);
  }

  /** Whether the node knows a matching purge that `vector` does not cover. */
  #isOutdated({ knowledge }: ObservedShard, vector: Vector, object: number): boolean {
    const target = purgeTarget(urlOf(object), tagsOf(object));
    return knowledge.purges.verdict(target, vector) !== "alive";
  }
}
