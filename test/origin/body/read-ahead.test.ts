// Reading ahead stops for one of four reasons, and the body's reader misses nothing.

import { expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { type ReadTimeout, readAhead } from "../../../origin/body/read-ahead.ts";

type Step = number[] | Error | (() => Promise<number[]>);

const readerOf =
  (...steps: Step[]) =>
  async (): Promise<Uint8Array | undefined> => {
    const step = steps.shift();
    if (step instanceof Error) throw step;
    return step && Uint8Array.from(typeof step === "function" ? await step() : step);
  };

function timer() {
  const state = { isSet: false, fire: (): void => undefined };
  const after: ReadTimeout["after"] = (_delay, act) => {
    [state.isSet, state.fire] = [true, act];
    return () => {
      state.isSet = false;
    };
  };
  return { state, timeout: { waitFor: millis(10), after } };
}

test.each([
  [4, "end", [1, 2, 3, 4]],
  [3, "size", [1, 2, 3, 4]],
  [2, "size", [1, 2, 3]],
  [0, "size", [1]],
])("four bytes with a limit of %i stop by their %s, and leave no timer", async (max, stoppedBy, bytes) => {
  const { state, timeout } = timer();
  const ahead = await readAhead(readerOf([], [1], [], [2, 3], [4]), max, timeout);
  expect([ahead.stoppedBy, [...ahead.bytes], state.isSet]).toEqual([stoppedBy, bytes, false]);
});

test("tiny chunks become one, which takes no more memory than its bytes", async () => {
  const sent = Array.from({ length: 1_000 }, (_, at) => at % 251);
  const { bytes, taken } = await readAhead(readerOf(...sent.map((byte) => [byte])), 5_000);
  expect(await Promise.all(taken)).toEqual([Uint8Array.from(sent), undefined]);
  expect(bytes.buffer.byteLength).toBe(1_000);
});

test("a chunk that arrives as the time ends reaches the reader once, and nothing more is read", async () => {
  const { state, timeout } = timer();
  const late = async () => {
    state.fire();
    return [2];
  };
  const read = readerOf([1], late, [3]);
  const { stoppedBy, taken } = await readAhead(read, 10, timeout);
  expect(stoppedBy).toBe("time");
  expect([...(await Promise.all(taken)), await read()]).toEqual([1, 2, 3].map((byte) => Uint8Array.of(byte)));
});

test("a failure reaches the reader after the bytes before it", async () => {
  const { stoppedBy, taken } = await readAhead(readerOf([1], new Error("reset")), 10);
  expect([stoppedBy, await taken[0]]).toEqual(["failure", Uint8Array.of(1)]);
  await expect(taken[1]).rejects.toThrow("reset");
});
