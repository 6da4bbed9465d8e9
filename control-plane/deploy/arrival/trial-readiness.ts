// Waits until a trial works. Pure: check-trial.node.ts sends the requests. While Cloudflare spreads a new Worker, its
// name may have no certificate, its objects may throw, and 404 or error 1104 may come between right responses.
// **Decided: a result counts only if it repeats, and everything that is not the trial's own response is retried.**
// A trial has no visitors who would wait, and no zone whose settings could help. arrival.ts checks production.

import { DEPLOYMENT_HEADER, type DeploymentMatch } from "../../../config/deployment/deployment-check.ts";
import { explainLimit, isDaily, limitOfResponse } from "../../../config/runtime/platform/plan-limits.ts";
import type { Millis } from "../../../config/runtime/units.ts";
import { isChallenge, WORKERS_DEV_CHALLENGE_ADVICE } from "../../client/cloudflare-challenge.ts";
import { isFromMeridian } from "../../site/plain-http.ts";
import { isAccessLogin, limitIn } from "./arrival.ts";
import { type HitPorts, reportHit } from "./first-hit.ts";
import { type FetchHost, firstPage, type HostResponse, whyBroken, whyDoubtful } from "./first-page.ts";

/** How long a trial gets to start working. Cloudflare's own starter, create-cloudflare, waits as long. */
const TIMEOUT_MILLIS = 300_000;
/** Rounds in a row that must have the same result. A right response shows only that one machine has the Worker. */
const STEADY_ROUNDS = 3;
const PAUSE_MILLIS = 2_000 as Millis;
/** The least time between two lines of progress. */
const PROGRESS_MILLIS = 20_000;

/** The trial that is checked. `site` and `control` are URLs without a path. */
export interface ExpectedTrial {
  readonly site: string;
  readonly control: string;
  readonly version: string;
}

/** Requests, time, and the user's terminal. */
export interface TrialPorts extends HitPorts {
  readonly fetchHost: FetchHost;
  readonly now: () => number;
  readonly progress: (line: string) => void;
}

/** `hit` has the lines that report a hit, or why there is none. A `cause` starts with its URL. */
export type TrialReadiness =
  | { readonly kind: "ready"; readonly hit: readonly string[] }
  | { readonly kind: "broken" | "timeout"; readonly cause: string };

/** What a round has found wrong. Waiting may cure what is `pending`. */
interface Finding {
  readonly kind: "pending" | "broken";
  readonly cause: string;
}

/** Checks a trial in rounds. It starts no new attempt after `TIMEOUT_MILLIS`, but completes a steady one. */
export async function awaitTrial(trial: ExpectedTrial, ports: TrialPorts): Promise<TrialReadiness> {
  const startedAt = ports.now();
  for (let reportedAt = Number.NEGATIVE_INFINITY; ; await ports.pause(PAUSE_MILLIS)) {
    const result = (await steadyFinding(trial, ports)) ?? (await seekSteadyHit(trial.site, ports));
    if (result.kind === "ready") return result;
    if (result.kind === "broken") return { kind: "broken", cause: result.cause };
    const elapsed = ports.now() - startedAt;
    if (elapsed >= TIMEOUT_MILLIS) return { kind: "timeout", cause: result.cause };
    if (elapsed - reportedAt < PROGRESS_MILLIS) continue;
    reportedAt = elapsed;
    ports.progress(`Waiting (${Math.round(elapsed / 1000)} of ${TIMEOUT_MILLIS / 1000} s) for ${result.cause}.`);
  }
}

/** The result on which `STEADY_ROUNDS` rounds agree. Otherwise the trial is still pending. */
async function steadyFinding(trial: ExpectedTrial, ports: TrialPorts): Promise<Finding | undefined> {
  const first = await checkOnce(trial, ports.fetchHost);
  if (first?.kind === "pending") return first;
  for (let round = 1; round < STEADY_ROUNDS; round += 1) {
    await ports.pause(PAUSE_MILLIS);
    const next = await checkOnce(trial, ports.fetchHost);
    const differing = next?.cause === first?.cause ? undefined : (next ?? first);
    if (differing !== undefined) return { kind: "pending", cause: differing.cause };
  }
  return first;
}

/** One round: queries both hosts for their version, and then requests the site's first page. */
async function checkOnce(
  { site, control, version }: ExpectedTrial,
  fetchHost: FetchHost,
): Promise<Finding | undefined> {
  for (const url of [site, control]) {
    const response = await fetchHost(`${url}/`, { [DEPLOYMENT_HEADER]: version });
    const match =
      "headers" in response ? (response.headers[DEPLOYMENT_HEADER] as DeploymentMatch | undefined) : undefined;
    if (match !== "same") return findingIn(url, response, match);
  }
  const page = await firstPage(site, "", fetchHost);
  if (!page.isMeridians) return findingIn(site, page.response);
  const cause = whyBroken(page, undefined) ?? whyDoubtful(page, undefined);
  return cause === undefined ? undefined : { kind: "broken", cause: `${site}: ${cause}` };
}

/** Reports a hit, unless Cloudflare has responded to one of the requests in the trial's place. */
async function seekSteadyHit(site: string, ports: HitPorts): Promise<Finding | (TrialReadiness & { kind: "ready" })> {
  let finding: Finding | undefined;
  const visit: HitPorts["visit"] = async (url, headers) => {
    const response = await ports.visit(url, headers);
    // Cloudflare always serves this path itself, and the report explains a limit or a slow file.
    if (url.pathname.startsWith("/cdn-cgi/")) return response;
    if (!("status" in response)) {
      if (response.sent === "nothing") finding = findingIn(site, { code: response.code, error: response });
    } else if (!isFromMeridian(response) && limitOfResponse(response) === undefined)
      finding = findingIn(site, response);
    return response;
  };
  const hit = await reportHit(`${site}/`, { visit, pause: ports.pause });
  return finding === undefined ? { kind: "ready", hit } : { kind: "pending", cause: finding.cause };
}

/** Explains a response that is not that of the working trial. */
function findingIn(url: string, response: HostResponse, match?: DeploymentMatch): Finding {
  const pending = (cause: string): Finding => ({ kind: "pending", cause: `${url}: ${cause}` });
  const broken = (cause: string): Finding => ({ kind: "broken", cause: `${url}: ${cause}` });
  if ("error" in response) {
    const { kind, clause } = response.error;
    const lacksCertificate = kind === "tls" || response.code === "ERR_TLS_CERT_ALTNAME_INVALID";
    return pending(lacksCertificate ? `its certificate is not ready (${response.code})` : clause);
  }
  const limit = limitIn(response);
  if (limit !== undefined) return (isDaily(limit) ? broken : pending)(explainLimit(limit));
  if (isChallenge((name) => response.headers[name]))
    return broken(`Cloudflare answers with a challenge, which only a browser passes. ${WORKERS_DEV_CHALLENGE_ADVICE}`);
  if (isAccessLogin(response.headers.location)) return broken("Cloudflare Access asks for a login");
  if (match === "regions-silent") return pending("the Worker runs, but its Durable Objects do not answer");
  if (match !== undefined || isFromMeridian(response)) return pending("another version of the Worker still answers");
  return pending(`Cloudflare answers with ${response.status} instead of the Worker`);
}
