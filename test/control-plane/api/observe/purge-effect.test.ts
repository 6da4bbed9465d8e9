// How much a purge has removed, and when that is a warning.

import { expect, test } from "vitest";
import { emptyPurgeText, purgedCountOf } from "../../../../control-plane/api/observe/purge-effect.ts";

test.each([
  [[1, 0, 2], 3, undefined],
  [[0, undefined], undefined, undefined],
  [[0, 0], 0, expect.stringMatching(/^Nothing in memory matched it\. It was not cached/)],
])("a purge whose regions count %j has removed %s", (counts, total, text) => {
  const scopes = { urls: ["https://shop.example/a"], prefixes: [], tags: [], hosts: [], everything: false };
  const regions = counts.map((entries) => ({ region: "weur", state: "applied", entries }) as const);
  expect([purgedCountOf({ regions }), emptyPurgeText({ scopes, regions })]).toEqual([total, text]);
});
