// The control plane as the edge's entry mounts it: its Durable Object classes, and the control API. **Decided: their
// code is evaluated when it is first used.** Every isolate evaluates the script before it responds, and a client waits
// for that. The API's and the hubs' schemas would take most of that time, and a client's request needs none of them.
// test/tidy/bundle-rules.ts keeps them out of the start.

import { DurableObject } from "cloudflare:workers";
import type { Environment } from "../config/rpc/environment.worker.ts";
import type { EdgePorts } from "./api/serve.worker.ts";

/** The methods of a lazily loaded Durable Object. */
export interface ObjectImplementation {
  fetch(request: Request): Promise<Response>;
  alarm?(): Promise<void>;
}
type ObjectClass = new (
  ctx: DurableObjectState,
  env: Environment,
) => Required<ObjectImplementation> & DurableObject<Environment>;
type LoadImplementation = (
  name: string | undefined,
) => Promise<new (ctx: DurableObjectState, env: Environment) => ObjectImplementation>;

/** A Durable Object class whose implementation is loaded when the platform creates an object of it. */
export const loadedWhenCreated = (load: LoadImplementation): ObjectClass =>
  class extends DurableObject<Environment> {
    #object!: ObjectImplementation;

    constructor(ctx: DurableObjectState, env: Environment) {
      super(ctx, env);
      // Requests and alarms wait until loading is done. If it fails, they get the error, and the next one creates the
      // object again.
      ctx.blockConcurrencyWhile(async () => {
        const Class = await load(ctx.id.name);
        this.#object = new Class(ctx, env);
      });
    }

    override fetch(request: Request): Promise<Response> {
      return this.#object.fetch(request);
    }

    override async alarm(): Promise<void> {
      await this.#object.alarm?.();
    }
  };

export const Hub = loadedWhenCreated(async () => (await import("./hub/hub.worker.ts")).Hub);
/**
 * Loads the meter's implementation. `edge/worker.ts` defines the Durable Object class, which also runs `meridian
 * doctor`'s probes and refills' fetches.
 */
export const loadMeter: LoadImplementation = async () => (await import("./meter/meter.worker.ts")).Meter;

/**
 * Responds to a request to the control API. `edge` is retained for later requests of the same environment, so it must
 * not refer to the current request.
 */
export async function controlFetch(
  request: Request,
  env: Environment,
  ctx: ExecutionContext,
  edge: EdgePorts,
): Promise<Response> {
  const api = await import("./api/serve.worker.ts");
  return api.controlFetch(request, env, ctx, edge);
}
