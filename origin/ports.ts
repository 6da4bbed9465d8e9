// The origin client's values and ports, with `Body` for the shell's type of upload and `Socket` for an upgraded
// connection. Fields are end-to-end: the caller has removed hop-by-hop fields (RFC 9110 section 7.6.1) and added those
// that the origin should get.

import type { After } from "../config/runtime/time/timers.ts";
import type { EpochMillis, Millis } from "../config/runtime/units.ts";
import type { OriginError, OriginFailure } from "./failure.ts";

/** The part of the platform's `AbortSignal` that is used here. */
export interface CancelSignal {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** Meridian's own request, which shows whether an origin works: it contains nothing that a client could choose. */
export interface OriginCheck {
  readonly headers: readonly (readonly [string, string])[];
  readonly clientHost?: string | undefined;
}

/** How a request competes for the connections of a Durable Object (admission/connections.ts). */
export interface Urgency {
  readonly priority: "low" | "normal" | "high";
  /** How long it waits for a connection. Absent: for as long as a request may take. */
  readonly queueTimeout?: Millis;
  /** How many visitors want its response. */
  readonly visitors?: number;
  /** If it gets no connection, an edge sends it, and needs its slot for that (admission/lent-slots.ts). */
  readonly lendsSlot?: boolean;
}

/** A response without its body, as an edge reports it to a shard. That message calls the headers `fields`. */
export interface ReportedHead {
  readonly status: number;
  readonly fields: OriginResponse<never>["headers"];
}

/** A slot at the limiter that an edge uses. */
export interface LentSlot {
  readonly id: string;
  /** The name of the origin whose limiter it is. */
  readonly origin: string;
  /** Returns a slot that no edge has got. */
  readonly cancel: () => void;
  /** Resolves to the header that the edge got, or to undefined if it got none or the slot has lapsed. */
  readonly header: Promise<ReportedHead | undefined>;
  /** Resolves when the origin is no longer busy with the edge's request, or the slot has lapsed. */
  readonly returned: Promise<void>;
}

/** Runs a call to an origin once it has a connection. The call must reject instead of throwing. */
export type Connect = <Result>(call: () => Promise<Result>) => Promise<Result>;

export interface OriginRequest<Body> {
  readonly method: string;
  /** Path and query, `/a?b`; the configuration decides the host. */
  readonly path: string;
  readonly headers: Iterable<readonly [string, string]>;
  /** For a bucket, which gets few of `headers`: those that the route sets, adds or has in its key. */
  readonly configured?: Iterable<readonly [string, string]> | undefined;
  readonly body?: Body | null | undefined;
  /**
   * Content of a request that only reads, and the method that the origin gets with it. Here the request is a GET: it
   * can be repeated, and is no upload.
   */
  readonly content?: { readonly method: string; readonly bytes: Uint8Array } | undefined;
  /** The client's `Host`. Origins with `host: "client"` get it, and failures and load are counted by it. */
  readonly clientHost?: string | undefined;
  /** Cancels the request at any time. A fetch that the origin works on keeps its slot for a while (send-in-time.ts). */
  readonly signal?: CancelSignal | undefined;
  /**
   * How long it keeps its slot. `body` (the default): until the response's body has ended, for fetches, which read at
   * their own pace. `header`: for responses that bypass the cache, whose client could hold a slot indefinitely.
   */
  readonly holdSlot?: "body" | "header" | undefined;
  /**
   * The caller can use a short body as a value. It gets `whole` instead of `body` if all of it arrives with the header.
   */
  readonly takesWhole?: boolean | undefined;
  /** For a team's `fetchOrigin`: the fields of the stored response that the request revalidates. */
  readonly stored?: { get(name: string): string | undefined } | undefined;
  /** For a team's `fetchOrigin`: no cache takes part, so the request's conditions are a client's own. */
  readonly isPassed?: boolean | undefined;
  /** For a team's `fetchOrigin`, which may make several calls at once. Absent if nothing limits them. */
  readonly connect?: Connect | undefined;
  /** Whether it seems to be a long poll by now. If it is cancelled, it then need not keep its slot. */
  readonly mayBeHeld?: (() => boolean) | undefined;
  /** The client, if known: an address or a network. All its requests share a limited part of the origin's slots. */
  readonly client?: string | undefined;
  /** It is an `OriginCheck`, so its failure is evidence against the whole origin. */
  readonly isCheck?: true;
  /**
   * Another origin can answer, so this one is sent a check if it takes long, and is given up if it does not answer that
   * either. Absent if there is no other one, which makes waiting the best choice.
   */
  readonly check?: OriginCheck | undefined;
  /**
   * When its client gives up. It is not sent after that: a request that waited for a slot too long must not change
   * anything.
   */
  readonly until?: EpochMillis | undefined;
  /** Requests that wait for a slot are admitted by rank, highest first; 0 if absent. */
  readonly rank?: number | undefined;
  /**
   * Its kind, so that no other kind blocks it under the origin's adaptive limit (admission/places.ts). `data`: the call of a
   * script or an app. `crawl`: a crawler's request. Absent if the adaptive limit does not apply, as for a checkout.
   */
  readonly wants?: "page" | "data" | "file" | "crawl" | undefined;
  /** The caller takes a response whose header arrives after `signal` has fired, to store it. It reads or cancels the body. */
  readonly keepsLateResponse?: boolean | undefined;
  /** It is a function because more visitors may come while the request waits. Absent: `normal`. */
  readonly urgency?: (() => Urgency) | undefined;
}

/** The body of a response. `read` returns the next chunk, or undefined at the end; it rejects if the body fails. */
export interface OriginBody {
  /** `max`: the size of the largest chunk, in bytes. */
  read(max?: number): Promise<Uint8Array | undefined>;
  /** Aborts the exchange. */
  cancel(): void;
}

/** The shell's answer to `send`. Expected failures are values: the promise never rejects. */
export type OriginReply<Socket> =
  | {
      readonly kind: "reply";
      readonly status: number;
      readonly headers: readonly (readonly [string, string])[];
      readonly body: OriginBody | null;
      /** See `takesWhole`. */
      readonly whole?: Uint8Array;
      readonly socket?: Socket;
      /** Settles when the body has ended, failed or been cancelled; at once if there is none. */
      readonly ended: Promise<unknown>;
      /** Resolves when the body's reader has paused for so long that the origin has nothing to do. */
      readonly resting?: Promise<unknown>;
      /** Resolves when the body has been too slow for too long to keep a slot. */
      readonly dripping?: Promise<unknown>;
    }
  | { readonly kind: "error"; readonly error: OriginError; readonly bucketRegion?: string | undefined };

/** The state of the request's body: none, in progress, sent completely, aborted by the client, or too slow. */
export type UploadState =
  | { readonly kind: "none" }
  | { readonly kind: "moving" | "sent"; readonly movedAt: EpochMillis }
  | { readonly kind: "broken" | "too-slow" };

/** A request that was sent. `cancel` aborts it, also while its body is read, and may be called at any time. */
export interface Sending<Socket> {
  readonly reply: Promise<OriginReply<Socket>>;
  upload(): UploadState;
  /** Whether the reply waits for a team's `fetchOrigin`, and not for the origin. */
  waitsForHook?(): boolean;
  cancel(): void;
}

/** An upload whose beginning is read before it takes a slot. `cancel` aborts that. */
export interface Gathering<Body> {
  /** The complete body, or undefined if it failed. Never rejects. */
  readonly body: Promise<Body | undefined>;
  cancel(): void;
}

export type OriginMetric = "request" | "queued" | "retry" | BreakerTransition | OriginError;

/** A transition of a breaker; `half-open` when its probe is sent. */
export type BreakerTransition = "breaker-opened" | "breaker-half-open" | "breaker-closed";

export interface OriginPorts<Body, Socket> {
  now(): EpochMillis;
  /** Reads an upload until `LIMITS.uploadHeadBytes`, or all of it, have arrived. */
  gather(body: Body): Gathering<Body>;
  /** Sends once; never retries, and follows no redirect. */
  send(request: OriginRequest<Body>): Sending<Socket>;
  readonly after: After;
  /** Counts one event, for metrics. */
  count(metric: OriginMetric): void;
  /** Takes a request's time at the limiter, whether it was admitted, was refused or left. Absent without a queue. */
  waited?(wait: Millis, wants: OriginRequest<Body>["wants"]): void;
}

export interface OriginResponse<Socket> {
  readonly kind: "response";
  readonly status: number;
  readonly headers: readonly (readonly [string, string])[];
  /** Null if there is none. It must be read to its end or cancelled; until then it holds a slot (`holdSlot`). */
  readonly body: OriginBody | null;
  /** All of the body, if the request `takesWhole` and it arrived with the header; `body` is null then. */
  readonly whole?: Uint8Array;
  /** The accepted connection of a 101. */
  readonly socket?: Socket;
  /** When the successful attempt was sent, and when its header arrived (RFC 9111 section 4.2.3). */
  readonly requestAt: EpochMillis;
  readonly responseAt: EpochMillis;
  /** Settles when its slot is released. Absent if that has happened with the header. */
  readonly busy?: Promise<unknown> | undefined;
  /** Whether it needed a second attempt. */
  readonly retried: boolean;
}

export type OriginOutcome<Socket> = OriginResponse<Socket> | (OriginFailure & { readonly slot?: LentSlot | undefined });
