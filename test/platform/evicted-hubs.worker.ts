// The deployed objects, with hubs that record their instances and can be cut off. The records are in the isolate,
// which outlives an eviction. So reading them starts no hub, and keeps none alive.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import type { Vector } from "../../control-plane/purge/vector.ts";
import { Hub as DeployedHub } from "../../edge/worker.ts";

export { Meter, Shard } from "../../edge/worker.ts";

interface Instance {
  readonly region: string;
  /** The first handler that ran. It stays `none` if the runtime cancels the alarm that started the instance. */
  firstHandler: "none" | "alarm" | "fetch";
  runningAlarms: number;
  /** The hub's vector in its last response to another hub. */
  vector?: Vector;
}

const instances: Instance[] = [];
let cutOff: string | null = null;
/** The cut ends when another hub next starts. So the repair always follows a further eviction. */
let isReturning = false;

export class Hub extends DeployedHub {
  readonly #record: Instance;

  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, env);
    this.#record = { region: `${ctx.id.name}`.replace("hub:", ""), firstHandler: "none", runningAlarms: 0 };
    instances.push(this.#record);
    if (isReturning && this.#record.region !== cutOff) cutOff = null;
  }

  override async alarm(): Promise<void> {
    if (this.#record.firstHandler === "none") this.#record.firstHandler = "alarm";
    this.#record.runningAlarms += 1;
    await super.alarm();
    this.#record.runningAlarms -= 1;
  }

  override async fetch(request: Request): Promise<Response> {
    if (this.#record.firstHandler === "none") this.#record.firstHandler = "fetch";
    const { pathname } = new URL(request.url);
    if (pathname === "/rests") {
      return Response.json((await this.ctx.storage.getAlarm()) === null && this.#record.runningAlarms === 0);
    }
    if (pathname !== "/exchange") return super.fetch(request);
    if (this.#record.region === cutOff) return new Response("the link is cut\n", { status: 502 });
    const message = (await (await super.fetch(request)).json()) as { vector: Vector };
    this.#record.vector = message.vector;
    return Response.json(message);
  }
}

/** `/instances` lists the records, `/cut?region=ID` and `/rejoin` control the link, and `/REGION/PATH` calls a hub. */
export default {
  fetch(request: Request, env: Environment): Response | Promise<Response> {
    const { pathname, searchParams } = new URL(request.url);
    if (pathname === "/cut") cutOff = searchParams.get("region");
    if (pathname === "/rejoin") isReturning = true;
    if (["/instances", "/cut", "/rejoin"].includes(pathname)) return Response.json(instances);
    const [, region, path] = pathname.split("/");
    return env.HUB.getByName(`hub:${region}`).fetch(new Request(`https://node/${path}`, request));
  },
};
