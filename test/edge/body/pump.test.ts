// Transferring a body into its buffer, with a clock that the test controls.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { After } from "../../../config/runtime/time/timers.ts";
import { BodyBuffer } from "../../../edge/body/body-buffer.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { pump } from "../../../edge/body/pump.ts";
import type { ByteSource } from "../../../edge/body/source.ts";

const { hold } = flightMemory;

/** Timers that fire when the test says so. */
class Timers {
  readonly #waiting = new Map<object, () => void>();
  readonly after: After = (_delay, act) => {
    const timer = {};
    this.#waiting.set(timer, act);
    return () => void this.#waiting.delete(timer);
  };

  get count(): number {
    return this.#waiting.size;
  }

  fire(): void {
    const due = [...this.#waiting];
    for (const [timer, act] of due) if (this.#waiting.delete(timer)) act();
  }
}

/** A source that the test writes to. */
class Written implements ByteSource {
  #give: ((chunk: Uint8Array | undefined) => void) | undefined;
  isCancelled = false;

  read(): Promise<Uint8Array | undefined> {
    return new Promise((resolve) => {
      this.#give = resolve;
    });
  }

  async give(length: number | "end"): Promise<void> {
    // The pump first lets readers attach.
    await Promise.resolve();
    this.#give?.(length === "end" ? undefined : new Uint8Array(length));
    for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
  }

  cancel(): void {
    this.isCancelled = true;
    this.#give?.(undefined);
  }
}

function begin() {
  const [timers, source, buffer] = [new Timers(), new Written(), new BodyBuffer("whole", hold)];
  const over = pump(timers.after, source, buffer, undefined);
  return { timers, source, buffer, over };
}

describe("a body that only the store needs", () => {
  test("is aborted if it arrives below the minimum rate", async () => {
    const { timers, source, buffer, over } = begin();
    await source.give(LIMITS.minRateBytes);
    timers.fire();
    expect(source.isCancelled).toBe(false);
    await source.give(LIMITS.minRateBytes - 1);
    timers.fire();
    expect(source.isCancelled).toBe(true);
    await over;
    expect(buffer.whole).toBe(false);
    expect(timers.count).toBe(0);
    buffer.release();
  });

  test("may be slow as long as a request reads it", async () => {
    const { timers, source, buffer, over } = begin();
    const reader = buffer.read();
    for (let window = 0; window < 5; window += 1) {
      await source.give(1);
      timers.fire();
    }
    expect(source.isCancelled).toBe(false);
    await source.give("end");
    await over;
    expect(buffer.whole).toBe(true);
    expect(timers.count).toBe(0);
    reader.cancel();
    buffer.release();
  });
});

test("a body that ends before its length fails instead of counting as complete", async () => {
  const [timers, source, buffer] = [new Timers(), new Written(), new BodyBuffer("whole", hold)];
  const over = pump(timers.after, source, buffer, 10);
  await source.give(4);
  await source.give("end");
  await over;
  expect(buffer.whole).toBe(false);
  expect(buffer.joinable).toBe(false);
  buffer.release();
});
