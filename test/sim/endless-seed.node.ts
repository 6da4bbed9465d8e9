// Makes one seed endless, for endless-runs.test.ts. Each process of the simulator loads this file through `NODE_OPTIONS`.
// `ENDLESS_SEED` names the seed, and `ENDLESS_BY` how it hangs. The fault replaces `setImmediate`, which virtual time
// awaits after each event.

import type { SeedBegins } from "./jobs.node.ts";

const FAULTS: Readonly<Record<string, () => unknown>> = {
  loop: () => {
    for (;;);
  },
  promises: async () => {
    for (;;) await Promise.resolve();
  },
  waiting: () => undefined,
};

const send = process.send?.bind(process);
if (send !== undefined) {
  const { ENDLESS_SEED, ENDLESS_BY = "" } = process.env;
  process.send = (message: Partial<SeedBegins>, ...rest: never[]): boolean => {
    if (message.begins === Number(ENDLESS_SEED)) Object.assign(globalThis, { setImmediate: FAULTS[ENDLESS_BY] });
    return send(message, ...rest);
  };
}
