// Faults that are begun are ended, in this order, whatever fails.

import { expect, test } from "vitest";
import { millis, seconds } from "../../../config/runtime/units.ts";
import type { SteadyClients } from "../../../control-plane/chaos/clients.node.ts";
import { causeFaults } from "../../../control-plane/chaos/run.node.ts";

test("a fault is ended only after every call that begins it, even if one of them fails", async () => {
  const calls: string[] = [];
  let finishSlowCall = (): void => undefined;
  const call = async (path: string): Promise<void> => {
    if (path === "/fails") {
      setImmediate(() => finishSlowCall());
      throw new Error("no such link");
    }
    if (path === "/slow") await new Promise<void>((resolve) => (finishSlowCall = resolve));
    calls.push(path);
  };
  const running = causeFaults({ elapsed: millis(0) } as SteadyClients, {
    faults: [{ name: "cut", begin: ["/slow", "/fails"], end: ["/heal"] }],
    faultFor: seconds(0),
    restFor: seconds(0),
    call,
    onPhase: () => undefined,
    signal: new AbortController().signal,
  });
  await expect(running).rejects.toThrow("no such link");
  expect(calls).toEqual(["/slow", "/heal"]);
});
