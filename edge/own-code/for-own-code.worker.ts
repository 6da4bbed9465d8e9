// Meridian as a team's code calls it: the default export of "meridian/worker", and the global `fetch` for the visitor's own
// host. Each call counts as that visitor's, and gives a response that the code can read and change.

import { AsyncLocalStorage } from "node:async_hooks";
import { types } from "node:util";
import { CLIENT_HEADER } from "../../config/rpc/client-assertion.ts";
import { DATA_CENTRE_HEADER } from "../../config/rpc/emulated-edges.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { after } from "../../config/runtime/time/timers.worker.ts";
import { decoded, type View, withUrl } from "./decoded.worker.ts";
import { encoded, rewritePlainly } from "./encoded.worker.ts";
import { withOwnSite } from "./plain-fetch.worker.ts";
import { poolBindings, pooled } from "./pooled-fetch.worker.ts";

export interface Handler {
  fetch(request: Request, env: Environment, ctx: ExecutionContext): Response | Promise<Response>;
}

export interface Meridian extends Handler {
  /** Only in the local run: the request as Cloudflare would hand it to a Worker. */
  asOnPlatform?(request: Request, env: Environment): Promise<Request>;
  /** Only in the local run: the request, if one of the team's Durable Objects sent it with `meridian.fetch`. */
  fromOwnObject?(request: Request, env: Environment): Promise<Request | undefined>;
}

/** What own code needs of "cloudflare:workers". The joined script passes it in, so that tests can run on Node. */
export interface Platform extends Pick<ExecutionContext, "exports" | "waitUntil"> {
  readonly env: Environment;
}

/** A visitor's request, and the calls of `meridian.fetch` that the team's code has made for it. */
export interface Visit {
  readonly request: Request;
  /** The visitor's Accept-Encoding, before the team's code could change it. */
  readonly encodings: string | null;
  readonly env: Environment;
  readonly ctx: ExecutionContext;
  readonly calls: { readonly request: Request; readonly response: Response; readonly view: View | undefined }[];
}

/**
 * The visitor's request that the team's code is handling; undefined inside Meridian. `ctx` cannot serve as its key,
 * because tracing libraries wrap `ctx`.
 */
export const visits = new AsyncLocalStorage<Visit | undefined>();

/** The headers that say who and where a visitor is, on the platform and in the local run. */
const VISITOR_HEADERS = ["cf-connecting-ip", CLIENT_HEADER, DATA_CENTRE_HEADER, "meridian-from"];

/**
 * Wraps Meridian for the team's code, and patches the global `fetch`. If that code decompresses bodies itself,
 * `ownEncodings` lists the Accept-Encoding values in its source.
 */
export function forOwnCode(meridian: Meridian, platform: Platform, ownEncodings?: readonly string[]): Handler {
  async function call(request: Request, env: Environment, ctx: ExecutionContext, body: "plain" | "encoded") {
    const visit = visits.getStore();
    const placed = withTrueLength(visit === undefined ? request : ofVisitor(request, visit.request));
    const response = await visits.run(undefined, () => meridian.fetch(placed, env, ctx));
    const view = body === "encoded" ? encoded(response) : decoded(response, after);
    visit?.calls.push({ request, response, view });
    return withUrl(view?.shown ?? response, request);
  }
  poolBindings(platform.env);
  globalThis.fetch = withOwnSite(pooled(globalThis.fetch), () => {
    const visit = visits.getStore();
    if (visit === undefined) return undefined;
    const throughMeridian = (request: Request): Promise<Response> => call(request, visit.env, visit.ctx, "plain");
    return { url: visit.request.url, isDeployed: meridian.asOnPlatform === undefined, throughMeridian };
  });
  if (ownEncodings !== undefined) rewritePlainly();
  return {
    async fetch(input: RequestInfo | URL, given: Environment, ctx: ExecutionContext) {
      // Use the real `env` instead of a tracing library's proxy, which is made for one request. Meridian keeps bindings
      // for longer, and reads absent ones.
      const env = types.isProxy(given) ? (visits.getStore()?.env ?? platform.env) : given;
      if (env?.CLUSTER_KEY === undefined && env?.SHARD === undefined)
        throw new TypeError(
          "meridian.fetch takes the handler's arguments: meridian.fetch(new Request(url, init), env, ctx)",
        );
      const request = input instanceof Request ? input : new Request(input);
      return call(request, env, ctx, ownEncodings && choosesEncoding(request, ownEncodings) ? "encoded" : "plain");
    },
  };
}

/** Whether the team's code has set this request's Accept-Encoding, even if the visitor sent the same value. */
function choosesEncoding(request: Request, ownEncodings: readonly string[]): boolean {
  const [visit, encodings] = [visits.getStore(), request.headers.get("accept-encoding")];
  if (encodings === null) return false;
  return encodings !== visit?.encodings || (request !== visit.request && ownEncodings.includes(encodings));
}

/**
 * Adds the visitor's address and place to a request that the code has created, such as `new
 * Request("https://shop.example/menu")`. Without them it would go to a far region, and fail an access rule.
 */
function ofVisitor(request: Request, visitor: Request): Request {
  if (request === visitor || (request.cf?.colo !== undefined && request.headers.has("cf-connecting-ip")))
    return request;
  const placed = new Request(request, { cf: { ...visitor.cf, ...request.cf } });
  for (const name of VISITOR_HEADERS) {
    const value = placed.headers.get(name) ?? visitor.headers.get(name);
    if (value !== null) placed.headers.set(name, value);
  }
  return placed;
}

/**
 * The property by which workerd shows how many bytes a stream has left, if it knows that. Its own `fetch` sends that
 * number, whatever the request's headers say.
 */
const STREAM_LENGTH = Object.getOwnPropertySymbols(ReadableStream.prototype).find(
  (key) => key.description === "length",
);

/** Corrects `Content-Length`, which `new Request(request, { body })` copies from the visitor's request. */
function withTrueLength(request: Request): Request {
  const length: unknown = STREAM_LENGTH && request.body && Reflect.get(request.body, STREAM_LENGTH);
  if (typeof length !== "bigint" || request.headers.get("content-length") === `${length}`) return request;
  const corrected = new Request(request);
  corrected.headers.set("content-length", `${length}`);
  return corrected;
}
