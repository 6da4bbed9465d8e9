// A *fetcher* sends reads for a shard that has no free connection (pool.ts). It is a Durable Object without storage.
// A response stops counting against the platform's limit when its headers have arrived. So no call to a fetcher waits:
//
//     shard ── POST /send ──> fetcher ──> origin or shield
//           <─ 202 at once; its body has a heartbeat, and ends when the response's headers have arrived
//           ── GET /take ───> fetcher
//           <─ the response
//
// Invariant: the shard gets what its own `fetch` would have given it, or can tell that the fetcher has failed.

import { PLATFORM_CALL_DEPTH } from "../../config/rpc/call-depth.ts";
import { NODE_URL } from "../../config/rpc/call-node.worker.ts";
import { boundAs, type Environment } from "../../config/rpc/environment.worker.ts";
import { NodeObject } from "../../config/rpc/node-object.worker.ts";
import { nodesOf } from "../../config/rpc/nodes.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { now, within } from "../../config/runtime/time/timers.worker.ts";
import { millis } from "../../config/runtime/units.ts";
import { bindingOf } from "../bucket/bucket.worker.ts";
import { failureOfStatus } from "../failure.ts";

/** A fetcher has failed if a call to it, or its next heartbeat, takes this long. */
const SILENT_MILLIS = 4_000;
const HEARTBEAT_MILLIS = millis(SILENT_MILLIS / 4);
/** How long a fetcher holds a response for its shard, which may have been reset. */
const UNTAKEN_MILLIS = millis(10_000);
/** Marks all that `/take` gives. Its value is a `Result`. */
const RESULT_HEADER = "meridian-internal-fetched";
/** An object of an earlier release, as in a gradual deployment, responds with 404 instead. */
const ACCEPTED = 202;

/** Where a request goes: to a shard, to a binding, or else to the URL's server. */
export interface Target {
  readonly url: string;
  /** The origin and the host for which the request is sent. */
  readonly site?: string;
  readonly shard?: { readonly region: RegionId; readonly shard: number };
  readonly binding?: string | undefined;
}

/** An order travels as a body, because the platform's logs would show cookies and secrets in a header of another name. */
interface Order {
  readonly target: Target;
  readonly init: RequestInit;
  /** A query's bytes, in base 64. */
  readonly content: string | undefined;
  /** After this, the shard may give up and send the request elsewhere. A link that works once would be spent twice. */
  readonly until: number;
}

/** What a response loses between objects, or the members of the error with which the fetch has failed. */
interface Result {
  readonly redirectedTo?: string | undefined;
  readonly thrown?: object;
}

/** Sends a request on one of this object's own connections. */
export async function sendFromHere(env: Environment, target: Target, init: RequestInit): Promise<Response> {
  const { url, shard, binding } = target;
  if (shard !== undefined) return nodesOf(env).shard(shard.region, shard.shard).fetch(url, init);
  if (binding === undefined) return fetch(url, init);
  const bound = bindingOf(boundAs(env, binding) as Parameters<typeof bindingOf>[0]);
  if (bound === undefined) throw new Error(`${binding} is not bound`);
  return bound.fetch(url, init);
}

/** A shard's calls to one of its fetchers. */
export class FetcherClient {
  readonly #node: Node;
  readonly #after: After;

  constructor(node: Node, after: After) {
    this.#node = node;
    this.#after = after;
  }

  async start(): Promise<boolean> {
    const response = await this.#call("/start").catch(() => undefined);
    return response?.status === ACCEPTED;
  }

  /** Like `fetch`, but resolves to undefined if the fetcher has failed. */
  async send(target: Target, init: RequestInit): Promise<Response | undefined> {
    const taken = await this.#take(target, init).catch(() => undefined);
    return taken?.headers.has(RESULT_HEADER) ? unwrapped(taken, target, init) : undefined;
  }

  async #take(target: Target, { body, signal, ...init }: RequestInit): Promise<Response | undefined> {
    const id = crypto.randomUUID();
    const order: Order = {
      target,
      init: { ...init, headers: [...new Headers(init.headers)] },
      content: body ? (body as Uint8Array).toBase64() : undefined,
      until: now() + SILENT_MILLIS / 2,
    };
    const accepted = await this.#call(`/send?${id}`, { method: "POST", body: JSON.stringify(order), signal });
    const heartbeats = accepted.body?.getReader();
    if (heartbeats === undefined || accepted.status !== ACCEPTED) return void heartbeats?.cancel();
    // Cancelling ends the wait for the next heartbeat. The fetcher then fails at `/take`, unless it has the response.
    const hasEnded = async (silence: AbortSignal): Promise<boolean> => {
      silence.addEventListener("abort", () => void heartbeats.cancel().catch(() => undefined));
      return (await heartbeats.read()).done;
    };
    while (!(await within(this.#after, SILENT_MILLIS, hasEnded)));
    // The response to a HEAD has a length but no body, so a GET would find it cut short.
    const method = init.method === "HEAD" ? "HEAD" : "GET";
    return this.#call(`/take?${id}`, { method, redirect: "manual", encodeResponseBody: "manual", signal });
  }

  #call(path: string, { signal, ...init }: RequestInit = {}): Promise<Response> {
    return within(this.#after, SILENT_MILLIS, (late) =>
      this.#node.fetch(`${NODE_URL}${path}`, { ...init, signal: signal ? AbortSignal.any([signal, late]) : late }),
    );
  }
}

export class Fetcher extends NodeObject {
  /** The responses that the shard has not taken yet. Each function hands its response out, once. */
  readonly #arrived = new Map<string, () => Response>();

  constructor(ctx: DurableObjectState, env: Environment) {
    // The shard limits the depth of its calls. To wait for an alarm instead, a fetcher would have to write.
    super(ctx, env, PLATFORM_CALL_DEPTH);
  }

  protected override async respond(request: Request): Promise<Response> {
    const { pathname, search: id } = new URL(request.url);
    if (pathname === "/start") return new Response(null, { status: ACCEPTED });
    if (pathname === "/take") return this.#arrived.get(id)?.() ?? new Response(null, { status: 404 });
    const { target, init, content, until } = await request.json<Order>();
    // mutant: late-orders-are-sent
    if (now() > until) return new Response(null, { status: 408 });
    // In a gradual deployment, the shard may have a binding that this object lacks.
    if (target.binding && !boundAs(this.env, target.binding)) return new Response(null, { status: 501 });
    const body = content === undefined ? null : Uint8Array.fromBase64(content);
    // `request.signal` does not fire once the order is accepted. A shard that gives up cancels the heartbeats.
    const sending = new AbortController();
    const held = sendFromHere(this.env, target, { ...init, body, signal: sending.signal })
      .then(wrapped)
      .catch(failure)
      .then((response) => this.#hold(id, response));
    return new Response(
      this.#heartbeatsUntil(held, () => sending.abort()),
      { status: ACCEPTED },
    );
  }

  /** `giveUp` is called if the shard stops listening before the end. */
  #heartbeatsUntil(end: Promise<void>, giveUp: () => void): ReadableStream<Uint8Array> {
    let stop: () => void;
    let hasEnded = false;
    const beatLater = (controller: ReadableStreamDefaultController<Uint8Array>): void => {
      stop = this.after(HEARTBEAT_MILLIS, () => {
        controller.enqueue(Uint8Array.of(0));
        beatLater(controller);
      });
    };
    return new ReadableStream({
      async start(controller) {
        beatLater(controller);
        await end;
        hasEnded = true;
        stop();
        controller.close();
      },
      cancel() {
        stop();
        if (!hasEnded) giveUp();
      },
    });
  }

  #hold(id: string, response: Response): void {
    const stopTimer = this.after(UNTAKEN_MILLIS, () => void this.#arrived.get(id)?.().body?.cancel());
    this.#arrived.set(id, () => {
      stopTimer();
      this.#arrived.delete(id);
      return response;
    });
  }
}

const encoded = (result: Result): string => encodeURIComponent(JSON.stringify(result));

function wrapped({ body, status, statusText, headers, url, redirected }: Response): Response {
  // The runtime can pass on no response with such a status.
  if (status === 101 || failureOfStatus(status) === "http_protocol_error") {
    void body?.cancel();
    throw new Error("invalid HTTP response");
  }
  const marked = new Headers(headers);
  marked.set(RESULT_HEADER, encoded({ redirectedTo: redirected ? url : undefined }));
  return new Response(body, { status, statusText, headers: marked, encodeBody: "manual" });
}

function failure(error: Error): Response {
  const headers = { [RESULT_HEADER]: encoded({ thrown: { ...error, name: error.name, message: error.message } }) };
  return new Response(null, { status: 502, headers });
}

/** The response that the fetcher got. Throws the error with which its fetch has failed. */
function unwrapped({ body, status, statusText, headers }: Response, target: Target, init: RequestInit): Response {
  const { thrown, redirectedTo }: Result = JSON.parse(decodeURIComponent(`${headers.get(RESULT_HEADER)}`));
  if (thrown) throw Object.assign(new Error(), thrown);
  const own = new Headers(headers);
  own.delete(RESULT_HEADER);
  const encodeBody = init.encodeResponseBody ?? "automatic";
  return Object.defineProperties(new Response(body, { status, statusText, headers: own, encodeBody }), {
    url: { value: redirectedTo ?? target.url, configurable: true },
    redirected: { value: redirectedTo !== undefined, configurable: true },
  });
}
