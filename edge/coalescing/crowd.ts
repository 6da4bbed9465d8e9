// A crowd: the requests of one isolate that ask the same question, and what its leaders and followers both use.

import type { After } from "../../config/runtime/time/timers.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { CancelSignal } from "../../origin/ports.ts";
import { sentBody } from "../copies/copied-body.ts";
import type { CopyRequest } from "../copies/copy.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { UpstreamResponse } from "../tier/tier.ts";
import type { SharedResponse } from "./likeness.ts";
import type { Waiting, WaitingList } from "./waiting-list.ts";

/** What a request needs to wait for others, and to ask for them. All of it belongs to that request's invocation. */
export interface CrowdPorts {
  readonly after: After;
  /** Keeps the invocation running until this is done, even if its client disconnects. */
  readonly waitUntil: (work: Promise<unknown>) => void;
  /** A signal that fires when the client disconnects. Making one takes time, and a hit needs none. */
  signal(): CancelSignal | undefined;
}

/** A request that may wait for others. */
export interface Member extends Waiting {
  readonly request: CopyRequest;
  readonly question: string;
  /** Whether its route has copies. */
  readonly hasCopies: boolean;
  /** Its position among all requests of the isolate. */
  readonly number: number;
  readonly arrivedAt: EpochMillis;
  /** The fields that are known to select its variant. */
  names: readonly string[];
  /** It was sent to a copy before, and could not use it. */
  hasLooked: boolean;
}

/** A response to take, a copy to look for, or the fields that select variants. */
export type CrowdEvent = SharedResponse | "copied" | { readonly names: readonly string[] };

export interface Crowd {
  /** The hash of its key. */
  readonly hash: number;
  readonly waitingList: WaitingList<Member, CrowdEvent>;
  /** The fields by which its requests are known to be the same variant. */
  readonly names: readonly string[];
  hadScout: boolean;
  /** Leaders in a row whose responses were late. */
  lateLeaders: number;
  /** The last body could not be read whole. */
  isStreaming: boolean;
  /** When a leader last got a response that a purge had overtaken. */
  overtakenAt?: EpochMillis;
}

/** What outlasts a crowd. */
export interface CrowdMemory {
  readonly now: () => EpochMillis;
  /** By the hash of a crowd's key: how many leaders it had, if more than usual. */
  readonly widths: Map<number, number>;
  /** By the hash of a cache key: the fields that select its variants. */
  readonly names: Map<number, readonly string[]>;
  /** How many members there have been. */
  requests: number;
}

/** How many leaders a crowd has until a response shows otherwise. */
export const usualWidth = ({ hasCopies }: Member): number => (hasCopies ? 1 : EDGE_LIMITS.leadersOfHits);

/** A reply whose bytes many clients read. The runtime copies what it gets, so it gets a long body in pieces. */
export function inPieces<Reply extends { readonly response: UpstreamResponse }>(
  reply: Reply,
  { now }: CrowdMemory,
  { waitUntil }: CrowdPorts,
): Reply {
  const { body } = reply.response;
  if (body.kind !== "bytes") return reply;
  return { ...reply, response: { ...reply.response, body: sentBody(body, body.bytes, { now, waitUntil }) } };
}
