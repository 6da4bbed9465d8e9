// The access of a command to its process.

import { afterEach, beforeEach, expect, it } from "vitest";
import { processTerminal } from "../../../control-plane/cli/terminal.node.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The test runner's own. */
let others: (readonly [(typeof SIGNALS)[number], NodeJS.SignalsListener[]])[];
beforeEach(() => {
  others = SIGNALS.map((signal) => [signal, process.listeners(signal)] as const);
  for (const signal of SIGNALS) process.removeAllListeners(signal);
});
afterEach(() => {
  for (const [signal, listeners] of others) {
    process.removeAllListeners(signal);
    for (const listener of listeners) process.on(signal, listener);
  }
});

it.each(SIGNALS)("%s interrupts a command once, unless the command handles the next one as well", (signal) => {
  const terminal = processTerminal();
  let count = 0;
  const interrupt = (): void => {
    count += 1;
    if (count < 3) terminal.onInterrupt(interrupt);
  };
  terminal.onInterrupt(interrupt);
  for (let sent = 0; sent < 5; sent++) process.emit(signal);
  expect(count).toBe(3);
  expect(SIGNALS.map((name) => process.listenerCount(name))).toEqual([0, 0, 0]);
});
