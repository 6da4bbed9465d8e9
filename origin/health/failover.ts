// Tries the origins of one site in order until one returns a usable response. Each attempt's `elsewhere` says whether
// its result is usable, and which requests may go to another origin. There are five rules:
// 1. An origin whose breaker is open is skipped. If all breakers are open, the first origin refuses the request and
//    says when to retry.
// 2. A request that may have arrived is sent to another origin only if it is safe and has no body (RFC 9110 section
//    9.2.2).
// 3. **Decided: any other request goes to an origin that has just responded**, if there is one. An origin that has not
//    responded recently is first sent a health check. Otherwise forms and logins would fail until enough failures have
//    opened the breaker of each isolate.
// 4. **Decided: no client waits for an origin that failed while another one works.** After a failed check, or when the
//    pause of its breaker is over, the failed origin is sent a check in the background, and gets requests again once it
//    responds. An origin that accepts connections and then hangs is abandoned when it has not responded to a check
//    either (send-in-time.ts). That happens long before the header timeout, which slow pages need.
// 5. **Decided: an origin's error page is better than none.** An origin that is skipped although it responds is tried
//    after all if no origin works, or if the other origins have not responded.

import type { Readiness } from "./breaker.ts";

/** Which requests may go to another origin after an attempt: all, because nothing was sent; only safe ones; or none. */
export type Elsewhere = "all" | "safe" | "none";

export interface Tried<Result> {
  readonly result: Result;
  readonly elsewhere: Elsewhere;
}

/** One origin, and how the request reaches it. Its functions never reject. */
export interface Candidate<Result> {
  readonly name: string;
  /** The state of the origin's breaker at this moment. */
  readonly readiness: () => Readiness;
  /** Whether the origin still responds, even if only with error pages. */
  readonly isResponding: () => boolean;
  /** Sends the request. `others`: how many origins can still be tried after this one. */
  readonly send: (others: number) => Promise<Tried<Result>>;
  /** Whether the origin has responded recently, or responds to a health check now. */
  readonly isAlive: () => Promise<boolean>;
}

export interface FailoverRules<Result> {
  /**
   * `safe`: GET or HEAD without a body. `resendable`: another method, without a body or with one that is buffered
   * (resend.worker.ts). `upload`: the body can be read only once.
   */
  readonly kind: "safe" | "resendable" | "upload";
  /** Whether there is time for another attempt. */
  readonly hasTime: () => boolean;
  /** Whether a result is an origin's response, even an error page, rather than a failure to get one. */
  readonly isResponse: (result: Result) => boolean;
  /** Discards a result that will not be used. */
  readonly discard: (result: Result) => void;
  /** Lets a health check continue in the background. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface SiteResult<Result> {
  readonly result: Result;
  /** The name of the origin that produced the result. */
  readonly by: string;
}

/**
 * Returns the last response, or the last failure if no origin has responded. So an origin's own 404 or maintenance page
 * reaches the client although a backup is down. `candidates` are in order; there must be at least one.
 */
export async function fetchWithFailover<Result>(
  candidates: readonly Candidate<Result>[],
  { kind, hasTime, isResponse, discard, waitUntil }: FailoverRules<Result>,
): Promise<SiteResult<Result>> {
  const thatAre = (state: Readiness) => candidates.filter(({ readiness }) => readiness() === state);
  const [ready, due] = [thatAre("ready"), thatAre("due")];
  const responding = candidates.filter(({ readiness, isResponding }) => readiness() !== "ready" && isResponding());
  let left = [ready, responding, due].find(({ length }) => length > 0) ?? candidates;
  for (const candidate of due) if (!left.includes(candidate)) waitUntil(candidate.isAlive());
  const untried = new Set(responding);
  let best: SiteResult<Result> | undefined;
  for (;;) {
    const alive = kind === "safe" ? undefined : await firstAlive(left);
    const candidate = alive ?? left[0];
    if (candidate === undefined) throw new Error("there is no origin to fetch from");
    untried.delete(candidate);
    left = left.slice(left.indexOf(candidate) + 1);
    const { result, elsewhere } = await candidate.send(kind === "safe" ? left.length : 0);
    const mayMove = kind === "safe" ? elsewhere !== "none" : kind === "resendable" && elsewhere === "all";
    left = left.filter(({ readiness }) => readiness() !== "resting");
    const given = { result, by: candidate.name };
    const [chosen, unused] =
      best !== undefined && isResponse(best.result) && !isResponse(result) ? [best, given] : [given, best];
    if (unused !== undefined) discard(unused.result);
    best = chosen;
    if (left.length === 0 && !isResponse(chosen.result)) left = [...untried];
    if (!mayMove || left.length === 0 || !hasTime()) return chosen;
  }
}

/** The first origin that has responded recently or passes a health check. They are checked one after the other. */
export async function firstAlive<Result>(
  candidates: readonly Candidate<Result>[],
): Promise<Candidate<Result> | undefined> {
  for (const candidate of candidates) if (await candidate.isAlive()) return candidate;
  return undefined;
}
