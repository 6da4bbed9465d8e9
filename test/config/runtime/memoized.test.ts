// A memoized function returns the same results as the plain one, and what it remembers is limited.

import { expect, test } from "vitest";
import { MEMOIZED_CHARACTERS, MEMOIZED_TEXTS, memoized, memoizedFor } from "../../../config/runtime/memoized.ts";

function counted(): { readonly lengthOf: (text: string) => number; readonly calls: string[] } {
  const calls: string[] = [];
  const lengthOf = memoized((text) => {
    calls.push(text);
    return text.length;
  });
  return { lengthOf, calls };
}

test("each text is derived once", () => {
  const { lengthOf, calls } = counted();
  expect(["", "ab", "", "ab"].map(lengthOf)).toEqual([0, 2, 0, 2]);
  expect(calls).toEqual(["", "ab"]);
});

test.each([
  [MEMOIZED_CHARACTERS, 1],
  [MEMOIZED_CHARACTERS + 1, 2],
])("two calls with a text of %d characters derive it %d times", (length, times) => {
  const { lengthOf, calls } = counted();
  expect(["x".repeat(length), "x".repeat(length)].map(lengthOf)).toEqual([length, length]);
  expect(calls).toHaveLength(times);
});

test.each([
  [MEMOIZED_TEXTS, 0],
  [MEMOIZED_TEXTS + 1, 1],
])("after %d texts, the first is derived %d times more", (texts, times) => {
  const { lengthOf, calls } = counted();
  for (let text = 0; text < texts; text++) lengthOf(`${text}`);
  lengthOf("0");
  expect(calls).toHaveLength(texts + times);
});

test("each object is derived once, even if another one is equal to it", () => {
  let calls = 0;
  const numberOf = memoizedFor((_of: object) => calls++);
  const [one, other] = [{}, {}];
  expect([one, other, one, other].map(numberOf)).toEqual([0, 1, 0, 1]);
});
