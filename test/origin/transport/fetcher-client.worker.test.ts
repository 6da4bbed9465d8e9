// A shard's own pause does not make a fetcher look silent.

import { expect, test } from "vitest";
import { FetcherClient } from "../../../origin/transport/fetcher-client.worker.ts";

/** A client whose call gets no response until `accept`. `pass` fires the timers that are due, as after a pause. */
function waitingClient() {
  const timers = new Map();
  let now = 0;
  const after = (delay, act) => {
    timers.set(act, now + delay);
    return () => timers.delete(act);
  };
  const { promise, resolve, reject } = Promise.withResolvers();
  const fetch = (_url, { signal }) => {
    signal.addEventListener("abort", () => reject(signal.reason));
    return promise;
  };
  return {
    client: new FetcherClient({ fetch }, after),
    accept: () => resolve(new Response(null, { status: 202 })),
    async pass(millis) {
      await new Promise(setImmediate);
      now += millis;
      for (const [act, dueAt] of [...timers]) if (dueAt <= now && timers.delete(act)) act();
    },
  };
}

test.each([
  ["survives a pause of the shard of 15 seconds", [15_000], true],
  ["survives three seconds of silence", [1_000, 1_000, 1_000], true],
  ["fails after four seconds of silence", [1_000, 1_000, 1_000, 1_000], false],
])("a call %s", async (_, steps, works) => {
  const { client, accept, pass } = waitingClient();
  const started = client.start();
  for (const step of steps) await pass(step);
  accept();
  expect(await started).toBe(works);
});
