// The local run's script for tests, whose responses say which emulated distances they have waited for. `Test-Waits`
// lists the milliseconds of each wait that has ended: one for the way to a node or an origin, and one for the way back.

import { AsyncLocalStorage } from "node:async_hooks";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import edge from "../../../edge/local/no-timeouts.worker.ts";

export * from "../../../edge/local/no-timeouts.worker.ts";

const waitsOfRequest = new AsyncLocalStorage<number[]>();
const wait = scheduler.wait.bind(scheduler);
scheduler.wait = async (millis, options) => {
  await wait(millis, options);
  waitsOfRequest.getStore()?.push(millis);
};

export default {
  async fetch(request, env, ctx) {
    const waits: number[] = [];
    const response = await waitsOfRequest.run(waits, () => edge.fetch(request, env, ctx));
    const measured = new Response(response.body, response);
    measured.headers.set("test-waits", JSON.stringify(waits));
    return measured;
  },
} satisfies ExportedHandler<Environment>;
