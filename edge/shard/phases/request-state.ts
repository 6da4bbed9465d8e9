// What all phases of one request share: the request itself, the shard's parts, and the ways to end or to begin again.

import type { CancelSignal } from "../../../origin/ports.ts";
import { clearanceOf } from "../../sharing/comparisons.ts";
import type { Wait } from "../../sharing/decide.ts";
import type { Known } from "../../sharing/known.ts";
import type { LateOrigins } from "../../sharing/late-origins.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierResponse, UpstreamFailure } from "../../tier/tier.ts";
import type { Clearance } from "../../tier/wire.ts";
import type { StoredResult } from "../fetch/flight.ts";
import type { Flights } from "../fetch/flights.ts";
import type { FetchPorts } from "../fetch/keep.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { CopyPorts } from "../response/copy-grant.ts";
import type { Responder } from "../response/responder.ts";
import { withShare } from "../response/share-grant.ts";
import type { ReuseCheck, ReusePorts } from "../reuse-check.ts";
import type { Warming } from "../warming.ts";
import { type Done, done, look, type Phase, type Round, type Rounds } from "./phase.ts";

export interface CacheParts {
  readonly ports: ReusePorts & CopyPorts & Pick<FetchPorts, "after" | "config">;
  readonly reuseCheck: ReuseCheck;
  readonly flights: Flights;
  readonly responder: Responder;
  readonly warming: Warming;
  readonly lateOrigins: LateOrigins;
}

export class RequestState {
  readonly parts: CacheParts;
  /** Fires when the response no longer has a reader. */
  readonly signal: CancelSignal | undefined;
  /** Replaced whenever the request's lease is renewed or a wait is recorded. */
  shardRequest: ShardRequest;

  constructor(parts: CacheParts, shardRequest: ShardRequest, signal: CancelSignal | undefined) {
    this.parts = parts;
    this.shardRequest = shardRequest;
    this.signal = signal;
  }

  /** What the shard has learned about sharing the request's URL. */
  get known(): Known {
    return this.parts.reuseCheck.knownOf(this.shardRequest).known;
  }

  /** Whether the shard has not got its lease yet. It may fetch meanwhile, but serve nothing stored. */
  get isLeasePending(): boolean {
    return this.shardRequest.leaseState.kind === "pending";
  }

  /** Whether the shard may lack purges, on a route that then serves nothing. */
  get isCutOff(): boolean {
    return this.parts.reuseCheck.trust(this.shardRequest) === "refuse";
  }

  /** The cookies and other traits with which an edge may serve this URL's response to further visitors. */
  clearance(): Clearance | undefined {
    if (this.shardRequest.request.context.tier !== "shard") return undefined;
    const clearance = clearanceOf(this.known.comparisons, this.parts.ports.now());
    return clearance.tokens === "" ? undefined : clearance;
  }

  /** Tells the edge to announce a newly stored response to the other regions, if the route warms them. */
  withWarmHint(response: TierResponse, stored: Pick<StoredResult, "entry" | "vary">): TierResponse {
    const hasWarmHint = this.parts.warming.takeWarmHint(this.shardRequest, stored);
    return hasWarmHint ? { ...response, meta: { ...response.meta, isNews: hasWarmHint } } : response;
  }

  /** Begins another round. The wait is recorded, because a request may wait only a few times for each reason. */
  lookAfter(wait: Wait, rounds: Rounds): Phase {
    this.shardRequest = { ...this.shardRequest, waits: [...this.shardRequest.waits, wait] };
    return look(rounds);
  }

  /**
   * Ends the request, and permits the edge to share the response with equal requests that wait there. Without `entry`,
   * the response is a shared fill's error.
   */
  share(round: Round, response: TierResponse, entry: Entry | undefined, vary = round.vary): Done {
    const cleared = entry && (response.meta.copyable?.cleared ?? this.clearance());
    const grant = { response: entry?.response, vary, joinableAt: round.joinableAt, cleared };
    return done(withShare(this.shardRequest, response, grant));
  }

  fail(failure: UpstreamFailure): Done {
    return done(this.parts.responder.failed(this.shardRequest, failure));
  }
}
