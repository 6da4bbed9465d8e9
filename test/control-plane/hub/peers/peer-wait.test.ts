// A wait without a timeout ends when the other hubs have refused, and not while one is merely slow.

import { setImmediate as turn } from "node:timers/promises";
import { expect, test } from "vitest";
import { ENDLESS_MILLIS } from "../../../../config/runtime/time/waits.ts";
import { awaitPeers } from "../../../../control-plane/hub/peers/peer-wait.ts";
import { Condition } from "../../../../control-plane/hub/wait-until.ts";

/** A hub whose timers end at once, unless they are endless. Its exchanges end with `exchange`. */
const hubWith = (exchange: Promise<void>) => ({
  peers: { others: [], consult: () => exchange },
  condition: new Condition((duration) => ({
    done: duration < ENDLESS_MILLIS ? Promise.resolve() : new Promise<void>(() => undefined),
    cancel: () => undefined,
  })),
});

test.each([true, false])(
  "an endless wait lasts as long as the exchange, after which the result is %s",
  async (result) => {
    const exchange = Promise.withResolvers<void>();
    let holds = false;
    const waiting = awaitPeers(hubWith(exchange.promise), () => holds, ENDLESS_MILLIS);
    expect(await Promise.race([waiting, turn("waiting")])).toBe("waiting");
    holds = result;
    exchange.resolve();
    expect(await waiting).toBe(result);
  },
);

test("a deployment's wait ends with its timeout", async () => {
  expect(await awaitPeers(hubWith(new Promise(() => undefined)), () => false, 2_500)).toBe(false);
});
