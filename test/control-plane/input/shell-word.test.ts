// Words of printed commands, read by a real shell.

import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { moveCommand, wordFor } from "../../../control-plane/input/shell-word.ts";
import { curlFor, userShell } from "../../../control-plane/input/user-shell.node.ts";
import { needs } from "../../fixtures/systems.ts";

test.for([
  "/a b/before.json",
  "https://shop.example/?a=b&c=d",
  "it's $HOME",
  "*",
  "~",
  "",
  "a\\b",
  "a\\",
  "a\\\\b",
  'a"b',
  "`a`",
])("a shell reads %j as one word, unchanged", (text, context) => {
  needs("sh", context);
  expect(execFileSync("sh", ["-c", `printf %s ${wordFor(text)}`], { encoding: "utf8" })).toBe(text);
});

test("ordinary words have no quotes", () => {
  expect(wordFor("http://127.0.0.1:8787/products/7")).toBe("http://127.0.0.1:8787/products/7");
});

test.each([
  ["Meridian-From: JP", '"Meridian-From: JP"'],
  ["C:\\Ana María\\it's", `"C:\\Ana María\\it's"`],
  ["C:\\a b\\$c\\", 'C:\\a" "b"\\$"c\\'],
  ["@a", '"@a"'],
  ["a,b", '"a,b"'],
  ["/hello!", '"/hello!"'],
  ['say "a"', '"say ""a"""'],
  ["/odata?$filter=1", '/odata"?$"filter"="1'],
])("cmd and PowerShell get %j as %s", (text, word) => {
  expect(wordFor(text, "windows")).toBe(word);
});

test.each([
  ["linux", {}, "curl", 'mv "a b" c'],
  ["win32", { MSYSTEM: "MINGW64" }, "curl", 'mv "a b" c'],
  ["win32", {}, "curl.exe", 'move "a b" c'],
] as const)("on %s with %j, programs have the names of the user's shell", (platform, env, curl, move) => {
  const shell = userShell({ platform, env });
  expect([curlFor(shell), moveCommand("a b", "c", shell)]).toEqual([curl, move]);
});
