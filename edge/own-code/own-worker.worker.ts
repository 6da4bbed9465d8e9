// Joins a team's meridian.worker.ts with Meridian. The bundler calls `forOwnCode` for the team's import of
// "meridian/worker", and `inFrontOf` for the script's default export. The team's `fetch` gets only the sites' requests:
// the control API has its own port in the local run, so a login that hid it would go unnoticed until the deployment.

import { AsyncLocalStorage } from "node:async_hooks";
import { log } from "../../config/runtime/log.worker.ts";
import { CLIENT_FIELD } from "../../config/runtime/node/client-assertion.ts";
import { DATA_CENTRE_FIELD } from "../../config/runtime/node/emulated-edges.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { after } from "../../config/runtime/node/timers.worker.ts";
import { type FetchOrigin, useOwnCode } from "../../origin/own-code.worker.ts";
import { isForControlHost } from "../serve/control-host.worker.ts";
import { isOwnRequest } from "../serve/own-requests.worker.ts";
import { decoded, type View, withBody, withUrl } from "./decoded.worker.ts";
import { encoded, rewritePlainly } from "./encoded.worker.ts";
import { assertResponse, logFault } from "./fault.worker.ts";
import { throughHook } from "./fetch-origin.worker.ts";
import { withOwnSite } from "./plain-fetch.worker.ts";

interface Handler {
  fetch(request: Request, env: Environment, ctx: ExecutionContext): Response | Promise<Response>;
}

interface Meridian extends Handler {
  /** Only in the local run: the request as Cloudflare would hand it to a Worker. */
  asOnPlatform?(request: Request, env: Environment): Promise<Request>;
  /** Only there too: the request that one of the team's Durable Objects has given to `meridian.fetch`, if it is one. */
  fromOwnObject?(request: Request, env: Environment): Promise<Request | undefined>;
}

interface OwnWorker extends Partial<Handler> {
  readonly fetchOrigin?: FetchOrigin;
}

/** A class that extends WorkerEntrypoint. */
type OwnClass = new (ctx: ExecutionContext, env: Environment) => OwnInstance;

interface OwnInstance {
  readonly ctx: ExecutionContext;
  readonly env: Environment;
  fetch?(request: Request): Response | Promise<Response>;
  fetchOrigin?(...asked: Parameters<FetchOrigin>): ReturnType<FetchOrigin>;
}

/** A visitor's request, and the calls of `meridian.fetch` that the team's code has made for it. */
interface Visit {
  readonly request: Request;
  /** Its Accept-Encoding, before the code could change it. */
  readonly codings: string | null;
  readonly env: Environment;
  readonly ctx: ExecutionContext;
  readonly calls: { readonly request: Request; readonly response: Response; readonly view: View | undefined }[];
}

/** Not found by `ctx`, because libraries for tracing pass on a wrapper of it. Meridian's own code runs outside. */
const visits = new AsyncLocalStorage<Visit | undefined>();

/** The fields that say who and where a visitor is, on the platform and in the local run. */
const VISITOR_FIELDS = ["cf-connecting-ip", CLIENT_FIELD, DATA_CENTRE_FIELD, "meridian-from"];

/**
 * Meridian as the team's code calls it, also by a plain `fetch`. `ownCodings` is given if that code has a decoder of its
 * own, and lists the values of Accept-Encoding that are written in it.
 */
export function forOwnCode(meridian: Meridian, ownCodings?: readonly string[]): Handler {
  async function call(request: Request, env: Environment, ctx: ExecutionContext, body: "plain" | "encoded") {
    const visit = visits.getStore();
    const placed = visit === undefined ? request : ofVisitor(request, visit.request);
    const response = await visits.run(undefined, () => meridian.fetch(placed, env, ctx));
    const view = body === "encoded" ? encoded(response) : decoded(response, after);
    visit?.calls.push({ request, response, view });
    return withUrl(view?.shown ?? response, request);
  }
  globalThis.fetch = withOwnSite(globalThis.fetch, () => {
    const visit = visits.getStore();
    if (visit === undefined) return undefined;
    const throughMeridian = (request: Request): Promise<Response> => call(request, visit.env, visit.ctx, "plain");
    return { url: visit.request.url, isDeployed: meridian.asOnPlatform === undefined, throughMeridian };
  });
  if (ownCodings !== undefined) rewritePlainly();
  return {
    async fetch(asked: RequestInfo | URL, env: Environment, ctx: ExecutionContext) {
      if (env?.CLUSTER_KEY === undefined && env?.SHARD === undefined)
        throw new TypeError(
          "meridian.fetch takes the handler's arguments: meridian.fetch(new Request(url, init), env, ctx)",
        );
      const request = asked instanceof Request ? asked : new Request(asked);
      return call(request, env, ctx, ownCodings && choosesCoding(request, ownCodings) ? "encoded" : "plain");
    },
  };
}

/** Whether the code has set this request's Accept-Encoding. A visitor may send the very same value. */
function choosesCoding(request: Request, ownCodings: readonly string[]): boolean {
  const [visit, codings] = [visits.getStore(), request.headers.get("accept-encoding")];
  if (codings === null) return false;
  return codings !== visit?.codings || (request !== visit.request && ownCodings.includes(codings));
}

/** `new Request("https://shop.example/menu")` has no visitor. It would go to a far region, and fail an access rule. */
function ofVisitor(request: Request, visitor: Request): Request {
  if (request === visitor || (request.cf?.colo !== undefined && request.headers.has("cf-connecting-ip")))
    return request;
  const placed = new Request(request, { cf: { ...visitor.cf, ...request.cf } });
  for (const name of VISITOR_FIELDS) {
    const value = placed.headers.get(name) ?? visitor.headers.get(name);
    if (value !== null) placed.headers.set(name, value);
  }
  return placed;
}

/** The script's default export, with all of `own`'s other handlers. `imported` is the result of `forOwnCode`. */
export function inFrontOf(
  meridian: Meridian,
  imported: Handler,
  own: OwnWorker | OwnClass | undefined,
): Handler | OwnClass {
  if (isClass(own)) return subclassOf(own, meridian);
  // A router such as itty-router answers every unknown property with a function, so only one that exists counts.
  const fetchOrigin = "fetchOrigin" in Object(own) ? own?.fetchOrigin : undefined;
  const given = [own?.fetch, fetchOrigin].filter((handler) => handler !== undefined);
  if (own === undefined || given.length === 0 || given.some((handler) => typeof handler !== "function")) {
    throw new TypeError(
      "the default export of meridian.worker.ts must be an object with a fetch method, a fetchOrigin method or both",
    );
  }
  const { fetchOrigin: _, ...others } = own;
  const handle = own.fetch === imported.fetch ? undefined : own.fetch?.bind(own);
  register(handle, fetchOrigin?.bind(own));
  return { ...others, fetch: (request, env, ctx) => answer(handle, meridian, request, env, ctx) };
}

const isClass = (own: unknown): own is OwnClass =>
  typeof own === "function" && !("fetch" in own) && Boolean(own.prototype?.fetch ?? own.prototype?.fetchOrigin);

function subclassOf(Own: OwnClass, meridian: Meridian): OwnClass {
  const { fetch: handle, fetchOrigin }: OwnInstance = Own.prototype;
  register(
    handle,
    fetchOrigin &&
      ((request, next, context) => fetchOrigin.call(new Own(context.ctx, context.env), request, next, context)),
  );
  return class extends Own {
    override fetch(request: Request): Response | Promise<Response> {
      return answer(handle?.bind(this), meridian, request, this.env, this.ctx);
    }
  };
}

function register(handle: object | undefined, hook: FetchOrigin | undefined): void {
  useOwnCode({
    handlers: [...(handle ? ["fetch" as const] : []), ...(hook ? ["fetchOrigin" as const] : [])],
    aroundOrigin: hook && ((attempt) => throughHook(hook, attempt)),
  });
}

const answer = (
  handle: Handler["fetch"] | undefined,
  meridian: Meridian,
  ...[request, env, ctx]: Parameters<Handler["fetch"]>
): Response | Promise<Response> =>
  handle === undefined || isOwnRequest(request) || isForControlHost(request, env)
    ? meridian.fetch(request, env, ctx)
    : answerVisitor(handle, meridian, request, env, ctx);

async function answerVisitor(
  handle: Handler["fetch"],
  meridian: Meridian,
  ...[sent, env, ctx]: Parameters<Handler["fetch"]>
): Promise<Response> {
  const { asOnPlatform, fromOwnObject } = meridian;
  const ofObject = fromOwnObject && (await fromOwnObject(sent, env));
  if (ofObject !== undefined) return meridian.fetch(ofObject, env, ctx);
  const request = asOnPlatform ? await asOnPlatform(sent, env) : sent;
  const visit: Visit = { request, codings: request.headers.get("accept-encoding"), env, ctx, calls: [] };
  try {
    const result = await visits.run(visit, () => handle(visit.request, env, ctx));
    assertResponse(result);
    if (asOnPlatform) warnOfChangedUrl(visit, result);
    return forVisitor(visit, result);
  } catch (fault) {
    // Cloudflare reports an exception by itself, and `ctx.passThroughOnException` needs it.
    if (!asOnPlatform) throw fault;
    logFault("fetch", fault);
    return new Response("meridian.worker.ts has thrown an exception. See Meridian's output.\n", { status: 500 });
  } finally {
    // A stream refers to its visit. The runtime would keep that cycle until a full garbage collection.
    visit.calls.length = 0;
  }
}

function forVisitor({ calls }: Visit, result: Response): Response {
  const unread = calls.find(({ view }) => view !== undefined && view.body === result.body)?.view;
  if (unread !== undefined) return unread.restore(result);
  // A range of a compressed body cannot be decoded, so the runtime must not compress it again.
  const isCodedPart = (response: Response): boolean =>
    response.status === 206 && response.headers.has("content-encoding");
  return isCodedPart(result) && calls.some(({ response }) => isCodedPart(response))
    ? withBody(result.body, result)
    : result;
}

let hasWarned = false;

/** Warns if a page was cached under another URL than the visitor's. Fragments that the code adds to it are not meant. */
function warnOfChangedUrl({ request, calls }: Visit, result: Response): void {
  if (hasWarned || request.method !== "GET" || calls.every((call) => call.request === request)) return;
  const idOf = ({ headers }: Response): string | null => headers.get("meridian-request-id");
  const pageOf = ({ url }: Request): string => new URL(url).href.replace(/^https?:/, "");
  const isPublic = (call: Visit["calls"][number]): boolean => pageOf(call.request) === pageOf(request);
  const page = calls.find(({ response }) => idOf(response) === idOf(result)) ?? calls.find(isPublic) ?? calls[0];
  if (page === undefined || isPublic(page)) return;
  hasWarned = true;
  const [asked, cached] = [request, page.request].map(({ url }) => url.replace(/\?.*/, "?..."));
  const problem =
    `meridian.worker.ts has changed ${asked} to ${cached} before the cache. A purge of the first URL will be complete ` +
    "and remove nothing. Purge the second, or change the path in fetchOrigin instead: docs/own-code.md";
  log("warn", "own code changed a URL", { problem });
}
