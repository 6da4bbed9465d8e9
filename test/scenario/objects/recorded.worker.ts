// The deployed script with lifted timeouts, which also records each request to a shard or hub, and lets one of them
// refuse requests as an overloaded object does on the platform, or keep a change waiting. Doors: `/recorded` returns
// and clears the record; `/overload/NAME`, `/hold/NAME` and `/relieve/NAME`; `/started` waits out the first start.

import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { configOf, nodesOf } from "../../../config/rpc/nodes.worker.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { HubState } from "../../../control-plane/hub/commands.ts";
import { coversAll } from "../../../control-plane/purge/vector.ts";
import { liftTimeouts } from "../../../edge/local/lift-timeouts.ts";
import edge, { Hub as RealHub, Shard as RealShard } from "../../../edge/worker.ts";

export { Meter } from "../../../edge/worker.ts";

liftTimeouts();

let requests: string[] = [];
const overloaded = new Set<string>();
const held = new Set<string>();

/** What a hub's heartbeat and a meter request on their own timers. */
const PERIODIC = ["/time", "/counts"];

function record(name: string | undefined, request: Request): void {
  const { pathname } = new URL(request.url);
  if (!PERIODIC.includes(pathname)) requests.push(`${name} ${pathname}`);
  // The runtime hands the error with these properties to the caller, as production does.
  if (overloaded.has(name ?? "")) throw Object.assign(new Error("Durable Object is overloaded."), { overloaded: true });
}

export class Hub extends RealHub {
  override async fetch(request: Request): Promise<Response> {
    record(this.ctx.id.name, request);
    return super.fetch(request);
  }
}

export class Shard extends RealShard {
  override async fetch(request: Request): Promise<Response> {
    const { name = "" } = this.ctx.id;
    record(name, request);
    // Another request releases it, whose promises and timers do not count here.
    while (held.has(name) && request.url.endsWith("/forget")) await scheduler.wait(5);
    return super.fetch(request);
  }
}

/** At the first start, hubs purge everything as they join. Resolves once each hub has all those purges. */
async function untilHubsAgree(env: Environment): Promise<void> {
  const hubs = regionsOf(configOf(env)).map(nodesOf(env).hub);
  const stateOf = async (hub) => (await (await hub.fetch("https://hub/state")).json()) as HubState;
  for (;;) {
    const states = await Promise.all(hubs.map(stateOf));
    if (states.every(({ joined, vector }) => joined && states.every((other) => coversAll(vector, other.vector))))
      return;
    await scheduler.wait(20);
  }
}

export default {
  async fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    const [, door, name = ""] = new URL(request.url).pathname.split("/");
    switch (door) {
      case "started":
        await untilHubsAgree(env);
        return new Response("done\n");
      case "recorded": {
        const recorded = requests;
        requests = [];
        return Response.json(recorded);
      }
      case "overload":
        overloaded.add(name);
        return new Response("done\n");
      case "hold":
        held.add(name);
        return new Response("done\n");
      case "relieve":
        overloaded.delete(name);
        held.delete(name);
        return new Response("done\n");
      default:
        return edge.fetch(request as never, env, ctx) as Promise<Response>;
    }
  },
};
