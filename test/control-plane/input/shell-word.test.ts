// Words of printed commands, read by a real shell.

import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { shellWord } from "../../../control-plane/input/shell-word.ts";
import { needs } from "../../fixtures/systems.ts";

test.for(["/a b/before.json", "https://shop.example/?a=b&c=d", "it's $HOME", "*", "~", "", "a\\b"])(
  "a shell reads %j as one word, unchanged",
  (text, context) => {
    needs("sh", context);
    expect(execFileSync("sh", ["-c", `printf %s ${shellWord(text)}`], { encoding: "utf8" })).toBe(text);
  },
);

test("ordinary words have no quotes", () => {
  expect(shellWord("http://127.0.0.1:8787/products/7")).toBe("http://127.0.0.1:8787/products/7");
});
