// Circuit breaker of an origin. While the breaker is closed, requests pass. After `failures` failures in a row it
// opens: no request passes for `openFor`. Then it is half open: one trial request passes as a probe. The probe's
// success closes the breaker, and its failure opens the breaker again. This file never sends anything and reads no
// clock.
// Invariants: probes are `BREAKER_PROBE_MILLIS` apart; a result counts only if its request was let through since the
// breaker last changed, so that slow responses to older requests decide nothing.
// **Decided: one failing page never opens the breaker.** A failure that a single page can cause names its part of the
// site (`Evidence`), and a run of such failures opens the breaker only once it covers several parts. A client can send
// one request as often as it likes, so a count alone would let anybody take the whole site offline. A refused
// connection names no part: no page can cause it.
// **Decided: a passed health check never outweighs failing pages.** A home page is often served while everything behind
// it fails. So a check may end the pause, but then one more failure opens the breaker again.

import { addMillis, between, type EpochMillis, epochMillis, type Millis, millis } from "../../config/runtime/units.ts";

/**
 * The breaker opens only if failures affect this many different paths or top-level folders, or the connection itself.
 * The count restarts after `BREAKER_RUN_MILLIS` without a failure.
 */
const BREAKER_PARTS = 3;
export const BREAKER_RUN_MILLIS = 60_000;
/** A probe of a half-open breaker may be a long poll. After this time without a response, another probe is sent. */
const BREAKER_PROBE_MILLIS = 2_000;

export interface BreakerLimits {
  /** Failures in a row after which the breaker opens; at least 1. */
  readonly failures: number;
  readonly openFor: Millis;
}

/** A series of consecutive failures. `parts`: up to `BREAKER_PARTS` of the paths or folders that failed. */
interface Run {
  readonly failures: number;
  readonly parts: ReadonlySet<string>;
  /** Whether the series includes a failure that no single page can cause, such as a refused connection. */
  readonly certain: boolean;
  readonly lastAt: EpochMillis;
}

const NO_RUN: Run = { failures: 0, parts: new Set(), certain: false, lastAt: epochMillis(0) };

/**
 * Resets the count of consecutive failures after a response. A passed health check resets it only after connection
 * failures, since pages may still fail.
 */
const runAfter = (result: "success" | "checked", run: Run): Run =>
  result === "checked" && !run.certain ? run : NO_RUN;

type BreakerState =
  | { readonly kind: "closed"; readonly run: Run }
  | { readonly kind: "open"; readonly until: EpochMillis; readonly run: Run }
  | { readonly kind: "half-open"; readonly probedAt: EpochMillis; readonly run: Run };

/**
 * Whether an origin gets requests: `ready` as usual, `due` once it has proved that it works again, `resting` not at
 * all.
 */
export type Readiness = "ready" | "due" | "resting";

/** Permission for one request; pass it to `recordResult` with the result, exactly once. */
export interface Approval {
  readonly kind: "approval";
  readonly generation: number;
}

export interface Open {
  readonly kind: "open";
  /** How long until a request may be tried; 0 while a probe is in progress. */
  readonly retryIn: Millis;
}

/**
 * The outcome of an approved request. `checked`: a health check has passed, which says nothing about other pages.
 * `abandoned` says nothing about the origin (the client disconnected).
 */
export type BreakerResult = "success" | "checked" | "failure" | "abandoned";

/**
 * How much of the site a failure may affect. `origin`: all, because the connection failed. `section`: one top-level
 * folder. `path`: one page. Only timeouts count by path, since a client cannot cause many quickly.
 */
export type Evidence = "origin" | "section" | "path";

/**
 * The part of the site that a failure applies to; undefined for the whole origin. The query does not count, because
 * clients can invent any number of queries.
 */
export function partOf(evidence: Evidence, path: string): string | undefined {
  if (evidence === "origin") return undefined;
  const [pathname = ""] = path.split("?", 1);
  return evidence === "path" ? pathname : (pathname.split("/", 2)[1] ?? "");
}

/** Whether a status suggests that more than one resource is unavailable: 502, 503 or 504, but not 500. */
export const isFailureStatus = (status: number): boolean => status >= 502 && status <= 504;

/**
 * Whether a health check's status means that the origin is failing. The health pages of many frameworks then return
 * 500. A lower status means that the origin works: a site may have nothing at its `checkPath`.
 */
export const isFailedCheck = (status: number): boolean => status >= 500;

/** The circuit breaker of one origin, or of one of its hosts (host-breakers.ts). */
export class Breaker {
  readonly #limits: BreakerLimits;
  #state: BreakerState = { kind: "closed", run: NO_RUN };
  #generation = 0;

  constructor(limits: BreakerLimits) {
    this.#limits = limits;
  }

  get state(): BreakerState["kind"] {
    return this.#state.kind;
  }

  /** The refusal that a request would get at `now`, if any; changes nothing. */
  refusal(now: EpochMillis): Open | undefined {
    if (this.#state.kind === "half-open" && now - this.#state.probedAt < BREAKER_PROBE_MILLIS)
      return { kind: "open", retryIn: millis(0) };
    if (this.#state.kind === "open" && now < this.#state.until) {
      // The wait is never longer than `openFor`, even if the clock was set back meanwhile.
      return { kind: "open", retryIn: millis(Math.min(between(now, this.#state.until), this.#limits.openFor)) };
    }
    return undefined;
  }

  /** Whether the origin may get a request at `now`; changes nothing. */
  readiness(now: EpochMillis): Readiness {
    if (this.#state.kind === "closed") return "ready";
    return this.refusal(now) === undefined ? "due" : "resting";
  }

  /** Requests permission to send one request now. The first request after the pause becomes the probe. */
  acquire(now: EpochMillis): Approval | Open {
    const refusal = this.refusal(now);
    if (refusal !== undefined) return refusal;
    if (this.#state.kind === "open") this.#become({ kind: "half-open", probedAt: now, run: this.#state.run });
    // The earlier probe's approval stays valid: the first result decides.
    else if (this.#state.kind === "half-open") this.#state = { ...this.#state, probedAt: now };
    return { kind: "approval", generation: this.#generation };
  }

  /**
   * Records the result of an approved request. `part` is the part of the site that failed; without a part, the whole
   * origin failed. Returns whether the breaker opened or closed.
   */
  recordResult(
    approval: Approval,
    result: BreakerResult,
    now: EpochMillis,
    part?: string,
  ): "opened" | "closed" | "unchanged" {
    if (approval.generation !== this.#generation) return "unchanged";
    switch (this.#state.kind) {
      case "half-open": {
        const { run } = this.#state;
        if (result === "success" || result === "checked") {
          const left = { ...run, failures: this.#limits.failures - 1, lastAt: now };
          this.#become({ kind: "closed", run: runAfter(result, left) });
          return "closed";
        }
        // A probe without a result proves nothing: the next request becomes the probe at once.
        const until = result === "failure" ? addMillis(now, this.#limits.openFor) : now;
        this.#become({ kind: "open", until, run });
        return result === "failure" ? "opened" : "unchanged";
      }
      case "closed": {
        if (result === "abandoned") return "unchanged";
        const run = result === "failure" ? this.#longer(this.#state.run, now, part) : runAfter(result, this.#state.run);
        const wide = run.certain || run.parts.size >= Math.min(BREAKER_PARTS, this.#limits.failures);
        if (run.failures < this.#limits.failures || !wide) {
          this.#state = { kind: "closed", run };
          return "unchanged";
        }
        this.#become({ kind: "open", until: addMillis(now, this.#limits.openFor), run });
        return "opened";
      }
      case "open":
        throw new Error("an open breaker cannot have given an approval");
    }
  }

  /** Closes the breaker without a probe, because a request that bypassed it got a response. */
  close(): "closed" | "unchanged" {
    if (this.#state.kind === "closed") return "unchanged";
    this.#become({ kind: "closed", run: NO_RUN });
    return "closed";
  }

  #longer(run: Run, now: EpochMillis, part: string | undefined): Run {
    // Occasional failures over a day are not a run: the other requests may all have been hits.
    const { failures, parts, certain } = now - run.lastAt > BREAKER_RUN_MILLIS ? NO_RUN : run;
    return {
      failures: failures + 1,
      parts: part === undefined || parts.size >= BREAKER_PARTS ? parts : new Set([...parts, part]),
      certain: certain || part === undefined,
      lastAt: now,
    };
  }

  #become(state: BreakerState): void {
    this.#state = state;
    this.#generation += 1;
  }
}
