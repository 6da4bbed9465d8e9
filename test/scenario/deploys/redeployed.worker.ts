// The deployed script, which can be deployed again while it serves clients, as on the platform: `/deploy/edge` sends
// new requests to the next release, and `/deploy/objects` resets all objects, whose next instances are of that release.
// Each release is a copy of the script with memory and a configuration of its own. Requests that the old edge has begun
// end there.

import { DurableObject } from "cloudflare:workers";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import type edge from "../../../edge/worker.ts";
import type { Hub as RealHub, Meter as RealMeter, Shard as RealShard } from "../../../edge/worker.ts";

interface Release {
  readonly default: typeof edge;
  readonly Hub: typeof RealHub;
  readonly Meter: typeof RealMeter;
  readonly Shard: typeof RealShard;
}

/** The names of the releases' modules; the bundler must not follow them. */
const NAMES: readonly string[] = ["./release-0.js", "./release-1.js"];
const releases: readonly Release[] = await Promise.all(NAMES.map((name) => import(name)));
/** The current release of each part, by its number. */
const current = { edge: 0, objects: 0 };

function release(number: number): Release {
  const found = releases[number];
  if (found === undefined) throw new Error("there are no more releases to deploy");
  return found;
}

const environments = new Map<number, Environment>();

/** The bindings of that release, with its own configuration. */
function bindings(number: number, env: Environment): Environment {
  const configurations = JSON.parse(env.MERIDIAN_CONFIG ?? "[]") as string[];
  const found = environments.get(number) ?? { ...env, MERIDIAN_CONFIG: configurations[number] };
  environments.set(number, found);
  return found;
}

/** The objects that have run, by class and name. */
const started = new Set<string>();
const RESET = "/reset-by-a-deploy";

/** An object of the current release, until it is reset. */
function deployed(kind: "Hub" | "Meter" | "Shard") {
  return class extends DurableObject<Environment> {
    readonly #object: { fetch(request: Request): Promise<Response>; alarm?(): void | Promise<void> };

    constructor(ctx: DurableObjectState, env: Environment) {
      super(ctx, env);
      this.#object = new (release(current.objects)[kind])(ctx, bindings(current.objects, env));
      started.add(`${kind.toUpperCase()} ${ctx.id.name}`);
    }

    override async fetch(request: Request): Promise<Response> {
      if (new URL(request.url).pathname === RESET) this.ctx.abort("Durable Object reset because its code was updated.");
      return this.#object.fetch(request);
    }

    override async alarm(): Promise<void> {
      await this.#object.alarm?.();
    }
  };
}

export const Hub = deployed("Hub");
export const Meter = deployed("Meter");
export const Shard = deployed("Shard");

async function resetObjects(env: Environment): Promise<Response> {
  current.objects += 1;
  const resets = [...started].map((object) => {
    const [kind, name] = object.split(" ") as ["HUB" | "METER" | "SHARD", string];
    return env[kind].getByName(name).fetch(`https://node${RESET}`);
  });
  const ended = await Promise.allSettled(resets);
  return Response.json({ reset: ended.filter(({ status }) => status === "rejected").length });
}

export default {
  async fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    const { pathname } = new URL(request.url);
    if (pathname === "/deploy/objects") return resetObjects(env);
    if (pathname === "/deploy/edge") {
      current.edge = current.objects + 1;
      return new Response("done\n");
    }
    // For a while, some data centres still have the old edge.
    const number = request.headers.has("at-an-old-edge") ? 0 : current.edge;
    return release(number).default.fetch(request as never, bindings(number, env), ctx) as Promise<Response>;
  },
};
