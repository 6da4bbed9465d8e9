// Long files start first, and their list keeps up with the project's files.

import { expect, test } from "vitest";
import { filePaths } from "../tidy/source-tree.ts";
import { byStart, LONG_FILES } from "./order.ts";

test("every long file exists", () => {
  expect(filePaths("test/")).toEqual(expect.arrayContaining([...LONG_FILES]));
});

test("scenarios start before sites and the package, and the long files of each start first", () => {
  const inOrder = [
    "test/scenario/memory.test.ts",
    "test/platform/loop.test.ts",
    "test/package/install.test.ts",
    "test/sites/next.test.ts",
    "test/sites/api.test.ts",
  ];
  expect(inOrder.toReversed().sort(byStart)).toEqual(inOrder);
});
