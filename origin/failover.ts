// Asks the origins of one site in order until one gives a usable answer. What is usable, and what a failure allows, is
// in the answer's `elsewhere`. There are five rules:
// 1. An origin whose breaker is open is skipped. If all are open, the first one refuses the request and says when to
//    retry.
// 2. A request that may have arrived is sent to another origin only if it is safe and has no body (RFC 9110 section
//    9.2.2).
// 3. **Decided: any other request goes to an origin that has just answered**, if there is one. An origin that has not
//    is first sent a check. Otherwise forms and logins would fail until enough failures have opened the breaker of each
//    isolate.
// 4. **Decided: no client waits for an origin that failed while another one works.** After a failed check, or when the
//    pause of its breaker is over, it is sent a check in the background, and gets requests again once it answers. An
//    origin that accepts connections and then hangs is given up when it has not answered a check either
//    (send-in-time.ts), long before the header timeout, which slow pages need.
// 5. **Decided: an origin's error page is better than none.** An origin that is skipped although it responds is asked
//    after all if no origin works, or if the others have not responded.

import type { Readiness } from "./breaker.ts";

/**
 * Which requests may be sent to another origin after an answer: all, because none was sent; only safe ones; or none.
 */
export type Elsewhere = "all" | "safe" | "none";

export interface Tried<Result> {
  readonly result: Result;
  readonly elsewhere: Elsewhere;
}

/** One origin, and how the request reaches it. Its functions never reject. */
export interface Candidate<Result> {
  readonly name: string;
  /** The state of its breaker at this moment. */
  readonly readiness: () => Readiness;
  /** Whether it still responds, be it with error pages. */
  readonly isResponding: () => boolean;
  /** Sends the request. `others`: how many origins can still be asked after this one. */
  readonly send: (others: number) => Promise<Tried<Result>>;
  /** Whether it has answered recently, or answers a check now. */
  readonly isAlive: () => Promise<boolean>;
}

export interface FailoverRules<Result> {
  /**
   * `safe`: GET or HEAD without a body. `resendable`: another method, without a body or with one that is kept
   * (resend.worker.ts). `upload`: the body can be read only once.
   */
  readonly kind: "safe" | "resendable" | "upload";
  /** Whether there is time for another attempt. */
  readonly hasTime: () => boolean;
  /** Whether an answer is an origin's response, be it an error page, and not a failure to get one. */
  readonly isResponse: (result: Result) => boolean;
  /** Discards an answer that will not be used. */
  readonly discard: (result: Result) => void;
  /** Lets a check continue for which nobody waits. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface SiteResult<Result> {
  readonly result: Result;
  /** The name of the origin that gave it. */
  readonly by: string;
}

/**
 * The last response, or the last failure if no origin has responded. So an origin's own 404 or maintenance page reaches
 * the client although a backup is down. `candidates` are in order; there must be one at least.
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
    if (candidate === undefined) throw new Error("there is no origin to ask");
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

async function firstAlive<Result>(candidates: readonly Candidate<Result>[]): Promise<Candidate<Result> | undefined> {
  for (const candidate of candidates) if (await candidate.isAlive()) return candidate;
  return undefined;
}
