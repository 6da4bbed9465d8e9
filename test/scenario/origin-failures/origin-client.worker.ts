// A Worker that only sends requests to an origin, from a Durable Object like a shield. It returns the client's result
// as JSON, forwards the body (`/through/...`), or abandons it (`/forget/...`). The configuration comes from the
// environment.

import { DurableObject } from "cloudflare:workers";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { timersOfObject } from "../../../config/runtime/time/timers.worker.ts";
import { streamOf } from "../../../edge/tier/message.worker.ts";
import { createOriginClient, type WorkerOriginClient } from "../../../origin/transport/fetch.worker.ts";

interface Env extends Environment {
  readonly CLIENT: DurableObjectNamespace<ClientObject>;
  /** The origin's configuration: JSON with all defaults filled in. */
  readonly ORIGIN: string;
}

const PASSED_ON = /^(?:x-|accept-encoding$|content-length$|upgrade$)/;

export class ClientObject extends DurableObject<Env> {
  readonly #client: WorkerOriginClient;
  readonly #counts: Record<string, number> = {};

  constructor(state: DurableObjectState, env: Env) {
    super(state, env);
    this.#client = createOriginClient(env, "shop", JSON.parse(env.ORIGIN), {
      after: timersOfObject().after,
      count: (metric) => {
        this.#counts[metric] = (this.#counts[metric] ?? 0) + 1;
      },
    });
  }

  override async fetch(request: Request): Promise<Response> {
    const url = new URL(request.url);
    if (url.pathname === "/state") return Response.json({ ...this.#client.state, counts: this.#counts });
    const outcome = await this.#client.request({
      method: request.method,
      path: url.pathname.replace(/^\/(?:through|forget)/, "") + url.search,
      headers: [...request.headers].filter(([name]) => PASSED_ON.test(name)),
      body: request.body,
      clientHost: request.headers.get("x-client-host") ?? undefined,
      signal: request.signal,
    });
    if (outcome.kind === "failure") return Response.json(outcome, { status: outcome.status });
    const { body: source, socket, ...head } = outcome;
    const body = source && streamOf({ kind: "stream", length: undefined, open: () => source }, request);
    if (socket !== undefined) return new Response(null, { status: 101, webSocket: socket });
    if (url.pathname.startsWith("/through/")) return new Response(body, { status: outcome.status });
    if (url.pathname.startsWith("/forget/")) return Response.json(head);
    const read = await new Response(body).text().then(
      (text) => ({ text }),
      (error: Error) => ({ bodyError: error.message }),
    );
    return Response.json({ ...head, ...read });
  }
}

export default {
  // One object for each test, so that no breaker counts another test's failures.
  fetch: (request, env) => env.CLIENT.getByName(request.headers.get("x-test") ?? "").fetch(request),
} satisfies ExportedHandler<Env>;
