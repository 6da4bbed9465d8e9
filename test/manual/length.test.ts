// The pages that users read stay short enough to read. The internals are for maintainers, and do not count.
// Nor does the page of rare cases, which users only look things up in.
// To make room, cut a repetition or move a rare limit there. Never compress a sentence to fit.

import { expect, test } from "vitest";
import { readTree } from "../tidy/source-tree.ts";

const MAX_WORDS = 73_000;
const RARE_CASES = "docs/reference/rare-cases.md";

test("the README, the guide and the reference have at most 73,000 words together", () => {
  const pages = readTree(".md").filter(
    ({ path }) => /^(?:README\.md$|docs\/(?:guide|reference)\/)/.test(path) && path !== RARE_CASES,
  );
  const words = pages.flatMap(({ text }) => text.trim().split(/\s+/));
  expect(pages.map(({ path }) => path)).toEqual(
    expect.arrayContaining(["README.md", "docs/guide/README.md", "docs/reference/settings.md"]),
  );
  expect(words.length).toBeLessThanOrEqual(MAX_WORDS);
});
