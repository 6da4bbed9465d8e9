// The control API's client for other people's programs, in Node, Workers and browsers: the package `meridian-client`.
// Failures are thrown: a program that ignored a returned failure would continue as if the purge were complete. A call
// has several attempts. All calls are idempotent, so a repetition is always safe.

import { parseJson } from "../../config/runtime/parse-json.ts";
import type { PrefetchLine } from "../api/prefetch/lines.ts";
import { bodyOf, listedUrls, PrefetchRun, partsOf } from "../api/prefetch/prefetch-run.ts";
import type { ROUTES } from "../api/routes.ts";
import {
  isTokenText,
  OPTION_NAMES,
  type ServiceToken,
  type ServiceTokenNames,
  serviceTokenError,
} from "./cloudflare-access.ts";
import { MeridianError, problemError } from "./error.ts";
import { CLIENT_LIMITS } from "./limits.ts";
import type {
  DryRun,
  ExplainRequest,
  Explanation,
  PastRequests,
  PastRequestsQuery,
  PrefetchRequest,
  PrefetchResult,
  Problem,
  PurgeRequest,
  Receipt,
  RegionList,
} from "./messages.ts";
import { purgeInBatches } from "./purge-batches.ts";
import { failedRefill, refillCountError } from "./refill-result.ts";
import { mayRetry, pauseAfter } from "./retry.ts";
import {
  type ApiCall,
  type CallFailure,
  type CallResponse,
  callApi,
  jsonLinesOf,
  reasonOfCause,
} from "./transport.web.ts";

export type * from "./messages.ts";
export { nextPrefetchHeaders, purgeForNext } from "./next.ts";
export { type NextHandlerOptions, nextCacheHandler } from "./next-handler.web.ts";
export { MeridianError };

export interface MeridianOptions {
  /**
   * The control API's address: scheme, host and port. If undefined, as from an unset environment variable, every call
   * throws.
   */
  readonly api: string | undefined;
  /**
   * A token of the deployment, with the scopes that the calls need: `purge`, `prefetch`, `read`. It may be omitted if
   * `controlAccess` grants them to the service token.
   */
  readonly token?: string | undefined;
  /** A service token, if Cloudflare Access protects the control API. */
  readonly access?: ServiceToken & {
    /** The names of the client id and secret in error messages, if your users know them by other names. */
    readonly names?: ServiceTokenNames;
  };
  /** Used instead of the global `fetch`, for example a service binding's. */
  readonly fetch?: typeof fetch;
}

/** The API paths that the client calls. An unknown path does not compile. */
const PATHS = {
  purge: "/v1/purges",
  receipt: "/v1/purges/{id}",
  prefetch: "/v1/prefetch",
  refill: "/v1/refills",
  regions: "/v1/regions",
  explain: "/v1/explain",
  pastRequests: "/v1/requests",
} as const satisfies { readonly [Name in keyof typeof ROUTES]?: (typeof ROUTES)[Name]["path"] };

/** Calls a deployment's control API. Every method except `refill` throws `MeridianError` on failure. */
export class MeridianClient {
  readonly #options: MeridianOptions;

  constructor(options: MeridianOptions) {
    this.#options = options;
  }

  /**
   * Purges by URL, prefix, tag, host or everything. With `wait: "complete"` it returns once no node can serve an older
   * response. If that takes longer than `timeoutSeconds` (30, at most 60), it throws `not-reached` with the receipt,
   * and the purge continues. Without `timeoutSeconds`, it also waits for routes with `edgeLeaseSeconds`.
   * With `refill`, it then fetches that many of the most requested matching URLs. A refill that fails is no error,
   * because the purge holds: look at the receipt's `refill.failures`.
   * A long list is sent in batches, each with its own timeout. The result is the last receipt, with all in `receipts`.
   */
  async purge({
    refill,
    ...request
  }: Omit<PurgeRequest, "dryRun">): Promise<Receipt & { readonly receipts?: readonly Receipt[] }> {
    const error = refill === undefined ? undefined : refillCountError(refill);
    if (error !== undefined) throw new MeridianError("invalid-body", error);
    const { idempotencyKey = randomKey() } = request;
    const receipts = await purgeInBatches({ ...request, idempotencyKey }, (batch) => this.#purge(batch));
    const receipt = { ...(receipts.at(-1) as Receipt), ...(receipts.length > 1 && { receipts }) };
    const ids = receipts.map(({ id }) => id);
    return refill === undefined ? receipt : { ...receipt, refill: await this.refill(ids, refill) };
  }

  /**
   * Fetches the `count` most requested URLs that these purges match, in the regions that had requests for them. It never
   * throws: every failure is in the result.
   */
  async refill(purges: readonly string[], count: number): Promise<PrefetchResult> {
    const call = { path: PATHS.refill, body: { purges, refill: count } };
    try {
      const response = await send(this.#options, { ...call, timeoutMillis: CLIENT_LIMITS.clientRefillMillis });
      return this.#read<PrefetchResult>(response, "failures");
    } catch (error) {
      return failedRefill(error instanceof Error ? error.message : String(error));
    }
  }

  async #purge(request: Omit<PurgeRequest, "dryRun" | "refill">): Promise<Receipt> {
    const { wait = "accepted", timeoutSeconds = 30 } = request;
    const response = await send(this.#options, {
      path: PATHS.purge,
      // `request` has an idempotency key, so retries make only one purge.
      body: { ...request, wait, timeoutSeconds },
      timeoutMillis: timeoutSeconds * 1000 + CLIENT_LIMITS.clientResponseMillis,
    });
    const receipt = this.#read<Receipt>(response, "signature");
    if (response.status === 200) return receipt;
    if (request.timeoutSeconds === undefined && receipt.edgeLeasesUntil !== undefined) {
      const longer = { ...request, timeoutSeconds: CLIENT_LIMITS.clientEdgeLeasesSeconds };
      // A failure of this second wait is ignored: the purge is already accepted, as the error below reports.
      const later = await this.#purge(longer).catch(() => undefined);
      if (later !== undefined) return later;
    }
    const { id, state, missing, edgeLeasesUntil } = receipt;
    const edges = edgeLeasesUntil === undefined ? "" : ` It waits for edgeLeaseSeconds until ${edgeLeasesUntil}.`;
    const where = missing.length === 0 ? "" : ` (no confirmation from ${missing.join(", ")})`;
    const message = `After ${timeoutSeconds} s the purge ${id} is ${state}, not ${wait}${where}. It continues.${edges}`;
    throw new MeridianError("not-reached", message, { receipt });
  }

  /** Counts what a purge would invalidate in memory, without purging. A purge covers the disk too. */
  async dryRun(request: Omit<PurgeRequest, "dryRun" | "idempotencyKey" | "timeoutSeconds" | "wait">): Promise<DryRun> {
    const body = { ...request, dryRun: true };
    return this.#read<DryRun>(await send(this.#options, { path: PATHS.purge, body }), "dryRun");
  }

  /** A purge's current receipt. */
  async receipt(id: string): Promise<Receipt> {
    return this.#read<Receipt>(await send(this.#options, { path: PATHS.receipt, parameters: { id } }), "signature");
  }

  /**
   * Loads URLs, or those of a sitemap, into regions' caches, and returns when all have been requested. With
   * `after: receipt.id`, responses older than that purge do not count as cached. URLs that failed are in the result;
   * they are no error.
   */
  async prefetch(request: PrefetchRequest): Promise<PrefetchResult> {
    const { urls = [], sitemap, ...rest } = request;
    const parts = partsOf(listedUrls(urls), sitemap === undefined ? [] : [sitemap]);
    // An empty request is sent anyway, so that the API reports the error.
    const run = new PrefetchRun(parts.length === 0 ? [{ batch: [] }] : parts);
    for (let part = run.next(); part !== undefined; part = run.next()) {
      const body = { ...rest, ...bodyOf(part) };
      const timeoutMillis = CLIENT_LIMITS.clientPrefetchMillis;
      const isWhole = (text: string) => /"kind":"ended"[^\n]*\n$/.test(text);
      const { status, text } = await send(this.#options, { path: PATHS.prefetch, body, timeoutMillis }, isWhole);
      for (const json of jsonLinesOf(text)) run.add(this.#read<PrefetchLine>({ status, json }, "kind"));
    }
    return run.result;
  }

  /** The state of each region and its hub. */
  async status(): Promise<RegionList> {
    return this.#read<RegionList>(await send(this.#options, { path: PATHS.regions }), "answeredBy");
  }

  /**
   * Which region, shard, cache key and rules would serve a request, and why. `live` also queries every region for what
   * it has stored.
   */
  async explain(request: Omit<ExplainRequest, "live"> & { readonly live?: boolean }): Promise<Explanation> {
    return this.#read<Explanation>(await send(this.#options, { path: PATHS.explain, query: request }), "rules");
  }

  /**
   * Searches the requests of the last seven days. It needs the scope `audit`. The result says in `isSampled`, `missing`
   * and `stopped` what it may lack.
   */
  async requests(query: PastRequestsQuery = {}): Promise<PastRequests> {
    return this.#read<PastRequests>(await send(this.#options, { path: PATHS.pastRequests, query }), "isSampled");
  }

  #read<Value>({ status, json }: ReadResponse, member: string & keyof Value): Value {
    if (!hasMember<Value>(json, member)) throw notTheApi(`${this.#options.api}`, status);
    return json;
  }
}

/** A random idempotency key. `crypto.randomUUID` is not used, because pages without TLS lack it. */
const randomKey = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");

/** The status and parsed JSON of a successful response, or of one line of a stream. */
interface ReadResponse {
  readonly status: number;
  readonly json: unknown;
}

/** Recognizes a type of response by one member that it always has. */
const hasMember = <Value>(json: unknown, member: string & keyof Value): json is Value =>
  typeof json === "object" && json !== null && member in json;

/**
 * Sends a call until it gets a response. Throws `MeridianError` after the last attempt, or if another one would not
 * help. `isWhole` says whether a response has arrived in full, if its end can be recognized.
 */
async function send(
  options: MeridianOptions,
  call: Omit<ApiCall, "timeoutMillis"> & Partial<ApiCall>,
  isWhole = (_text: string) => true,
): Promise<CallResponse & ReadResponse> {
  checkOptions(options);
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await callApi(options, { timeoutMillis: CLIENT_LIMITS.clientResponseMillis, ...call });
    if (outcome.kind === "response" && isWhole(outcome.text)) return { ...outcome, json: parseJson(outcome.text) };
    const failure: CallFailure =
      outcome.kind === "response" ? { kind: "unreachable", cause: "the response broke off" } : outcome;
    const failed = failure.kind === "refused" ? failure : {};
    if (!mayRetry(failed, attempt)) throw errorOf(options.api, failure);
    await new Promise((resolve) => setTimeout(resolve, pauseAfter(failed, attempt, Math.random())));
  }
}

/**
 * Throws if the options are unusable. The constructor does not check them, because a build may run without the
 * environment variables.
 */
function checkOptions(options: MeridianOptions): asserts options is MeridianOptions & { readonly api: string } {
  const { api, token, access } = options;
  if (!/^https?:\/\/./i.test(api ?? "")) {
    const error = api ? `is "${api}"` : "is not set (is an environment variable missing?)";
    const message = `api ${error}. It must be the control API's address, such as https://cdn-control.example.com`;
    throw new MeridianError("unreachable", message);
  }
  if (token?.trim() && !isTokenText(token.trim())) {
    const message = "token contains characters that no token has: white space, or anything but visible ASCII";
    throw new MeridianError("token-unknown", message);
  }
  const error = serviceTokenError(access, access?.names ?? OPTION_NAMES);
  if (error !== undefined) throw new MeridianError("access-refused", error);
}

function errorOf(api: string, failure: CallFailure): MeridianError {
  if (failure.kind === "unreachable") return unreachable(api, failure.cause);
  const { json, status, diversion } = failure;
  if (hasMember<Problem>(json, "code")) return problemError(json);
  if (diversion === undefined) return notTheApi(api, status);
  return new MeridianError(diversion.code, `${diversion.summary} ${diversion.advice}`);
}

const notTheApi = (api: string, status: number): MeridianError =>
  new MeridianError("not-the-api", `${api} responded with status ${status}, but it is not Meridian's control API`);

const unreachable = (api: string, cause: unknown): MeridianError =>
  new MeridianError("unreachable", `No response from ${api}: ${reasonOfCause(cause)}`, { cause });
