// The local run's script on a machine that processes 20 requests a second: a fifth of the time for the edge, the rest
// for the shard. Unlike the shard in overload.worker.ts, the whole process is busy meanwhile, with everything that it
// does.

import local, { Shard as RealShard } from "../../edge/local/local.worker.ts";

export { Control, Hub, Internal, Meter } from "../../edge/local/local.worker.ts";

function work(millis: number): void {
  const end = performance.now() + millis;
  while (performance.now() < end);
}

export class Shard extends RealShard {
  override async fetch(request: Request): Promise<Response> {
    if (request.url.endsWith("/request")) work(40);
    return super.fetch(request);
  }
}

export default {
  fetch: async (request, env, context) => {
    work(10);
    return local.fetch(request, env, context);
  },
} satisfies ExportedHandler<Parameters<typeof local.fetch>[1]>;
