// The types of "meridian/worker". They must fit both an `Env` that extends `Environment`, and the one that
// `wrangler types` writes, which has no index signatures and describes Meridian's own bindings in its own way.

import type { Environment as Bindings } from "../../config/rpc/environment.worker.ts";
import type { AttemptContext, Hook } from "../../origin/transport/own-code.worker.ts";

/** Meridian's bindings. Extend it with your own. */
export interface Environment extends Bindings {
  /** The binding that leads to an origin, such as ORIGIN_SHOP, or a secret of yours such as ORIGIN_KEY. */
  // biome-ignore lint/suspicious/noExplicitAny: only `any` both admits a member of every type and lets code use one
  readonly [name: `${"ORIGIN" | "PEER"}_${string}`]: any;
}

export interface FetchOriginContext<Env = Environment> extends AttemptContext<Env> {
  /** As in a `fetch` handler, for libraries that need one. Its `passThroughOnException` does nothing. */
  readonly ctx: ExecutionContext;
}

/**
 * Runs around every attempt at an origin. The cache treats its result as the origin's response. `next` sends a request
 * to any path of that origin, and rejects if the origin cannot be reached.
 */
export type FetchOrigin<Env = Environment> = Hook<FetchOriginContext<Env>>;

/** The default export of meridian.worker.ts: `export default { ... } satisfies MeridianHandler<Env>`. */
export interface MeridianHandler<Env = Environment, QueueMessage = unknown> extends ExportedHandler<Env, QueueMessage> {
  fetchOrigin?: FetchOrigin<Env>;
}

/** The cache, as your code calls it. */
export interface Meridian {
  /** `env` and `ctx` are those of your handler. */
  fetch(request: RequestInfo | URL, env: object, ctx: Pick<ExecutionContext, "waitUntil">): Promise<Response>;
  /** This overload must be last, because TypeScript's `Parameters` sees only the last one. */
  fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response>;
}
