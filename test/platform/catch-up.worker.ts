// A region's reply to the front door's probe, beside requests that compute between their calls to an object.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { catchUp } from "../../edge/local/catch-up.worker.ts";

export { Hub, Meter, Shard } from "../../edge/worker.ts";

/** A miss calls its shard, which calls its hub and its shield. */
const CALLS = 3;

const requests = { begun: 0, ended: 0, endedAtReply: 0 };
let isProbed = false;

/** Has all of its work left when the probe arrives, whenever that is. */
async function work(env: Environment): Promise<Response> {
  const call = async () => (await env.METER.getByName("meter:weur").fetch("http://meter/time")).text();
  await call();
  requests.begun += 1;
  while (!isProbed) await scheduler.wait(0);
  for (let calls = 0; calls < CALLS; calls += 1) {
    for (const end = performance.now() + 10; performance.now() < end;);
    await call();
  }
  requests.ended += 1;
  return new Response();
}

export default {
  async fetch(request: Request, env: Environment): Promise<Response> {
    const { pathname } = new URL(request.url);
    if (pathname === "/work") return work(env);
    if (pathname === "/requests") return Response.json(requests);
    isProbed = true;
    const reply = await catchUp(request);
    requests.endedAtReply = requests.ended;
    return reply ?? new Response(null, { status: 404 });
  },
};
