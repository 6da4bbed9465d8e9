// What a logged site's origin gets behind the deployed script. The requests keep the log's times, and clients are
// assigned in turn to data centres. The origin is equally far from everywhere, and only shards may lose their isolates.

import { ORIGIN_MILLIS, waited } from "../../cost/platform.node.ts";
import { VirtualTime } from "../../sim/scheduler.ts";
import { DATA_CENTRES, Deployment, SETTLE_MILLIS, type Verdict } from "./deployment.node.ts";
import type { Load, LoggedSite } from "./logged-site.ts";

const NEVER = Number.POSITIVE_INFINITY;

/** `idleSeconds`: after such a pause a shard loses its isolate, and keeps only its disk. */
export async function behindMeridian(
  site: LoggedSite,
  idleSeconds: number = NEVER,
): Promise<Verdict & { readonly load: Load }> {
  const time = new VirtualTime();
  const deployment = await Deployment.start(site, {
    time,
    lifetimes: { shardMillis: 1_000 * idleSeconds, hubMillis: NEVER, edgeMillis: NEVER, startMillis: 0 },
    region: { shards: 1 },
    reachOrigin: () => waited(time, ORIGIN_MILLIS),
  });
  const clients = new Map<string, number>();
  for (const request of site.requests) {
    await time.run(SETTLE_MILLIS + request.at);
    const client = clients.get(request.client) ?? clients.size;
    clients.set(request.client, client);
    void deployment.send(request, DATA_CENTRES[client % DATA_CENTRES.length] as string);
  }
  await time.run(time.now + SETTLE_MILLIS);
  return deployment;
}
