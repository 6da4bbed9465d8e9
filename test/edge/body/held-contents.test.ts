// The memory of contents at an edge: it is bounded, and comes back even from requests that the platform has ended.

import { expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { HeldContents } from "../../../edge/body/held-contents.ts";

const START = epochMillis(1_000_000);

function begin() {
  let counted = 0;
  const memory = new HeldContents(100, millis(1_000), (size) => {
    counted += size;
  });
  return { memory, counted: () => counted };
}

test("a reservation that does not fit is refused, until others have ended or shrunk", () => {
  const { memory, counted } = begin();
  const first = memory.reserve(60, START);
  expect(memory.reserve(41, START)).toBeUndefined();
  expect(memory.reserve(40, START)).toBeDefined();
  first?.shrink(10);
  expect(memory.reserve(51, START)).toBeUndefined();
  expect(counted()).toBe(50);
  first?.end();
  first?.end();
  expect(counted()).toBe(40);
});

test("a reservation that nobody ends expires", () => {
  const { memory, counted } = begin();
  memory.reserve(100, START);
  expect(memory.reserve(1, epochMillis(START + 999))).toBeUndefined();
  expect(memory.reserve(1, epochMillis(START + 1_000))).toBeDefined();
  expect(counted()).toBe(1);
});
