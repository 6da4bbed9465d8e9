// The deployed script on virtual time, with what only these stories need: prefetching, own code, and restarts.

import type { Loaded, ObjectClass, StartIsolate } from "../isolate.node.ts";
import { replaceModule, scriptOf } from "../isolate.node.ts";
import { ZLIB_IN_THIS_THREAD } from "./zlib.node.ts";

replaceModule("node:zlib", ZLIB_IN_THIS_THREAD);

type Fetch = (request: Request) => Promise<Response>;

/** A meridian.worker.ts. Its `fetch` gets `meridian.fetch` as an argument. */
export interface OwnCode {
  readonly fetch?: (request: Request, fromCache: Fetch) => Promise<Response>;
  readonly fetchOrigin?: (request: Request, next: Fetch, context: never) => Response | Promise<Response>;
}

interface Handler {
  fetch(request: Request, env: object, ctx?: object): Promise<Response>;
}

interface MoreExports {
  prefetchUrl(env: object, query: object, recordOf: () => undefined): Promise<unknown>;
  forOwnCode(meridian: Handler, platform: object): Handler;
  inFrontOf(meridian: Handler, imported: Handler, own: object, platform: object): Handler;
}

const ignore = (): undefined => undefined;

export const plainScript = await scriptOf();

/** Slower to start, so only the stories that need it use it. */
export const fullScript = await scriptOf<MoreExports>(
  undefined,
  `export { prefetchUrl } from "./edge/tools/prefetch.worker.ts";
   export { forOwnCode } from "./edge/own-code/for-own-code.worker.ts";
   export { inFrontOf } from "./edge/own-code/own-worker.worker.ts";`,
);

/** Joins own code with the script, as a deployment does. */
export const scriptWith =
  ({ fetch, fetchOrigin }: OwnCode): StartIsolate =>
  (around) => {
    const script = fullScript(around);
    const platform = { env: {}, waitUntil: ignore };
    const meridian: Handler = { fetch: (request, env) => script.serve(request, env, ignore, ignore) };
    const imported = script.forOwnCode(meridian, platform);
    const own = {
      fetch:
        fetch && ((request: Request, env: object) => fetch(request, (subrequest) => imported.fetch(subrequest, env))),
      fetchOrigin,
    };
    const worker = script.inFrontOf(meridian, imported, own, platform);
    return { ...script, serve: (request, env) => worker.fetch(request, env, platform) };
  };

/** Whenever `deployment` returns another number, each object gets a new isolate and keeps its disk. */
export const restartable =
  (start: StartIsolate, deployment: () => number): StartIsolate =>
  (around) => {
    const isolates: Loaded[] = [];
    const isolate = (): Loaded => (isolates[deployment()] ??= start(around));
    const restarting = (name: "Shard" | "Hub" | "Meter"): ObjectClass =>
      class {
        readonly #current: () => InstanceType<ObjectClass>;
        constructor(ctx: object, env: object) {
          const objects: InstanceType<ObjectClass>[] = [];
          this.#current = () => (objects[deployment()] ??= new (isolate()[name])(ctx, env));
        }
        fetch = (request: Request) => this.#current().fetch(request);
        alarm = async () => this.#current().alarm?.();
      };
    const serve: Loaded["serve"] = (...args) => isolate().serve(...args);
    return { serve, Shard: restarting("Shard"), Hub: restarting("Hub"), Meter: restarting("Meter") };
  };

/** As in workerd, a request has `cf`, and may have a streamed body without saying so. */
export class WorkerRequest extends Request {
  readonly cf: unknown;
  constructor(input: Request | string | URL, init?: RequestInit & { readonly cf?: unknown }) {
    super(input, init?.body instanceof ReadableStream && !("url" in init) ? { ...init, duplex: "half" } : init);
    this.cf = init?.cf ?? (input as WorkerRequest).cf;
  }
}
