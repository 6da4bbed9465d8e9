// Coalescing at the edge: equal requests of one isolate (likeness.ts) share one request to the region. A request that
// waits here takes a fraction of the memory that it would take at the shard, and adds no load there. A request joins
// its crowd, and gets its next step as a `Joined`. No request ever runs another request's code.

import { LIMITS } from "../../config/limits.ts";
import { hash32 } from "../../config/runtime/hash.ts";
import { addMillis, type EpochMillis, epochMillis, KiB, MiB, millis } from "../../config/runtime/units.ts";
import { type FlightMemory, flightMemory } from "../body/flight-memory.ts";
import { hasRoomFor } from "../copies/copied-body.ts";
import { type CopyRequest, variantOf } from "../copies/copy.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { REGION_FAILURES, type RegionFailure, type RegionsReply } from "../regions/region-failures.ts";
import { contentOf } from "../tier/reply.ts";
import {
  type Crowd,
  type CrowdEvent,
  type CrowdMemory,
  type CrowdPorts,
  inPieces,
  type Member,
  usualWidth,
} from "./crowd.ts";
import { Leader } from "./leader.ts";
import { collapsed, mayTake, questionOf } from "./likeness.ts";
import { WaitingList } from "./waiting-list.ts";

/**
 * The memory of one follower, besides the text of its URL and headers: its objects in the heap, and the runtime's
 * overhead for its request.
 */
export const FOLLOWER_BYTES = 4 * KiB;
/**
 * Waiting requests must leave this much memory free for fills and bodies. A request that would use this reserve gets
 * 503.
 */
export const LEFT_BY_FOLLOWERS_BYTES = 6 * MiB;

/** What a request does after it has joined a crowd of equal requests. */
export type Joined =
  /**
   * The request fetches from the region: for the whole crowd if `leader` is set, otherwise only for itself. After a
   * wait, a copy may exist.
   */
  | { readonly kind: "lead"; readonly leader: Leader | undefined; readonly hasWaited: boolean }
  /** The request takes the response that an equal request has fetched. */
  | { readonly kind: "take"; readonly reply: RegionsReply }
  /** The request looks for a copy, and rejoins its crowd if there is none. */
  | { readonly kind: "look" }
  /** The member fails: its client has disconnected, its deadline has passed, or there is no memory for it to wait. */
  | { readonly kind: "gone"; readonly failure: RegionFailure };

const LOOK: Joined = { kind: "look" };
const ALONE: Joined = { kind: "lead", leader: undefined, hasWaited: false };

export class Crowds {
  readonly #memory: CrowdMemory;
  readonly #flights: FlightMemory;
  readonly #crowds = new Map<string, Crowd>();
  #sweptAt = epochMillis(0);

  constructor(now: () => EpochMillis, flights = flightMemory) {
    this.#memory = { now, widths: new Map(), names: new Map(), requests: 0 };
    this.#flights = flights;
  }

  /**
   * Builds the `Member` for a request that no copy in memory has served. Undefined if the request must not be
   * coalesced.
   */
  memberOf(request: CopyRequest, hasCopies: boolean): Member | undefined {
    const question = questionOf(request);
    if (question === undefined) return undefined;
    this.#sweep();
    const { arrivedAt, headers, admitted } = request.serving;
    let bytes = FOLLOWER_BYTES + admitted.url.length;
    for (const [name, value] of headers) bytes += name.length + value.length;
    const number = ++this.#memory.requests;
    const deadline = addMillis(arrivedAt, millis(LIMITS.requestBudgetMillis));
    const names = this.#memory.names.get(hash32(request.key)) ?? [];
    return { request, question, hasCopies, number, arrivedAt, deadline, bytes, names, hasLooked: false };
  }

  /**
   * Adds a request to its crowd. The request may fetch immediately, unless enough equal requests are fetching; then it
   * waits.
   */
  join(member: Member, ports: CrowdPorts): Joined | Promise<Joined> {
    const crowd = this.#crowdOf(member);
    const slot = crowd.waitingList.enter();
    if (slot !== undefined)
      return { kind: "lead", leader: new Leader(crowd, slot, member, this.#memory, ports), hasWaited: false };
    // The fill that the followers wait for needs memory, too.
    if (this.#flights.free < member.bytes + LEFT_BY_FOLLOWERS_BYTES)
      return { kind: "gone", failure: { ...REGION_FAILURES.crowded, region: member.request.region } };
    return crowd.waitingList.wait(member, ports.after, ports.signal()).then((call): Joined => {
      switch (call.kind) {
        case "lead":
          return { kind: "lead", leader: new Leader(crowd, call.slot, member, this.#memory, ports), hasWaited: true };
        case "event":
          return this.#hear(member, call.event, ports);
        case "gone":
          return { kind: "gone", failure: REGION_FAILURES.late };
      }
    });
  }

  #hear(member: Member, event: CrowdEvent, ports: CrowdPorts): Joined {
    if (event === "copied") member.hasLooked = true;
    else if ("names" in event) learnNames(member, event.names);
    else {
      const { now } = this.#memory;
      const verdict = mayTake(event, member.request, now());
      const { body } = event.response;
      if (body.kind === "bytes" && !hasRoomFor(body.bytes, now)) return ALONE;
      if (verdict === "yes") {
        const reply = { ...contentOf(collapsed(event, member.request.serving)), region: event.region };
        return { kind: "take", reply: inPieces(reply, this.#memory, ports) };
      }
      if (verdict === "other-variant") learnNames(member, event.grant.vary);
      else if (verdict !== "expired") return ALONE;
    }
    return LOOK;
  }

  #crowdOf(member: Member): Crowd {
    const { request, question, names } = member;
    const key = [request.region, request.key, question, variantOf(request, names)].join("\n");
    const known = this.#crowds.get(key);
    if (known !== undefined) return known;
    const hash = hash32(key);
    const width = this.#memory.widths.get(hash) ?? usualWidth(member);
    const waitingList = new WaitingList<Member, CrowdEvent>(width, this.#memory.now, this.#flights.hold, () => {
      if (this.#crowds.get(key)?.waitingList === waitingList) this.#crowds.delete(key);
    });
    const crowd = { hash, waitingList, names, hadScout: false, lateLeaders: 0, isStreaming: false };
    this.#crowds.set(key, crowd);
    return crowd;
  }

  /** Frees the memory of requests that the platform has terminated. Runs at most once every `lineCheckedMillis`. */
  #sweep(): void {
    const now = this.#memory.now();
    if (Math.abs(now - this.#sweptAt) < EDGE_LIMITS.lineCheckedMillis) return;
    this.#sweptAt = now;
    for (const { waitingList } of this.#crowds.values()) waitingList.sweep();
  }
}

function learnNames(member: Member, more: readonly string[]): void {
  member.names = [...new Set([...member.names, ...more])].sort();
}
