// Sends the backlog to the control API, one batch at a time and within a token's rate, and logs each outcome. It waits
// for `accepted`: from then on the hubs are responsible. It never gives up on an API that is unavailable.

import { randomUUID } from "node:crypto";
import { parseJson } from "../../config/runtime/parse-json.ts";
import { type Bucket, secondsUntil, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import { API_SCOPE_BURST, API_SCOPES_PER_SECOND } from "../api/access/purge-quota.ts";
import { CLIENT_LIMITS } from "../client/limits.ts";
import type { PurgeRequest } from "../client/messages.ts";
import { describeProxy } from "../client/proxy.node.ts";
import { pauseAfter } from "../client/retry.ts";
import { type ApiEndpoint, callApi, reasonOfCause } from "../client/transport.web.ts";
import { SCOPE_FIELDS, textOf } from "../purge/scope.ts";
import type { Backlog, Batch } from "./backlog.ts";
import { type RelayLog, summaryOf } from "./log.ts";
import { type Outcome, outcomeOf } from "./outcome.ts";

/** The pause before each batch, so that the many requests from one edit on the site become one purge. */
const GATHER_MILLIS = 100;

const RATE = { burst: API_SCOPE_BURST, perSecond: API_SCOPES_PER_SECOND };

export interface SenderPorts {
  readonly endpoint: RelayEndpoint;
  readonly backlog: Backlog;
  readonly log: RelayLog;
  /** Called after purges have left the backlog. */
  readonly onProgress: () => void;
  readonly now: () => EpochMillis;
  /** Sleeps for `millis`, or until `signal` aborts. */
  readonly pause: (millis: number) => Promise<void>;
  /** Stops the sender, and the request that is under way. */
  readonly signal: AbortSignal;
}

export class Sender {
  readonly #ports: SenderPorts;
  #running: Promise<void> | undefined;
  #bucket: Bucket | undefined;
  #failures = 0;

  constructor(ports: SenderPorts) {
    this.#ports = ports;
  }

  /** Starts to send, unless it already does. Resolves when nothing is left to send, or when it is stopped. */
  drain(): Promise<void> {
    this.#running ??= this.#run();
    return this.#running;
  }

  async #run(): Promise<void> {
    const { backlog, now, pause, signal } = this.#ports;
    do {
      await pause(GATHER_MILLIS);
      const batch = backlog.next(now());
      if (batch !== undefined) await this.#deliver(batch);
    } while (backlog.unsent > 0 && !signal.aborted);
    this.#running = undefined;
  }

  async #deliver(batch: Batch): Promise<void> {
    const { backlog, log, now, pause, signal } = this.#ports;
    // All retries of this batch share one idempotency key, so a lost response causes no second purge.
    const body = { ...bodyOf(batch), idempotencyKey: randomUUID() };
    const room = takeFrom(this.#bucket, RATE, now(), batch.length);
    if (room.kind === "refused") await pause(secondsUntil(room.bucket, RATE, batch.length) * 1000);
    while (!signal.aborted) {
      const { outcome, retryAfterMillis } = await this.#call(batch, body);
      if (outcome.kind === "delivered" || outcome.kind === "refused") return this.#finish(batch, outcome);
      if (signal.aborted) return;
      const text = `Not purged yet: ${summaryOf(batch)}. ${backlog.unsent} unsent in all. Reason: ${outcome.detail}`;
      log({ kind: "failed", text });
      if (outcome.kind === "suspect") backlog.split(batch, now());
      // The backlog postpones a single failing purge, so the others need not wait.
      if (outcome.kind === "suspect" && batch.length === 1) return;
      // A site has one relay, so its pauses need not be random.
      await pause(pauseAfter({ retryAfterMillis }, ++this.#failures, 1));
      if (outcome.kind === "suspect" || backlog.isOvertaken(batch)) return;
    }
  }

  #finish(batch: Batch, outcome: Extract<Outcome, { kind: "delivered" | "refused" }>): void {
    const { backlog, log, now, onProgress } = this.#ports;
    this.#failures = 0;
    if (outcome.kind === "delivered") {
      const { id, state, warnings = [] } = outcome.receipt;
      this.#bucket = takeFrom(this.#bucket, RATE, now(), batch.length).bucket;
      const covered = backlog.delivered(batch);
      const also = covered > 0 ? `. It covers ${covered} more of the unsent purges` : "";
      onProgress();
      log({ kind: "purged", text: `Purge ${id} is ${state}: ${summaryOf(batch)}${also}`, receipt: outcome.receipt });
      for (const { detail } of warnings) log({ kind: "warning", text: `Purge ${id}: ${detail}` });
      return;
    }
    const dropped = backlog.refused(batch, outcome.culprits, now());
    onProgress();
    const what = summaryOf([...outcome.culprits]);
    const advice = "The relay tries again after a restart, for example with another token or with --site";
    log({ kind: "failed", text: `Not purged: ${what}. The API says: ${outcome.detail}. ${advice}.` });
    if (dropped > 0) log({ kind: "failed", text: `${dropped} older refused purges were dropped to make room.` });
  }

  async #call(batch: Batch, body: PurgeRequest): Promise<{ outcome: Outcome; retryAfterMillis?: number }> {
    const { endpoint, signal } = this.#ports;
    const { fetch: request = fetch } = endpoint;
    // Signals are combined by hand, because `AbortSignal.any` would leak an entry in the long-lived signal for each
    // call.
    const call = new AbortController();
    const abort = (event: Event): void => call.abort((event.target as AbortSignal).reason);
    signal.addEventListener("abort", abort);
    const stoppable: ApiEndpoint["fetch"] = (url, sent) => {
      sent.signal.addEventListener("abort", abort);
      return request(url, { ...sent, signal: call.signal });
    };
    const timeoutMillis = CLIENT_LIMITS.clientResponseMillis;
    const result = await callApi({ ...endpoint, fetch: stoppable }, { path: "/v1/purges", body, timeoutMillis });
    signal.removeEventListener("abort", abort);
    switch (result.kind) {
      case "response":
        return { outcome: outcomeOf(batch, { status: result.status, json: parseJson(result.text) }) };
      case "refused":
        return { outcome: outcomeOf(batch, result), retryAfterMillis: result.retryAfterMillis };
      case "unreachable":
        return { outcome: { kind: "unavailable", detail: silenceOf(endpoint, result.cause) } };
    }
  }
}

function bodyOf(batch: Batch): PurgeRequest {
  const { scope, severity } = batch[0] as Batch[number];
  const scopes =
    scope.kind === "everything"
      ? { everything: true }
      : { [SCOPE_FIELDS[scope.kind]]: batch.map((one) => textOf(one.scope)) };
  return { ...scopes, soft: severity === "soft", reason: "meridian relay" };
}

/** The control API, with the host of the proxy through which it is called. */
export interface RelayEndpoint extends ApiEndpoint {
  readonly proxy?: string | undefined;
}

/** `text`, followed by sentences that name the proxy, if there is one. */
export const withProxy = (text: string, { api, proxy }: RelayEndpoint): string =>
  proxy === undefined ? text : `${text.replace(/\.$/, "")}. ${describeProxy(api, proxy)}`;

/** Says why an API has not responded. */
export const silenceOf = (endpoint: RelayEndpoint, cause: unknown): string =>
  withProxy(`no response from ${endpoint.api}: ${reasonOfCause(cause)}`, endpoint);
