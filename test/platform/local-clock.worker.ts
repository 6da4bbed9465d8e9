// The local run's objects, with a hub that sets an alarm by its region's clock and reads it by both clocks.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { LocalHub, setAdvance, setAhead } from "../../edge/local/local-clock.worker.ts";

export { LocalMeter as Meter, LocalShard as Shard } from "../../edge/local/local-clock.worker.ts";

export class Hub extends LocalHub {
  override async fetch(request: Request): Promise<Response> {
    const { ahead, advance, at } = (await request.json()) as { ahead: number; advance: number; at: number };
    setAhead(ahead);
    setAdvance(advance);
    const { storage } = this.ctx;
    await storage.deleteAlarm();
    const unset = await storage.getAlarm();
    await storage.setAlarm(at);
    // The local clock replaces the methods of this one object, so its prototype has the runtime's own.
    const { getAlarm } = Object.getPrototypeOf(storage) as DurableObjectStorage;
    return Response.json({ unset, byRegion: await storage.getAlarm(), byRuntime: await getAlarm.call(storage) });
  }
}

export default {
  fetch: (request: Request, env: Environment): Promise<Response> => env.HUB.getByName("hub:weur").fetch(request),
};
