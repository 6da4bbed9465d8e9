// The script with lifted timeouts, meters that report their clocks, and an edge that reports its own. Each first starts
// a delay. A late timer for that delay holds the clock back, unless the script does something about it.

import { LIMITS } from "../../config/limits.ts";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { NodeObject } from "../../config/rpc/node-object.worker.ts";
import { nodesOf } from "../../config/rpc/nodes.worker.ts";
import { after, now } from "../../config/runtime/time/timers.worker.ts";
import { millis } from "../../config/runtime/units.ts";
import { serve } from "../../edge/serve/serve.worker.ts";
import script from "./fixture/no-timeouts.worker.ts";

export { Hub, Shard } from "./fixture/no-timeouts.worker.ts";

/** The test decides when this request gets its response. */
const barrier = async (): Promise<string> => (await fetch("https://origin.example.com/barrier")).text();

export class Meter extends NodeObject {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, env, LIMITS.callDepth.meter);
  }

  protected override async respond(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    if (pathname === "/barrier") await barrier();
    if (pathname === "/delay" || pathname === "/call") this.after(millis(1), () => undefined);
    if (pathname === "/call") await nodesOf(this.env).meter("enam").fetch("https://node/barrier");
    return Response.json(now());
  }
}

/** Reads the clock in work that a client's request has caused. */
function readAtTheEdge(request: Request, env: Environment): Promise<Response> {
  const reading = Promise.withResolvers<Response>();
  let isFirst = true;
  const read = (): void => {
    if (!isFirst) return;
    isFirst = false;
    after(millis(1), () => undefined);
    reading.resolve(barrier().then(() => Response.json(now())));
  };
  return serve(request, env, read, () => undefined).then(() => reading.promise);
}

export default {
  fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    const [, node, path] = new URL(request.url).pathname.split("/");
    if (node === "meter") return nodesOf(env).meter("weur").fetch(`https://node/${path}`);
    return node === "edge" ? readAtTheEdge(request, env) : script.fetch(request, env, ctx);
  },
};
