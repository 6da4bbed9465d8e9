// Says why an address cannot be measured, and what to do: each kind of reason has its own code for `--json` and its own
// exit code, so that a script can distinguish an expired certificate from a site that is down.

import { explainLimit } from "../../../config/runtime/platform/plan-limits.ts";
import { isLoopback } from "../../../config/runtime/url/loopback.ts";
import { challengeAdvice } from "../../client/cloudflare-challenge.ts";
import { shellWord } from "../../input/user-shell.node.ts";
import type { ProbeFailure } from "../../latency/summary.ts";
import { EXIT, type ExitCode } from "../exit-codes.ts";

export interface TargetError {
  readonly code: "unreachable" | "tls" | "certificate" | "redirects" | "status" | "not-http";
  /** Whole sentences: what happened, then what to do. */
  readonly detail: string;
  readonly exit: ExitCode;
}

/** Describes why `url` failed, from the first probe that failed. */
export function describeTargetError(url: URL, failure: ProbeFailure): TargetError {
  const { status, location, error, limit } = failure;
  if (limit !== undefined)
    return { code: "status", exit: EXIT.failed, detail: `${url} cannot be measured: ${explainLimit(limit)}.` };
  if (status !== undefined) {
    const target = location === undefined ? undefined : URL.parse(location, url.href)?.href;
    if (status < 400 && target !== undefined) {
      const detail =
        target === url.href
          ? `${url} redirects to itself (${status}), as pages do that first set a cookie. Measure another one: --path PATH`
          : `${url} only redirects (${status}). Measure its target: --url ${shellWord(target)}`;
      return { code: "redirects", exit: EXIT.redirects, detail };
    }
    const ofZone = status === 403 && !isLoopback(url.hostname) ? mayBeChallenged(url) : "";
    const detail = `${url} responds with status ${status}, so there is nothing to measure.${STATUS_ADVICE.get(status) ?? ""}${ofZone}`;
    return { code: "status", exit: EXIT.failed, detail };
  }
  const reason = error === undefined ? failure.reason : error.clause;
  const advice = error?.advice === undefined ? "" : ` ${error.advice}`;
  switch (error?.kind) {
    case "certificate":
      return {
        code: "certificate",
        exit: EXIT.certificate,
        detail: `${url.origin} cannot be trusted: ${reason}.${advice}`,
      };
    case "tls":
      return { code: "tls", exit: EXIT.tls, detail: `TLS fails at ${url.origin}: ${reason}.${advice}` };
    case "request":
      return { code: "not-http", exit: EXIT.failed, detail: `${url.origin} cannot be measured: ${reason}.${advice}` };
    case "connection":
    case undefined:
      return {
        code: "unreachable",
        exit: EXIT.unreachable,
        detail:
          `Nothing responds at ${url.origin}: ${reason}. ` +
          (isLoopback(url.hostname)
            ? "Is Meridian running? Give its address with --url URL, or start it with: npx meridian up"
            : "Check the address, and this machine's network."),
      };
  }
}

const mayBeChallenged = (url: URL): string =>
  `   If a browser gets this page, Cloudflare may be challenging programs. ${challengeAdvice(url.href)}.`;

const STATUS_ADVICE: ReadonlyMap<number, string> = new Map([
  [401, " Probes send no password. Measure a public page: --path PATH"],
  [403, " Measure a public page: --path PATH"],
  [404, " Measure a page that exists: --path PATH"],
  [410, " Measure a page that exists: --path PATH"],
]);
