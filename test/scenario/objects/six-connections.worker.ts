// The deployed script under the strictest reading of the platform's limit, which workerd lacks: a shard or a fetcher
// waits for six response headers at once, from origins and objects together, and further requests queue in order.
// `/leases` returns how many responses each shard has got from its hub.

import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { liftTimeouts } from "../../../edge/local/lift-timeouts.ts";
import edge, { Meter as RealMeter, Shard as RealShard } from "../../../edge/worker.ts";

export { Hub } from "../../../edge/worker.ts";

liftTimeouts();

const leases: Record<string, number> = {};

function withSixConnections(env: Environment, shard: string): Environment {
  let free = 6;
  const queue: (() => void)[] = [];
  const limited = (target: { fetch(url: string, init: RequestInit): Promise<Response> }) => ({
    async fetch(url: string, init: RequestInit): Promise<Response> {
      free -= 1;
      if (free < 0) await new Promise<void>((resolve) => queue.push(resolve));
      try {
        const response = await target.fetch(url, init);
        if (url.endsWith("/sync")) leases[shard] = (leases[shard] ?? 0) + 1;
        return response;
      } finally {
        free += 1;
        queue.shift()?.();
      }
    },
  });
  const objects = (["SHARD", "HUB", "METER"] as const).map((kind) => [
    kind,
    { getByName: (name: string) => limited(env[kind].getByName(name)) },
  ]);
  const origin = limited({ fetch: (url, init) => fetch(url, init) });
  return { ...env, ...Object.fromEntries(objects), ORIGIN_SITE: origin, MERIDIAN_CONNECTIONS: undefined };
}

export class Shard extends RealShard {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, withSixConnections(env, ctx.id.name ?? ""));
  }
}

export class Meter extends RealMeter {
  constructor(ctx: DurableObjectState, env: Environment) {
    super(ctx, withSixConnections(env, ctx.id.name ?? ""));
  }
}

export default {
  async fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    return request.url.endsWith("/leases") ? Response.json(leases) : edge.fetch(request as never, env, ctx);
  },
};
