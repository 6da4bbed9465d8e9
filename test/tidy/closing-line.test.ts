// The line that CI reads has one of the known forms, and a run without tests is not a success.

import { expect, test } from "vitest";
import { closingLine, countsOf, verdict } from "../closing-line.ts";

test("the closing line stands alone in the plain form", () => {
  expect(closingLine({ passed: 12, failed: 0, skipped: 3 })).toMatch(/^\d+ passed, \d+ failed, \d+ skipped$/);
});

test("a closing line is read as it was written, and other lines are none", () => {
  const counts = { passed: 12, failed: 1, skipped: 3 };
  expect(countsOf(closingLine(counts))).toEqual(counts);
  expect(countsOf("  12 passed, 1 failed, 3 skipped")).toBeUndefined();
});

test("a run without tests, or with only skipped ones, is not a success", () => {
  expect(verdict({ passed: 0, failed: 0, skipped: 9 })).toBe("ran-nothing");
  expect(verdict({ passed: 0, failed: 1, skipped: 0 })).toBe("ran");
  expect(verdict({ passed: 1, failed: 0, skipped: 0 })).toBe("ran");
});
