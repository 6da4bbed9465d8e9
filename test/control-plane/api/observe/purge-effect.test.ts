// How much a purge has removed, and when that is a warning.

import { expect, test } from "vitest";
import { emptyPurgeText, purgedCountOf, uncountedText } from "../../../../control-plane/api/observe/purge-effect.ts";

test.each([
  [[1, 0, 2], 3, undefined],
  [[0, undefined], undefined, undefined],
  [[0, 0], 0, expect.stringMatching(/^Nothing in memory matched it\./)],
])("a purge whose regions count %j has removed %s", (counts, total, text) => {
  const scopes = { urls: ["https://shop.example/a"], prefixes: [], tags: [], hosts: [], everything: false };
  const regions = counts.map((entries) => ({ region: "weur", state: "applied", entries }) as const);
  expect([purgedCountOf({ regions }), emptyPurgeText({ scopes, regions })]).toEqual([total, text]);
});

test.each([
  ["a URL", { urls: ["https://shop.example/a"] }, /another scheme, host, path or query\.$/],
  ["a prefix", { prefixes: ["https://shop.example/a/"] }, /another scheme, host, path or query\.$/],
  ["a tag", { tags: ["blog"] }, /may not send this tag\.$/],
  ["a host", { hosts: ["shop.example"] }, /not counted\.$/],
  ["everything", { everything: true }, /not counted\.$/],
])("a purge of %s that matches nothing in memory does not deny that the disk had responses", (_, named, ending) => {
  const scopes = { urls: [], prefixes: [], tags: [], hosts: [], everything: false, ...named };
  const text = emptyPurgeText({ scopes, regions: [{ region: "weur", state: "applied", entries: 0 }] });
  expect(text).toContain("Responses on disk are purged too, but not counted.");
  expect(text).not.toMatch(/not cached|nothing was cached/i);
  expect(text).toMatch(ending);
});

test.each([
  ["complete", undefined, expect.stringContaining("may have matched nothing")],
  ["applied", undefined, expect.stringContaining("one purge a second")],
  ["accepted", undefined, undefined],
  ["complete", 0, undefined],
])("a purge that is %s with the count %s says why it has none only if none will come", (state, entries, text) => {
  expect(uncountedText({ state, regions: [{ region: "weur", state, entries }] })).toEqual(text);
});
