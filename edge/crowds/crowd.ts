// A crowd consists of an isolate's requests that are equal enough to share a response (likeness.ts). This file has the
// types and helpers that a crowd's leaders and followers both use.

import type { After } from "../../config/runtime/time/timers.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import { sentBody } from "../copies/copied-body.ts";
import type { CopyRequest } from "../copies/copy.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import type { SharedResponse } from "./likeness.ts";
import type { Waiting, WaitingList } from "./waiting-list.ts";

/**
 * The effects that a coalesced request needs to fetch or to wait. They all belong to that request's own Worker
 * invocation.
 */
export interface CrowdPorts {
  readonly after: After;
  /** Keeps the invocation running until `work` is done, even if the client disconnects. */
  readonly waitUntil: (work: Promise<unknown>) => void;
  /** Returns a signal that fires when the client disconnects. Creating a signal takes time, and a hit needs none. */
  signal(): CancelSignal | undefined;
}

/** A request that may be coalesced with equal requests, as a leader or a follower of their crowd. */
export interface Member extends Waiting {
  readonly request: CopyRequest;
  readonly question: string;
  /** Whether the request may use copies. */
  readonly hasCopies: boolean;
  /** The member's sequence number among all members that the isolate has had. */
  readonly number: number;
  readonly arrivedAt: EpochMillis;
  /** The names of the headers that are known to select the request's variant. */
  names: readonly string[];
  /** The request was already told to look for a copy. If it is waiting again, it could not use that copy. */
  hasLooked: boolean;
}

/**
 * What a fetching request tells an equal, waiting request: a response to take, that a copy exists ("copied"), or the
 * headers that select variants.
 */
export type CrowdEvent = SharedResponse | "copied" | { readonly names: readonly string[] };

export interface Crowd {
  /**
   * The hash of the crowd's key: region, cache key, variant, and all else that its requests have in common
   * (`questionOf`).
   */
  readonly hash: number;
  readonly waitingList: WaitingList<Member, CrowdEvent>;
  /** The names of the headers by which the crowd's requests are known to select the same variant. */
  readonly names: readonly string[];
  hadScout: boolean;
  /** How many leaders in a row have got no response in time. */
  lateLeaders: number;
  /** The body of the crowd's last response could not be read whole. */
  isStreaming: boolean;
  /** When the crowd last fetched a response that a purge had overtaken. */
  overtakenAt?: EpochMillis;
}

/** The state that an isolate's crowds share, and that outlasts each crowd. */
export interface CrowdMemory {
  readonly now: () => EpochMillis;
  /** How many concurrent fetches a crowd may have, if not the usual number. Indexed by the hash of the crowd's key. */
  readonly widths: Map<number, number>;
  /** The names of the headers that select a cache key's variants. Indexed by the hash of the cache key. */
  readonly names: Map<number, readonly string[]>;
  /** How many requests have joined any crowd in this isolate. */
  requests: number;
}

/** How many of a crowd's requests may fetch at once by default. The others wait. */
export const usualWidth = ({ hasCopies }: Member): number => (hasCopies ? 1 : EDGE_LIMITS.leadersOfHits);

/**
 * Prepares a reply whose bytes many clients read. The runtime copies each chunk that it is handed, so a long body is
 * streamed in pieces.
 */
export function inPieces<Reply extends { readonly response: UpstreamResponse }>(
  reply: Reply,
  { now }: CrowdMemory,
  { waitUntil }: CrowdPorts,
): Reply {
  const { body } = reply.response;
  if (body.kind !== "bytes") return reply;
  return { ...reply, response: { ...reply.response, body: sentBody(body, body.bytes, { now, waitUntil }) } };
}
