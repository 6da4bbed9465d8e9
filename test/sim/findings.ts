// The findings of a run's checks, and its trace for debugging. The trace is only written on request, since most runs
// find nothing.

import type { Scheduler } from "./scheduler.ts";

/** A response is older than a purge or a change allows, or a receipt says more than is true. */
type OfPurges =
  | "old-after-complete"
  | "older-than-purge"
  | "older-than-demanded"
  | "overtaken-for-later-request"
  | "overtaken-without-repetition"
  | "soft-revives-hard"
  | "purge-state-too-old"
  | "old-after-change"
  | "missing-at-replica"
  | "applied-too-early"
  | "accepted-before-durable"
  | "accepted-before-joined"
  | "accepted-purge-lost"
  | "complete-no-more"
  | "purge-forgotten";

/** The hubs' logs contradict each other, or what has happened. */
type OfLogs =
  | "dot-used-twice"
  | "base-of-nothing"
  | "knows-what-is-not"
  | "logs-differ"
  | "not-repaired"
  | "version-returned"
  | "version-lost";

/** A client gets a response that is not for its request, or a store gets one that it must not have. */
type OfSharing =
  | "private-shared"
  | "unkeyed-input-shared"
  | "not-from-whole-request"
  | "wrong-variant"
  | "wrong-encoding"
  | "wrong-cookie"
  | "cookie-shared"
  | "not-a-response"
  | "old-version"
  | "stale-from-shield"
  | "older-than-lifetime"
  | "personal-in-store"
  | "residency-in-store";

/** A client gets an avoidable error, waits in vain, or never gets a response. */
type OfService =
  | "never-answered"
  | "not-answered"
  | "answered-late"
  | "not-mended"
  | "write-at-replica"
  | "write-at-fetcher"
  | "not-from-nearest"
  | "gave-up-for-nothing"
  | "waits-for-purged"
  | "too-many-errors"
  | "error-replaces-stored"
  | "file-lost";

/** The edge's own way to the origin opens what is closed, or floods the origin. */
type OfFallbacks =
  | "residency-left"
  | "refusal-ignored"
  | "closed-path-open"
  | "origin-unprotected"
  | "overload-passed-on"
  | "above-max-concurrent";

/** The origin or a node does needless work, or memory is not returned. */
type OfCost =
  | "two-fetches-at-once"
  | "too-many-fetches"
  | "too-many-connections"
  | "sent-twice"
  | "two-origins"
  | "distrust-for-ever"
  | "too-many-purges"
  | "too-many-bytes"
  | "account-below-zero"
  | "bodies-left-behind"
  | "flights-left-behind"
  | "never-at-rest";

/** A run does not come to its end, or only after needless events. */
type OfProgress = "too-many-alarms" | "time-stands-still" | "never-ends";

/** The name of a check. */
export type Check = OfPurges | OfLogs | OfSharing | OfService | OfFallbacks | OfCost | OfProgress | "a-node-threw";

/** One broken guarantee: the check, and what happened. */
export interface Finding {
  readonly check: Check;
  readonly detail: string;
}

/** The first finding of `check`, or of any check if none is named. */
export const firstOf = (findings: readonly Finding[], check: Check | undefined): Finding | undefined =>
  findings.find((finding) => check === undefined || finding.check === check);

export class Findings {
  readonly found: Finding[] = [];
  readonly story: string[] = [];
  readonly #scheduler: Scheduler;
  readonly #tells: boolean;

  constructor(scheduler: Scheduler, tells: boolean) {
    this.#scheduler = scheduler;
    this.#tells = tells;
  }

  report(check: Check, detail: string): void {
    this.found.push({ check, detail });
    this.trace(() => `!! ${check}: ${detail}`);
  }

  trace(line: () => string): void {
    if (this.#tells) this.story.push(`${String(Math.round(this.#scheduler.now)).padStart(7)} ${line()}`);
  }
}
