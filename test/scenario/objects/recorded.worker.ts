// The deployed script with lifted timeouts, which also records each request to a shard or hub, and lets one of them
// refuse requests as an overloaded object does on the platform, or keep a change waiting. Doors: `/recorded` returns
// and clears the record; `/overload/NAME`, `/hold/NAME` and `/relieve/NAME`.

import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { liftTimeouts } from "../../../edge/local/lift-timeouts.ts";
import edge, { Hub as RealHub, Shard as RealShard } from "../../../edge/worker.ts";

export { Meter } from "../../../edge/worker.ts";

liftTimeouts();

let requests: string[] = [];
const overloaded = new Set<string>();
const held = new Set<string>();

function record(name: string | undefined, request: Request): void {
  requests.push(`${name} ${new URL(request.url).pathname}`);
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

export default {
  async fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    const [, door, name = ""] = new URL(request.url).pathname.split("/");
    switch (door) {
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
