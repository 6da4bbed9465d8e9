// Coalescing at the edge: requests of one isolate that ask the same question (likeness.ts) share a request to the
// region. A request that waits here takes a fraction of the memory that it would take at the shard, and adds no load
// there. A follower that cannot take a response looks for a copy, or waits for the next leader.
//
// Waiting must not delay requests that gain nothing from it. So the last response decides how many leaders ask at once:
//
// | the last response                              | leaders         | why                                            |
// |------------------------------------------------|-----------------|------------------------------------------------|
// | late, a scout's, a fill, or a hit with a copy  | 1               | the next one serves all, or its copy does      |
// | a hit without a copy                           | `leadersOfHits` | it cannot serve a request that arrives later   |
// | a client's own, a referral, or a lost region   | `leadersOfOwn`  | each request needs its own                     |
// | with a slow or long body                       | as many a second| each reader takes memory at the shard          |
//
// These are hints. A wrong one costs time or requests, and never lets a response reach the wrong client.

import { LIMITS } from "../../config/limits.ts";
import { hash32 } from "../../config/runtime/hash.ts";
import { setLatest } from "../../config/runtime/set-latest.ts";
import type { After } from "../../config/runtime/timers.ts";
import { addMillis, type EpochMillis, epochMillis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import { type Borrower, bodyLoans, type Loan } from "../body/body-loans.ts";
import { type FlightMemory, flightMemory } from "../body/flight-memory.ts";
import { Cancellation } from "../body/in-flight.ts";
import { discard } from "../body/source.ts";
import { hasRoomFor, sentBody } from "../copies/copied-body.ts";
import { type CopyRequest, variantOf } from "../copies/copy.ts";
import { varyOf } from "../http/vary.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { AdmittedRequest } from "../request/admit.ts";
import { learnable } from "../request/withheld.ts";
import { reportOf } from "../sharing/referral.ts";
import type { UpstreamAnswer } from "../tier/tier.ts";
import { REGION_FAILURES, type RegionsReply } from "../upstream/region-failures.ts";
import { arrivedInTime, collapsed, mayTake, questionOf, releasableUntil, type SharedAnswer } from "./likeness.ts";
import { Line, type Place, type Waiting } from "./line.ts";
import { gathered } from "./whole-body.ts";

/** What a request needs to wait for others, and to ask for them. All of it belongs to that request's invocation. */
export interface CrowdPorts {
  readonly after: After;
  /** Keeps the invocation running until this is done, even if its client disconnects. */
  readonly waitUntil: (work: Promise<unknown>) => void;
  /** Returns a signal that fires when the client disconnects. */
  readonly signal?: (() => CancelSignal | undefined) | undefined;
}

/** What a leader's request to a shard does differently. */
export interface Leading {
  /** Replaces the client's signal: it fires once the followers have left, too. */
  readonly signal: CancelSignal;
  /** Must be called right before each request to a shard. */
  readonly onSend: () => void;
  /** Whether this is the only request for several clients, which a sender must not refuse as excess load. */
  readonly isForAll: () => boolean;
  /** Reads the body whole, if followers can use that. It takes time, so the response's lease is checked afterwards. */
  readonly gather: (answer: UpstreamAnswer) => Promise<UpstreamAnswer>;
}

/** One request, and how it is answered without others. */
export interface Member {
  readonly request: CopyRequest;
  /** Whether its route has copies. */
  readonly hasCopies: boolean;
  /** The response from a copy in memory. */
  readonly look: () => RegionsReply | undefined;
  /** Never rejects. */
  readonly ask: (leading?: Leading) => Promise<RegionsReply>;
}

interface Follower extends Waiting {
  /** Its position among all requests of the isolate. */
  readonly number: number;
  readonly arrivedAt: EpochMillis;
  /** It was told of a copy before, and could not use it. */
  hasLooked: boolean;
}

/** A response to take, a copy to look for, or the fields that select variants. */
type News = SharedAnswer | "copied" | { readonly names: readonly string[] };

interface Crowd {
  readonly key: string;
  readonly line: Line<Follower, News>;
  /** The fields by which its requests are known to be the same variant. */
  readonly names: readonly string[];
  hadScout: boolean;
  /** Leaders in a row whose responses were late. */
  lateLeaders: number;
  /** The last body could not be read whole. */
  isStreaming: boolean;
}

/** A leader's request. */
interface Turn {
  readonly crowd: Crowd;
  readonly member: Member;
  readonly ports: CrowdPorts;
  /** Requests up to this number had arrived before it was last sent. */
  sentAfter: number;
  /** Counts its body while that is read and passed on. */
  loan?: Loan<unknown> | undefined;
}

/** The crowds of one isolate. */
export class Crowds {
  readonly #now: () => EpochMillis;
  readonly #memory: FlightMemory;
  readonly #crowds = new Map<string, Crowd>();
  /** By the hash of a crowd's key: how many leaders it had, if more than usual. */
  readonly #widths = new Map<number, number>();
  /** By the hash of a cache key: the fields that select its variants. */
  readonly #names = new Map<number, readonly string[]>();
  #requests = 0;
  #sweptAt = epochMillis(0);

  constructor(now: () => EpochMillis, memory = flightMemory) {
    this.#now = now;
    this.#memory = memory;
  }

  /** The response to a request that no copy in memory has answered: its own, or that of another request. */
  async answer(member: Member, ports: CrowdPorts): Promise<RegionsReply> {
    const { request } = member;
    const { serving, region } = request;
    const question = questionOf(request);
    if (question === undefined) return member.ask();
    this.#sweep();
    const follower = this.#followerOf(serving);
    let names = this.#names.get(hash32(request.key)) ?? [];
    let attempts: number = EDGE_LIMITS.leaderAttempts;
    for (;;) {
      const crowd = this.#crowdOf(member, question, names);
      const place = crowd.line.enter();
      // The fill that they wait for needs memory, too.
      if (place === undefined && this.#memory.free < follower.bytes + EDGE_LIMITS.leftByFollowersBytes)
        return { ...REGION_FAILURES.crowded, region };
      const call = place
        ? ({ kind: "lead", place } as const)
        : await crowd.line.wait(follower, ports.after, ports.signal?.());
      if (call.kind === "gone") return REGION_FAILURES.late;
      if (call.kind === "lead") {
        const reply = await this.#lead(crowd, call.place, member, ports, place ? member.ask : lookFirst(member));
        attempts -= 1;
        // The arrival of a crowd can stall an isolate. Its leader must not be the one client that gets an error for that.
        const mayWait = attempts > 0 && crowd.line.followers > 0 && !ports.signal?.()?.aborted;
        if (mayWait && isFromLoad(reply)) continue;
        return reply;
      }
      const { news } = call;
      if (news === "copied") follower.hasLooked = true;
      else if ("names" in news) names = withNames(names, news.names);
      else {
        const verdict = mayTake(news, request, this.#now());
        const { body } = news.answer;
        const needsOwn = verdict !== "yes" && verdict !== "other-variant" && verdict !== "expired";
        if (needsOwn || (body.kind === "bytes" && !hasRoomFor(body.bytes, this.#now))) return member.ask();
        if (verdict === "yes") return this.#sent(collapsed(news, serving), news.region, ports);
        if (verdict === "other-variant") names = withNames(names, news.grant.vary);
      }
      const copy = member.look();
      if (copy !== undefined) return copy;
    }
  }

  #followerOf({ arrivedAt, fields, admitted }: AdmittedRequest): Follower {
    let characters = admitted.url.length;
    for (const [name, value] of fields) characters += name.length + value.length;
    this.#requests += 1;
    const deadline = addMillis(arrivedAt, millis(LIMITS.requestBudgetMillis));
    const bytes = EDGE_LIMITS.followerBytes + characters;
    return { number: this.#requests, arrivedAt, deadline, bytes, hasLooked: false };
  }

  #crowdOf(member: Member, question: string, names: readonly string[]): Crowd {
    const { request } = member;
    const key = [request.region, request.key, question, variantOf(request, names)].join("\n");
    const known = this.#crowds.get(key);
    if (known !== undefined) return known;
    const width = this.#widths.get(hash32(key)) ?? usualWidth(member);
    const line = new Line<Follower, News>(width, this.#now, this.#memory.hold, () => {
      if (this.#crowds.get(key)?.line === line) this.#crowds.delete(key);
    });
    const crowd = { key, line, names, hadScout: false, lateLeaders: 0, isStreaming: false };
    this.#crowds.set(key, crowd);
    return crowd;
  }

  /** Asks the region for a whole crowd. The request outlives its own client for as long as followers wait. */
  async #lead(
    crowd: Crowd,
    place: Place,
    member: Member,
    ports: CrowdPorts,
    ask: Member["ask"],
  ): Promise<RegionsReply> {
    const { line } = crowd;
    const turn: Turn = { crowd, member, ports, sentAfter: 0 };
    const client = ports.signal?.();
    const { signal, stop } = this.#keepPlace(line, place, ports.after, client);
    const isForAll = (): boolean => line.followers > 0 && line.leaders === 1;
    const onSend = (): void => {
      turn.sentAfter = this.#requests;
    };
    const asked = ask({ signal, onSend, isForAll, gather: (answer) => this.#gather(turn, answer) });
    const ended = (): void => {
      stop();
      turn.loan?.end();
      line.leave(place);
    };
    ports.waitUntil(asked.then((reply) => (signal.aborted ? undefined : this.#passOn(turn, reply))).finally(ended));
    const reply = await asked;
    if (!client?.aborted)
      return turn.loan && reply.kind === "answer" ? this.#sent(reply.answer, reply.region, ports) : reply;
    if (reply.kind === "answer") discard(reply.answer.body);
    return REGION_FAILURES.late;
  }

  /** Renews a leader's place until `stop` is called. `signal` fires once no client waits for its response. */
  #keepPlace(line: Crowd["line"], place: Place, after: After, client: CancelSignal | undefined) {
    const signal = new Cancellation();
    let leftAt: EpochMillis | undefined;
    const onLeft = (): void => {
      leftAt = this.#now();
      // The last follower leaves in another invocation. Through a promise, the request is cancelled in its own.
      const unwanted = Promise.withResolvers<void>();
      void unwanted.promise.then(() => signal.abort());
      place.onUnwanted = unwanted.resolve;
      if (line.followers === 0) unwanted.resolve();
    };
    const renew = (): void => {
      line.renew(place);
      const isEnding = leftAt !== undefined && this.#now() - leftAt >= EDGE_LIMITS.leadsWithoutClientMillis;
      if (isEnding) line.leave(place);
      else stopTimer = after(millis(EDGE_LIMITS.placeRenewedMillis), renew);
    };
    let stopTimer = after(millis(EDGE_LIMITS.placeRenewedMillis), renew);
    if (client?.aborted) onLeft();
    else client?.addEventListener("abort", onLeft);
    const stop = (): void => {
      stopTimer();
      client?.removeEventListener("abort", onLeft);
    };
    return { signal, stop };
  }

  async #gather(turn: Turn, answer: UpstreamAnswer): Promise<UpstreamAnswer> {
    const { crowd, ports } = turn;
    const { body, facts } = answer;
    if (facts?.share === undefined || body.kind !== "stream") return answer;
    // A body that is still arriving at the shard gets one try. After that, only a stored one is worth the wait.
    if (crowd.isStreaming ? !isStored(answer) : crowd.line.followers === 0) return answer;
    const most = body.length ?? EDGE_LIMITS.sharedBodyBytes;
    const size = { byteLength: most };
    crowd.isStreaming = most > EDGE_LIMITS.sharedBodyBytes || !bodyLoans.hasRoom(size, this.#now());
    if (crowd.isStreaming) return answer;
    const reading = bodyLoans.lend(size, undefined, this.#borrower(ports));
    const usual = isStored(answer) ? EDGE_LIMITS.storedBodyMillis : EDGE_LIMITS.arrivingBodyMillis;
    // The leader's own client must get the response while its lease lasts.
    const leaseLeft = releasableUntil({ answer: { ...answer, facts } }) - this.#now();
    const patience = millis(Math.max(0, Math.min(usual, leaseLeft / 2)));
    const whole = await gathered(body, most, patience, ports.after);
    reading.end();
    turn.loan?.end();
    turn.loan = whole.kind === "bytes" ? bodyLoans.lend(whole.bytes, undefined, this.#borrower(ports)) : undefined;
    crowd.isStreaming = whole.kind === "stream";
    return { ...answer, body: whole };
  }

  #borrower({ waitUntil }: CrowdPorts): Borrower {
    return { now: this.#now, waitUntil };
  }

  /** A response whose bytes many clients read. The runtime copies what it gets, so it gets a long body in pieces. */
  #sent(answer: UpstreamAnswer, region: RegionId, ports: CrowdPorts): RegionsReply {
    const { body } = answer;
    const sent = body.kind === "bytes" ? sentBody(body, body.bytes, this.#borrower(ports)) : body;
    return { kind: "answer", answer: { ...answer, body: sent }, region };
  }

  /** Learns from a leader's response, and calls the followers that it concerns. The leader keeps its place meanwhile. */
  async #passOn({ crowd, member, ports, sentAfter }: Turn, reply: RegionsReply): Promise<void> {
    const { line } = crowd;
    if (reply.kind !== "answer") {
      if (reply.code === REGION_FAILURES.late.code) crowd.lateLeaders += 1;
      // If the regions are lost or too far, each follower finds that out without waiting for those before it.
      const mayPass = isFromLoad(reply) && crowd.lateLeaders <= EDGE_LIMITS.leaderAttempts;
      line.width = mayPass ? 1 : EDGE_LIMITS.leadersOfOwn;
      return;
    }
    crowd.lateLeaders = 0;
    const { answer, region } = reply;
    const { facts } = answer;
    const grant = facts?.share;
    const isCopied = facts?.copyable !== undefined || facts?.answered.by === "edge";
    const names = this.#learnNames(member, answer);
    const isStreamed = grant !== undefined && answer.body.kind === "stream" && crowd.isStreaming;
    if (isStreamed) line.width = EDGE_LIMITS.leadersOfOwn;
    else this.#learnWidth(crowd, member, answer, isCopied);
    let shared: SharedAnswer | undefined;
    if (facts !== undefined && grant !== undefined && answer.body.kind !== "stream") {
      shared = { answer: { ...answer, facts }, region, grant, variant: variantOf(member.request, grant.vary) };
      crowd.isStreaming = false;
    }
    const isSplit = names.some((name) => !crowd.names.includes(name));
    await line.tell((follower) => {
      if (shared !== undefined && this.#now() <= releasableUntil(shared)) {
        // mutant: late-followers
        if (follower.number <= sentAfter || arrivedInTime(shared, follower.arrivedAt)) return shared;
      }
      if (isSplit) return { names };
      return isCopied && !follower.hasLooked ? "copied" : undefined;
    }, ports.after);
    if (!isStreamed) return;
    line.advance();
    await new Promise<void>((resolve) => ports.after(millis(EDGE_LIMITS.streamKeepsPlaceMillis), resolve));
  }

  /** Remembers which fields select variants, so that each variant has its own leader. Even a scout's response shows them. */
  #learnNames({ request: { key, serving } }: Member, { fields, facts }: UpstreamAnswer): readonly string[] {
    const vary = varyOf(fields);
    const named = facts?.share?.vary ?? (vary.kind === "fields" ? vary.names : []);
    const names = named.length === 0 ? named : learnable(serving.admitted.route, named);
    if (names.length > 0 && names.join().length <= EDGE_LIMITS.preferenceCharacters)
      setLatest(this.#names, hash32(key), names, EDGE_LIMITS.crowdHints);
    return names;
  }

  #learnWidth(crowd: Crowd, member: Member, answer: UpstreamAnswer, isCopied: boolean): void {
    const { facts } = answer;
    const usual = usualWidth(member);
    let width: number = EDGE_LIMITS.leadersOfOwn;
    if (isCopied) width = usual;
    else if (facts?.share !== undefined) width = isStored(answer) ? EDGE_LIMITS.leadersOfHits : usual;
    else if (!crowd.hadScout && this.#isScouts(member, answer)) {
      crowd.hadScout = true;
      return;
    }
    // The data centre's store may answer requests for which the memory has no copy.
    crowd.line.width = facts?.answered.by === "edge" ? EDGE_LIMITS.leadersOfHits : width;
    if (width === usual) this.#widths.delete(hash32(crowd.key));
    else setLatest(this.#widths, hash32(crowd.key), width, EDGE_LIMITS.crowdHints);
  }

  /** Whether a response is one client's own only because its request was whole, so that a fill follows. */
  #isScouts({ request: { serving } }: Member, answer: UpstreamAnswer): boolean {
    const { facts } = answer;
    const isPlain = facts?.personal === true && facts.referred === undefined && facts.withheld === undefined;
    return isPlain && reportOf(serving, answer, this.#now()) !== undefined;
  }

  /** Now and then returns the memory of requests that have vanished. */
  #sweep(): void {
    if (Math.abs(this.#now() - this.#sweptAt) < EDGE_LIMITS.lineCheckedMillis) return;
    this.#sweptAt = this.#now();
    for (const { line } of this.#crowds.values()) line.sweep();
  }
}

/** How a follower asks once it leads: there may be a copy by then. */
const lookFirst =
  ({ look, ask }: Member): Member["ask"] =>
  async (leading) =>
    look() ?? ask(leading);

/** Whether a request failed because responses were late. More requests would make that worse. */
const isFromLoad = (reply: RegionsReply): boolean =>
  reply.kind === "refused" &&
  (reply.code === REGION_FAILURES.late.code || reply.code === REGION_FAILURES.overloaded.code);

const usualWidth = ({ hasCopies }: Member): number => (hasCopies ? 1 : EDGE_LIMITS.leadersOfHits);

/** Whether the shard had the whole response when it answered. */
const isStored = ({ facts }: UpstreamAnswer): boolean =>
  facts?.answered.outcome === "hit" || facts?.answered.outcome === "stale";

const withNames = (names: readonly string[], more: readonly string[]): string[] =>
  [...new Set([...names, ...more])].sort();
