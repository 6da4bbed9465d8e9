// One request on a cached route, as a state machine. Each state is a function that returns the next state:
//
//     look ──> done            a stored response may answer
//       ├────> wait ──> look   others' comparisons, or the first fill, show what it may share
//       └────> fetch ─> done   the fetched response may be released, or the edge is referred to the origin
//                └────> look | fetch    a new lookup is needed, or a response of the client's own
//
// `fetch` sends or joins a flight of any kind. Each lookup asks `decide` (sharing/decide.ts), which also limits how often
// a request waits for scouts, fills and comparisons.
//
// After a pause the lease may still be pending. A fetch begins without it. Whatever would release a stored response goes
// to the state `lease` instead, and from there to a new lookup.
//
// Knowledge of purges, leases and variants may change during every wait, so each earlier decision is checked again
// afterwards. Where that matters, the interleaving is written at the check. A request that never gets a response it may
// release repeats the lookup `SHARD_LIMITS.fetchAttempts` times and then fails.

import type { After } from "../../config/runtime/timers.ts";
import { type EpochMillis, epochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { CancelSignal, LentSlot } from "../../origin/ports.ts";
import { lengthOf } from "../body/body-parts.ts";
import { flightMemory } from "../body/flight-memory.ts";
import { waitFor } from "../body/in-flight.ts";
import { discard, NO_BODY } from "../body/source.ts";
import { equalsStrongly } from "../http/entity-tag.ts";
import { onlyIfCached } from "../http/reuse.ts";
import { isErrorForAll, isOriginError } from "../http/store.ts";
import { selectDirectives } from "../http/targeted.ts";
import { ttlOf } from "../http/terms.ts";
import { SHARD_LIMITS } from "../limits.ts";
import { needsWholeBody } from "../sharing/agreement.ts";
import { clearanceOf } from "../sharing/comparisons.ts";
import { mayWaitFor, type SharingDecision, type Wait } from "../sharing/decide.ts";
import { isDisagreement } from "../sharing/reasons.ts";
import { mayAnswer } from "../sharing/recipient.ts";
import { equalsFill } from "../sharing/suitability.ts";
import type { Entry } from "../store/entry.ts";
import { FAILURES } from "../tier/failures.ts";
import type { TierResponse, UpstreamAnswer, UpstreamFailure } from "../tier/tier.ts";
import type { Clearance, Handover } from "../tier/wire.ts";
import { withDemand } from "../upstream/demand.ts";
import { type CopyPorts, confirmation, grantCopy, recallIfReplaced } from "./answer/copy-grant.ts";
import type { Relayed, Releaser } from "./answer/releaser.ts";
import { withShare } from "./answer/share-grant.ts";
import { COMPARED_FILE_BYTES } from "./fetch/compared-bodies.ts";
import { recallFirstVisit } from "./fetch/first-visits.ts";
import { type ErrorMadeFor, type FetchResult, type Flight, isCurrent, withWholeBody } from "./fetch/flight.ts";
import { type FlightKind, type Flights, hasLooped, type JoinedFlight, joinFailure } from "./fetch/flights.ts";
import { applyHead } from "./fetch/freshen-by-head.ts";
import { asGet, fillsAsGet, isSmallEntry } from "./fetch/head-as-get.ts";
import { shareabilityOfAnswer } from "./fetch/observations.ts";
import type { Ending } from "./fetch/observer.ts";
import { answersFromPart, type HowToFetch, howToFetch, wantsOnlyItsRange } from "./fetch/part-wanted.ts";
import { senderOf } from "./fetch/selection.ts";
import type { Judge, JudgePorts } from "./judge.ts";
import { type ForwardReason, type Found, forwardReason, usesOf } from "./request/lookup-result.ts";
import { impersonal, type ShardRequest, timeLeft } from "./request/shard-request.ts";
import type { Hit } from "./store/shard-store.ts";

/**
 * How long a request waits for a fetch if a stale response may be served after an error. The origin's own timeout is
 * made for long polls.
 */
export const STALE_AFTER_MILLIS = 10_000;
/** After so many fills that got no connection, a visitor who has waited for them goes alone. */
const MOST_UNSENT_FILLS = 2;

type RequestState =
  /** `needs`: the kind of flight that an earlier result calls for, unless the lookup finds a better way. */
  | { readonly at: "look"; readonly needs?: FlightKind | undefined }
  | { readonly at: "lease" }
  | WaitState
  | FetchState
  | { readonly at: "done"; readonly answer: TierResponse };

interface WaitState {
  readonly at: "wait";
  readonly for: Wait;
  readonly ended: Promise<readonly Ending[]>;
}

interface FetchState {
  readonly at: "fetch";
  readonly found: Found;
  readonly flightKind: FlightKind;
  readonly sharing: SharingDecision;
  readonly needs?: FlightKind | undefined;
}

/** The outcome of a fetch; `result` is undefined if it did not arrive in time. */
interface FetchOutcome extends FetchState {
  readonly joined: JoinedFlight;
  readonly result: FetchResult | undefined;
  readonly isHeadAsGet?: boolean;
}

/** What to do with the result of a fetch. */
type Decision =
  | { readonly do: "release"; readonly result: FetchResult & { readonly kind: "kept" } }
  | { readonly do: "relay"; readonly result: Relayed }
  | { readonly do: "serve-stale"; readonly entry: Entry; readonly detail: string }
  /** `learned`: fields that select variants of this URL, as far as the response has shown. */
  | { readonly do: "retry"; readonly learned?: readonly string[] | undefined }
  /** The result was not for this request, which needs a flight of this kind unless a lookup finds a better way. */
  | { readonly do: "retry-as"; readonly flightKind: FlightKind; readonly failedFor?: string }
  /** The result of a fill is for nobody. What it has shown decides how the request goes on. */
  | { readonly do: "look" }
  /** The result is a shared response that does not suit this visitor. */
  | { readonly do: "redecide"; readonly sharing: SharingDecision }
  | { readonly do: "fail"; readonly failure: UpstreamFailure };

export interface CacheParts {
  readonly ports: JudgePorts & CopyPorts & { readonly after: After };
  readonly judge: Judge;
  readonly flights: Flights;
  readonly releaser: Releaser;
}

const LOOK: RequestState = { at: "look" };
const LEASE: RequestState = { at: "lease" };
const done = (answer: TierResponse): RequestState => ({ at: "done", answer });

export class CachedRequest {
  readonly #parts: CacheParts;
  readonly #signal: CancelSignal | undefined;
  #request: ShardRequest;
  /** The stored response that the request's cookies have kept it from. It answers if the origin does not. */
  #fallback: Found | undefined;
  #learned: readonly string[] = [];
  /** The fields that selected the variant at the last lookup. */
  #vary: readonly string[] = [];
  /** The last instant at which an arriving request would have found the same entry, or joined the same flight. */
  #joinableAt: EpochMillis;
  /** How often a large object was replaced during this request. */
  readonly #replaced: number;
  #attemptsLeft: number = SHARD_LIMITS.fetchAttempts;
  #unsentFills = 0;
  /** A later lookup must not take this request for an earlier visitor. */
  #hasLooked = false;
  /** Where the lookup before the lease found the response, which has been in memory since. */
  #foundIn: Hit["from"] | undefined;
  /** The client whose own input may have caused the last error that this request did not take. */
  #failedFor: string | undefined;

  /** After `signal` fires the response has no reader. */
  constructor(parts: CacheParts, shardRequest: ShardRequest, signal: CancelSignal | undefined) {
    this.#parts = parts;
    this.#request = shardRequest;
    this.#signal = signal;
    this.#joinableAt = shardRequest.arrivedAt;
    this.#replaced = shardRequest.request.context.changed ?? 0;
  }

  async answer(): Promise<TierResponse> {
    let state = LOOK;
    for (;;) {
      switch (state.at) {
        case "look":
          state = this.#parts.judge.hasLostLease(this.#request)
            ? await this.#lookAfterRenewal(state.needs)
            : this.#look(state.needs);
          break;
        case "wait":
          state = await this.#wait(state);
          break;
        case "lease":
          this.#request = await this.#parts.judge.withLease(this.#request);
          state = LOOK;
          break;
        case "fetch":
          state = await this.#fetch(state);
          break;
        case "done":
          return state.answer;
      }
    }
  }

  /** The request has waited for so long that its lease has ended, as for an owner that turned out to be lost. */
  async #lookAfterRenewal(needs: FlightKind | undefined): Promise<RequestState> {
    const { judge } = this.#parts;
    this.#request = await judge.withLease(this.#request);
    return judge.trust(this.#request) === "refuse" ? this.#fail(FAILURES.cutOff) : this.#look(needs);
  }

  #look(needs: FlightKind | undefined): RequestState {
    const shardRequest = this.#request;
    const { ports, judge, flights } = this.#parts;
    const stored = judge.look(shardRequest);
    if (stored.kind === "miss" && !this.#hasLooked) recallFirstVisit(ports, shardRequest);
    this.#hasLooked = true;
    const { found, sharing, vary, fallback } = judge.plan(shardRequest, stored);
    this.#fallback = fallback;
    this.#vary = ports.store.varyOf(shardRequest.key) ?? [];
    this.#joinableAt = ports.now();
    this.#learned = [...new Set([...this.#learned, ...vary])];
    if (found.kind !== "entry" || !answersFromPart(shardRequest.request, found.entry))
      return this.#toFetch(sharing, found, needs);
    const { entry, reuse } = found;
    // mutant: hits-while-the-lease-is-pending
    if (this.#isPending && (reuse.kind === "fresh" || reuse.kind === "stale-while-revalidate")) {
      this.#foundIn = found.from;
      return LEASE;
    }
    switch (reuse.kind) {
      case "fresh":
        return this.#shared(this.#hit(found, reuse.ttl), entry);
      case "stale-while-revalidate":
        if (shardRequest.request.method === "GET" || isSmallEntry(entry))
          flights.refresh(withDemand(impersonal(shardRequest), { uses: entry.uses, waits: false }), { confirm: entry });
        return this.#stale(entry, "refreshing", reuse.ttl);
      case "revalidate":
      case "unusable":
        return this.#toFetch(sharing, found, needs);
    }
  }

  /** The response from a fresh entry. An edge that has it gets only a confirmation. */
  #hit({ entry, from }: Found & { readonly kind: "entry" }, ttl: Millis): TierResponse {
    const { ports, releaser } = this.#parts;
    const shardRequest = this.#request;
    const { askedAs, has } = shardRequest.request.context;
    this.#parts.flights.observer.ofHit(shardRequest);
    const copy = grantCopy(ports, shardRequest, entry, this.#clearance());
    // mutant: any-copy-is-confirmed, with copy !== undefined && has !== undefined
    const isConfirmed = copy !== undefined && copy.id === has;
    const source = askedAs === "earlier-owner" ? askedAs : (this.#foundIn ?? from);
    const how = source !== "memory" ? source : isConfirmed ? "confirmed" : undefined;
    const detail = shardRequest.leaseState.kind === "cut-off" ? "cut-off" : how;
    const answer = releaser.stored(shardRequest, entry, { kind: "hit", ttl, detail });
    const isWhole = answer.body.kind === "bytes" ? answer.body.bytes === entry.body : answer.facts.head !== undefined;
    if (copy === undefined || !(isWhole || isConfirmed)) return answer;
    const granted = { ...answer, facts: { ...answer.facts, copyable: copy } };
    return isConfirmed ? confirmation(granted) : granted;
  }

  #clearance(): Clearance | undefined {
    const { ports, judge } = this.#parts;
    if (this.#request.request.context.tier !== "shard") return undefined;
    const clearance = clearanceOf(judge.recall(this.#request).known.comparisons, ports.now());
    return clearance.tokens === "" ? undefined : clearance;
  }

  get #isPending(): boolean {
    return this.#request.leaseState.kind === "pending";
  }

  /** Repeats the lookup, because a response could not be released. */
  #lookAgain(needs: FlightKind | undefined): RequestState {
    this.#attemptsLeft -= 1;
    return this.#attemptsLeft === 0 ? this.#fail(FAILURES.alwaysPurged) : { at: "look", needs };
  }

  #lookAfter(wait: Wait): RequestState {
    this.#request = { ...this.#request, waits: [...this.#request.waits, wait] };
    return LOOK;
  }

  /** The next step of a request that no stored response answers. */
  #toFetch(sharing: SharingDecision, found: Found, needs?: FlightKind): RequestState {
    const { judge, flights } = this.#parts;
    const shardRequest = this.#request;
    const as = (flightKind: FlightKind): FetchState => ({ at: "fetch", found, flightKind, sharing, needs });
    if (sharing.kind === "private" || needs === "own-request" || judge.hasUnlistedField(shardRequest, this.#learned))
      return as("own-request");
    const mayWait = !this.#mustNotFetch() && !hasLooped(shardRequest);
    const needsFill = sharing.kind === "compare" || (sharing.kind === "scout" && sharing.awaitsFill);
    if (mayWait && needsFill) flights.observer.fillIfPutOff(shardRequest);
    if (sharing.kind === "compare") {
      const ended = mayWait && sharing.mayWait ? flights.observer.clearing(shardRequest, sharing.traits) : undefined;
      return ended === undefined ? as("own-request") : { at: "wait", for: "comparison", ended };
    }
    const fills =
      mayWait && sharing.kind === "scout" && sharing.awaitsFill && flights.observer.fillsOf(shardRequest.key);
    if (fills) return { at: "wait", for: "fill", ended: fills };
    if (sharing.kind === "scout" && needs === undefined) {
      // The response to a HEAD shows nothing that others could wait for.
      return as(sharing.group === undefined || shardRequest.request.method === "HEAD" ? "own-request" : "scout");
    }
    if (wantsOnlyItsRange(shardRequest, found, () => judge.recall(shardRequest).known)) return as("own-request");
    return as(needs === "own-fill" || shardRequest.personal || this.#replaced > 1 ? "own-fill" : "shared-fill");
  }

  /** Whether the request wants only a stored response. */
  #mustNotFetch(): boolean {
    const { request, policy } = this.#request;
    return request.context.askedAs === "earlier-owner" || onlyIfCached(request.fields, policy);
  }

  /** Waits for others' flights. If the origin fails them, the stored response may answer. */
  async #wait(state: WaitState): Promise<RequestState> {
    const { ports, judge } = this.#parts;
    if (flightMemory.isFull) return this.#fail(FAILURES.overloaded);
    const left = timeLeft(this.#request, ports.now());
    const patience = this.#hasFallback() ? millis(Math.min(left, STALE_AFTER_MILLIS)) : left;
    const endings = await waitFor(state.ended, patience, ports.after, this.#signal);
    if (this.#signal?.aborted) return this.#fail(FAILURES.clientGone);
    this.#request = await judge.withLease(this.#request);
    if (judge.trust(this.#request) === "refuse") return this.#fail(FAILURES.cutOff);
    const fallback = endings?.some((ending) => ending !== "failed") ? undefined : this.#fallback;
    if (fallback === undefined || !this.#mayServeStale(fallback)) return this.#lookAfter(state.for);
    return this.#stale(fallback.entry, endings === undefined ? "late" : "origin-error");
  }

  /** Joins a flight, or begins one, and waits for the header of its response. */
  async #fetch(state: FetchState): Promise<RequestState> {
    const { found, flightKind, sharing } = state;
    const { ports, judge, flights, releaser } = this.#parts;
    const shardRequest = this.#request;
    const { context } = shardRequest.request;
    if (this.#mustNotFetch()) return this.#fail(FAILURES.notCached);
    // A shield forwards the request, so that the shard below sees the response and learns from it.
    // An edge has nothing to answer with if the origin fails, and would not report that it does.
    const isReferable = context.referable && context.tier === "shard" && !this.#hasFallback();
    // mutant: no-referrals
    if (sharing.kind === "private" && isReferable && sharing.reason !== "fill-fails") {
      flights.observer.observe(shardRequest, { kind: "referred", visitor: shardRequest.visitor });
      return done(releaser.referral(shardRequest, sharing.reason));
    }
    const left = timeLeft(shardRequest, ports.now());
    const stored = this.#fallback ?? found;
    if (context.takesStale && this.#mayServeStale(stored))
      return this.#staleOrFail(stored, FAILURES.tooLate, "origin-error");
    // After several lookups the client may have given up, so nothing new is begun for it.
    if (left === 0) return this.#staleOrFail(stored, FAILURES.tooLate, "late");
    const isHeadAsGet = flightKind === "shared-fill" && fillsAsGet(ports, shardRequest, found);
    const sent = isHeadAsGet ? asGet(shardRequest) : shardRequest;
    const joined = flights.joinOrBegin(withDemand(sent, { uses: usesOf(found), waits: true }), {
      confirm: judge.entryToConfirm(shardRequest, found),
      flightKind,
      sharing,
      learned: this.#learned,
      how: this.#howToFetch(state),
    });
    if (joined === undefined) return this.#staleOrFail(stored, joinFailure(shardRequest));
    const isForOthers = joined.flight.shared || sharing.kind === "compare";
    const mayLeaveEarly = isForOthers && left > STALE_AFTER_MILLIS && this.#mayServeStale(stored);
    if (mayLeaveEarly && (await this.#isSlow(joined)) && this.#mayServeStale(stored)) {
      // The fetch continues as if its first request still waited. Otherwise a slow page would never be refreshed.
      const rest = joined.isLeader ? timeLeft(shardRequest, ports.now()) : millis(0);
      void flights.wait(joined, rest).then((result) => discardUnused({ joined, result }));
      this.#waitedFor(joined.flight);
      return this.#stale(stored.entry, "late");
    }
    const waitedFor = await flights.wait(joined, timeLeft(shardRequest, ports.now()), this.#signal);
    const isSharedFill = waitedFor?.kind === "kept" && !(joined.isLeader && joined.flight.isWhole);
    const content = isSharedFill && flights.observer.contentFor(shardRequest);
    if (content) await waitFor(content, timeLeft(shardRequest, ports.now()), ports.after, this.#signal);
    if (this.#signal?.aborted) return this.#conclude({ ...state, joined, result: waitedFor });
    // 1. A request arrives under a lease and waits here.
    // 2. The lease expires, and a purge completes without this shard.
    // 3. The fetch returns: without a new lease its response could be older than that purge.
    this.#request = await judge.withLease(shardRequest);
    const { handover, slot } = waitedFor?.kind === "failed" ? waitedFor.failure : {};
    if (handover !== undefined && judge.trust(this.#request) !== "refuse")
      return this.#handOver(state, joined, handover, slot);
    // 1. A fetch has its response's header.
    // 2. While this request renews its lease, the body ends and the buffer releases the bytes.
    // 3. The result still has them, even if the store has evicted the entry.
    const result = waitedFor && withWholeBody(waitedFor);
    // Must run in this task of the event loop: a body that has ended may no longer be readable in the next.
    return this.#conclude({ ...state, joined, result, isHeadAsGet });
  }

  /** The flight got no connection (fetch/handover.ts). Its first request goes back to its edge, and the others begin again. */
  #handOver(
    { found, needs }: FetchState,
    { flight, isLeader }: JoinedFlight,
    handover: Handover,
    lentHere: LentSlot | undefined,
  ): RequestState {
    if (isLeader) {
      const hasStale = this.#mayServeStale(this.#fallback ?? found) || undefined;
      return done(this.#parts.releaser.referral(this.#request, "no-free-connection", { ...handover, hasStale }));
    }
    // Only the shard that has lent the slot hears what the scout shows. If that is the shield, the others wait there.
    const isLentAbove = handover.slot !== undefined && lentHere === undefined;
    if (flight.isWhole) return isLentAbove ? { at: "look", needs: "own-request" } : this.#lookAfter("scout");
    const goesAlone = ++this.#unsentFills >= MOST_UNSENT_FILLS && !this.#request.visitor.isFill;
    return { at: "look", needs: goesAlone ? "own-request" : needs };
  }

  #howToFetch({ found, flightKind }: FetchState): HowToFetch {
    const shardRequest = this.#request;
    const how = howToFetch(shardRequest, found, flightKind === "scout" ? "own-request" : flightKind, this.#replaced);
    // A part could not be compared, so its fill would be in vain, and would cast doubt on later ones.
    const isInVain = how.part?.kind === "aligned" && needsWholeBody(this.#parts.judge.recall(shardRequest).known);
    return isInVain ? { ...how, part: undefined } : how;
  }

  /** Notes until when others could have joined a flight. If a change or a purge has closed it, that is not known. */
  #waitedFor(flight: Flight): void {
    const { knowledge, now } = this.#parts.ports;
    // mutant: shared-after-a-change
    if (!isCurrent(flight, knowledge.purges)) return;
    this.#joinableAt = epochMillis(Math.max(this.#joinableAt, flight.endedAt ?? now()));
  }

  /** Whether a fetch takes so long that a stale response is better, and the shard may still release one. */
  async #isSlow({ flight }: JoinedFlight): Promise<boolean> {
    const { ports, judge } = this.#parts;
    const result = await waitFor(flight.head, millis(STALE_AFTER_MILLIS), ports.after, this.#signal);
    if (result !== undefined || this.#signal?.aborted) return false;
    this.#request = await judge.withLease(this.#request);
    return judge.trust(this.#request) !== "refuse";
  }

  /** Carries out the decision about the result of a fetch. */
  #conclude(outcome: FetchOutcome): RequestState {
    const { ports, judge, releaser } = this.#parts;
    const { found, joined, result, needs } = outcome;
    const shardRequest = this.#request;
    const why = joined.isLeader ? forwardReason(found) : "collapsed";
    if (why === "request" && found.kind === "entry") {
      if (result?.kind === "kept") recallIfReplaced(ports, found.entry, result.entry.response);
      else if (result?.kind === "relay" && joined.flight.shared) recallIfReplaced(ports, found.entry, result.answer);
    }
    const decision = this.#decide(outcome);
    this.#waitedFor(joined.flight);
    // A scout's error may be caused by its own input.
    const isForAll = joined.flight.shared && !joined.flight.isWhole;
    switch (decision.do) {
      case "release": {
        const { entry, vary } = decision.result;
        const answer = releaser.kept(shardRequest, decision.result, why);
        return joined.flight.shared ? this.#shared(answer, entry, vary) : done(answer);
      }
      case "relay": {
        const isHead = shardRequest.request.method === "HEAD";
        const { isWhole, invalidated } = joined.flight;
        if (outcome.isHeadAsGet) discardUnused(outcome);
        else if (isHead && joined.isLeader && !isWhole && !invalidated) applyHead(ports, shardRequest, decision.result);
        const answer = this.#relayed(outcome, decision.result, why);
        // mutant: own-responses-shared
        if (!isForAll || !decision.result.shared) return done(answer);
        if (decision.result.isFirstError) return done(answer);
        const { vary = [], sender } = decision.result.madeFor ?? {};
        // The followers at the edge are other clients, and the origin may have refused only this one.
        // mutant: one-clients-error-shared-at-the-edge
        if (sender !== undefined && (this.#failedFor ?? sender) === sender) return done(answer);
        return this.#shared(answer, undefined, [...new Set([...vary, ...this.#learned])].sort());
      }
      case "serve-stale":
        discardUnused(outcome);
        return this.#stale(decision.entry, decision.detail);
      case "retry":
        discardUnused(outcome);
        // Purges match by tags, which are known only from the response. So the flight can be closed only here, before
        // more requests join it in vain.
        // mutant: joins-what-is-spent, with result?.kind === "kept" && judge.entryVerdict(result.entry) === "hard"
        if (result?.kind === "kept" && judge.isOutdated(shardRequest, result)) joined.flight.invalidated = true;
        this.#learned = decision.learned ?? this.#learned;
        return joined.flight.isWhole && !joined.isLeader ? this.#lookAfter("scout") : this.#lookAgain(needs);
      case "retry-as":
        discardUnused(outcome);
        this.#failedFor = decision.failedFor ?? this.#failedFor;
        return { at: "look", needs: decision.flightKind };
      case "look":
        discardUnused(outcome);
        return this.#lookAfter("fill");
      case "redecide":
        discardUnused(outcome);
        return this.#toFetch(decision.sharing, { kind: "miss", reason: "vary-miss" });
      case "fail":
        discardUnused(outcome);
        if (!isForAll || result?.kind !== "failed" || result.failure !== decision.failure)
          return this.#fail(decision.failure);
        return this.#shared(releaser.failed(shardRequest, decision.failure), undefined);
    }
  }

  /** A response that is not stored. If it is cacheable, `Cache-Status` says why its request was whole. */
  #relayed({ sharing }: FetchOutcome, result: Relayed, why: ForwardReason): TierResponse {
    const { releaser, judge } = this.#parts;
    const shardRequest = this.#request;
    if (result.reason !== "scout") return releaser.relayed(shardRequest, result, why);
    const { fills } = judge.recall(shardRequest).known;
    const ofScout = fills.kind === "refused" ? fills.reason : fills.kind === "doubted" ? "fill-differs" : "scout";
    const cause = sharing.kind === "compare" ? sharing.cause : sharing.kind === "private" ? sharing.reason : ofScout;
    const answer = releaser.relayed(shardRequest, result, why, cause);
    if (shardRequest.request.context.tier !== "shield" || fills.kind !== "refused") return answer;
    return { ...answer, facts: { ...answer.facts, refused: fills.reason } };
  }

  #decide({ found, joined, result, sharing: planned }: FetchOutcome): Decision {
    const { judge } = this.#parts;
    const shardRequest = this.#request;
    if (this.#signal?.aborted) return { do: "fail", failure: FAILURES.clientGone };
    if (judge.trust(shardRequest) === "refuse") return { do: "fail", failure: FAILURES.cutOff };
    if (result?.kind === "kept") {
      // 1. A fetch begins.
      // 2. A purge that matches its response arrives, or the response turns out to be another variant.
      // 3. The fetch returns: this request repeats the lookup and the fetch, now knowing both.
      if (!judge.mayRelease(shardRequest, result)) return { do: "retry", learned: result.vary };
      // The next tier has judged a whole request itself.
      if (joined.isLeader && joined.flight.isWhole) return { do: "release", result };
      const sharing = judge.decide(shardRequest, result.entry);
      return sharing.kind === "stored" ? { do: "release", result } : { do: "redecide", sharing };
    }
    const error = errorOf(result);
    const stored = this.#fallback ?? found;
    if (error !== undefined && this.#mayServeStale(stored)) {
      return { do: "serve-stale", entry: stored.entry, detail: error };
    }
    if (result === undefined) return { do: "fail", failure: FAILURES.tooLate };
    // A scout's own input may have caused its error. One shared fill spares a failing origin a request for each client.
    if (error !== undefined && joined.flight.isWhole && !joined.isLeader) {
      const isForAll =
        result.kind === "failed" ||
        isErrorForAll(result.answer, selectDirectives(result.answer.fields, shardRequest.policy.targets));
      return { do: "retry-as", flightKind: isForAll ? "shared-fill" : "own-request" };
    }
    if (result.kind === "failed") return { do: "fail", failure: result.failure };
    if (judge.isPurgedRelay(shardRequest, result)) return { do: "retry" };
    if (planned.kind === "compare" && this.#hasStoredTwin(result.answer)) return { do: "retry" };
    return this.#decideUnstored(joined, result);
  }

  /** Whether a large response has just turned out to be the stored one. Then the origin need not send its body. */
  #hasStoredTwin({ fields, body }: UpstreamAnswer): boolean {
    if ((lengthOf(body) ?? 0) <= COMPARED_FILE_BYTES) return false;
    const { found } = this.#parts.judge.plan(this.#request);
    if (found.kind !== "entry" || found.reuse.kind !== "fresh") return false;
    return equalsStrongly(fields.get("etag") ?? "", found.entry.response.fields.get("etag") ?? "W/");
  }

  /** Who gets a response that is not stored. */
  #decideUnstored(joined: JoinedFlight, result: Relayed): Decision {
    const { flight, isLeader } = joined;
    const shardRequest = this.#request;
    const { visitor } = shardRequest;
    const { answer, madeFor, vary, reason } = result;
    const relay = { do: "relay", result } as const;
    const isError = isOriginError(answer.status);
    if (flight.isWhole) return isLeader ? relay : { do: "retry" };
    // mutant: first-error-for-all, with false
    const isRepeated = result.isFirstError === true && !isLeader;
    if (isRepeated) return { do: "retry-as", flightKind: "shared-fill", failedFor: madeFor?.sender };
    // mutant: fill-as-own-response
    const isEnough = equalsFill(visitor);
    if (madeFor !== undefined) {
      const sharing = this.#parts.judge.decide(shardRequest, undefined);
      if (sharing.kind === "private" && !isEnough) return { do: "redecide", sharing };
      return this.#insteadOfError(joined, result, madeFor) ?? relay;
    }
    const isUnlike = isDisagreement(reason);
    const { tier, fill } = shardRequest.whole.context;
    // A shard that has said what it expects will drop this response, so it needs only the header.
    if (isUnlike && !isLeader && tier === "shield" && fill?.like !== undefined) {
      const fields = answer.fields.only((name) => name !== "content-length");
      return { do: "relay", result: { ...result, answer: { ...answer, fields, body: NO_BODY } } };
    }
    const shareability = shareabilityOfAnswer(shardRequest, answer).kind;
    // A HEAD or a part that all may have is only fetched separately.
    const isForAll =
      vary === undefined && !isUnlike && shareability === "shareable" && this.#parts.judge.suits(shardRequest, answer);
    const isOfRange = answer.status === 416;
    if (isLeader && (isEnough || isForAll || isOfRange)) return relay;
    // If the response was for one client only because of a field it varies by, this request may not have that field.
    if (vary !== undefined) return { do: "retry", learned: vary };
    // The page may just have changed, so the fills that have waited share one more.
    if (isUnlike && visitor.isFill && shardRequest.waits.length === 0) return { do: "look" };
    // These requests equal a fill, so they can share the error of one that they lead. A failing origin gets no crowd.
    if (isUnlike && isError && isEnough && mayWaitFor(shardRequest.waits, "fill")) return { do: "look" };
    const staysFill = isForAll || isOfRange || visitor.isFill || (isError && isEnough);
    if (staysFill) return { do: "retry-as", flightKind: "own-fill" };
    const isLearned = (isUnlike || shareability === "private") && shardRequest.request.method === "GET";
    return isLearned && !isEnough && !visitor.isTrusted
      ? { do: "look" }
      : { do: "retry-as", flightKind: "own-request" };
  }

  /** What a request does that must not take a shared fill's error; undefined if the error is its own too. */
  #insteadOfError({ isLeader }: JoinedFlight, { answer }: Relayed, madeFor: ErrorMadeFor): Decision | undefined {
    const { request, visitor } = this.#request;
    // mutant: errors-for-all-waiters
    const verdict = mayAnswer(answer, visitor, { asked: request.fields, madeFor });
    if (verdict === "other-variant") return { do: "retry", learned: madeFor.vary };
    if (verdict !== "yes") return { do: "retry-as", flightKind: "own-request" };
    const { sender } = madeFor;
    if (sender === undefined || isLeader) return undefined;
    // Rate limits go by the client's address, and say so in no `Vary`. So the waiting requests share one more fill. Its
    // error is for all of them, unless the same client has caused it again.
    const isRepeated = this.#failedFor !== undefined && (this.#failedFor !== sender || sender === senderOf(request));
    // mutant: one-clients-error-for-all
    if (!isRepeated) return { do: "retry-as", flightKind: "shared-fill", failedFor: sender };
    return undefined;
  }

  /**
   * Whether a stale response may be served now that the next tier has failed. The response, the route and the tier
   * decide.
   */
  #mayServeStale(found: Found): found is Found & { readonly kind: "entry" } {
    const { ports, judge } = this.#parts;
    if (found.kind !== "entry" || found.reuse.kind !== "revalidate") return false;
    // Since the lookup the lease may have expired and a purge may have arrived.
    if (!answersFromPart(this.#request.request, found.entry) || judge.trust(this.#request) === "ask") return false;
    const { usableOnErrorUntil } = found.reuse;
    return (
      usableOnErrorUntil !== undefined && usableOnErrorUntil > ports.now() && judge.entryVerdict(found.entry) !== "hard"
    );
  }

  #hasFallback(): boolean {
    return this.#fallback !== undefined && this.#mayServeStale(this.#fallback);
  }

  /** The answer to a request that gets no fetch. */
  #staleOrFail(found: Found, failure: UpstreamFailure, detail: string = failure.code): RequestState {
    if (!this.#mayServeStale(found)) return this.#fail(failure);
    return this.#isPending ? LEASE : this.#stale(found.entry, detail);
  }

  #stale(entry: Entry, detail: string, ttl = ttlOf(entry.response.terms, this.#parts.ports.now())): RequestState {
    return this.#shared(this.#parts.releaser.stored(this.#request, entry, { kind: "stale", ttl, detail }), entry);
  }

  /** Ends with a response that other requests would have got, too: from `entry`, or an error of a shared flight. */
  #shared(answer: TierResponse, entry: Entry | undefined, vary = this.#vary): RequestState {
    const cleared = entry && (answer.facts.copyable?.cleared ?? this.#clearance());
    return done(
      withShare(this.#request, answer, { response: entry?.response, vary, joinableAt: this.#joinableAt, cleared }),
    );
  }

  #fail(failure: UpstreamFailure): RequestState {
    return done(this.#parts.releaser.failed(this.#request, failure));
  }
}

/** How the next tier failed; undefined if it did not. */
function errorOf(result: Exclude<FetchResult, { kind: "kept" }> | undefined): string | undefined {
  if (result === undefined) return "late";
  if (result.kind === "failed") return result.failure.code;
  return isOriginError(result.answer.status) ? `origin-${result.answer.status}` : undefined;
}

/** A response that is neither stored nor sent: the request that began the fetch cancels its body. */
function discardUnused({ joined, result }: Pick<FetchOutcome, "joined" | "result">): void {
  if (joined.isLeader && result?.kind === "relay") discard(result.answer.body);
}
