// The `--header` options that `latency`, `doctor` and `prefetch` share.

import { expect, test } from "vitest";
import { readHeaderOptions } from "../../../control-plane/cli/header-option.ts";

test("names are lower-cased, and values keep their colons", () => {
  expect(readHeaderOptions(["Referer:  https://a.example/ ", "X-App:1"])).toEqual({
    kind: "headers",
    headers: { referer: "https://a.example/", "x-app": "1" },
  });
});

test.each([
  [["s3cret"], "a name, a colon and a value"],
  [["A: 1", "Bearer s3cret: 1"], "number 2"],
  [["https://s3cret.example/"], "a name, a colon and a value"],
  [["X-App:"], "X-App has no value"],
  [["X-App: s3cret\r\nX-Other: 1"], "on one line"],
  [["X-App: s3crét"], "printable ASCII"],
  [["X-App: s3cret", "x-app: 2"], "given twice"],
  [["Host: s3cret.example"], "cannot set Host"],
  [[`X-App: ${"s3cret".repeat(1400)}`], "longer than"],
  [Array.from({ length: 33 }, (_, index) => `X-${index}: s3cret`), "at most 32"],
])("bad input %# is refused without its value", (lines, reason) => {
  const read = readHeaderOptions(lines);
  expect(read).toEqual({ kind: "invalid", detail: expect.stringContaining(reason) });
  expect(JSON.stringify(read)).not.toContain("s3cr");
});
