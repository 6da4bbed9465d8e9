// How text and tables fit a terminal: where lines break, what stays whole, and what a pipe gets.

import { stripVTControlCharacters } from "node:util";
import { expect, test } from "vitest";
import { whatToDo } from "../../../../control-plane/cli/text/advice-text.node.ts";
import { forTerminal, ownColours } from "../../../../control-plane/cli/text/colours.node.ts";
import { differencesText, previewText } from "../../../../control-plane/cli/text/config-text.node.ts";
import { type Column, drawTable, optional, right } from "../../../../control-plane/cli/text/table.node.ts";
import { columnsOf, joinSentences, verbatim, wrap } from "../../../../control-plane/cli/text/wrap.node.ts";
import { needs } from "../../../fixtures/systems.ts";

const colours = ownColours({ isColorSupported: true });
const shown = (text: string, columns?: number): string[] =>
  stripVTControlCharacters(wrap(forTerminal(text), columns)).split("\n");
const table = (head: Column[], row: string[], columns?: number): string[] =>
  shown(drawTable(head, [row], { colours, columns }), columns);

test("only a terminal with a size is fitted, and never with --json", () => {
  expect(columnsOf({ isTTY: true, columns: 80 }, [])).toBe(80);
  expect(columnsOf({ isTTY: true, columns: 80 }, ["--json"])).toBeUndefined();
  expect(columnsOf({ isTTY: true, columns: 0 }, [])).toBeUndefined();
  expect(columnsOf({ columns: 80 }, [])).toBeUndefined();
});

test("prose breaks between words and hangs beside its label, and colours take no room", () => {
  expect(shown(`${colours.dim("Place:  ")}one two three four`, 21)).toEqual(["Place:  one two three", "        four"]);
});

test.each([
  ["Run: ", "npx meridian purge --tag a --reason 'one, two. three'"],
  ["Add:  ", "--cache-pages --editors /admin"],
  ["", "  git diff --name-only | npx meridian purge --file -"],
  ["Write ", '"public, max-age=600, immutable"'],
  ["", '    routes = [{ pattern = "a", zone_name = "b" }]'],
  ["", "  KEY=a npx meridian sign /a --key 2026 --expires 1h --prefix --secret-name KEY"],
])("what one pastes stays whole: %s%s", (before, pasted) => {
  expect(shown(before + pasted, 20)).toContain(pasted);
});

test("an indented sentence is not taken for code", () => {
  expect(shown("    One two three.", 12)).toEqual(["    One two", "    three."]);
});

test("marked lines are written as they are", () => {
  expect(wrap(verbatim("// a b c\n// d e f", { columns: 4 }), 4)).toBe("// a b c\n// d e f");
});

test("an example stays whole, and the note below it wraps", () => {
  expect(wrap("  npx a --one --two\n      Two and three.", 16)).toBe(
    "  npx a --one --two\n      Two and\n      three.",
  );
});

test("the lines of a sentence in a help text are joined, but nothing is joined to a command", () => {
  expect(joinSentences("Run:  npx a\nMore.")).toBe("Run:  npx a\nMore.");
  expect(joinSentences("One\ntwo\nthree.\nExamples:\n  a\n  b")).toBe("One two three.\nExamples:\n  a\n  b");
});

test("a table hides only as many optional columns as it must, and names them", () => {
  const head = ["URL", optional(right("MIN")), optional(right("MAX"))];
  const url = "/".repeat(72);
  expect(table(head, [url, "1", "2"], 80).slice(1)).toEqual([
    `${url}    1`,
    "Hidden columns: MAX. Use a wider terminal or --json.",
  ]);
  expect(table(head, [url, "1", "2"]).slice(1)).toEqual([`${url}    1    2`]);
});

test("a table wraps its last column, or puts it below the row if it has no room", () => {
  const [url, cause] = ["/".repeat(40), "the origin marks the page as private"];
  expect(table(["URL", "WHY"], ["/a", cause], 30)).toEqual([
    "URL  WHY",
    "/a   the origin marks the page",
    "     as private",
  ]);
  expect(table(["URL", "WHY"], [url, cause], 50)).toEqual(["URL", url, `    WHY: ${cause}`]);
});

test("a changed route wraps between its values, and a pipe gets compact JSON", () => {
  const to = { name: "my cart", match: { paths: ["/cart"] }, mode: "bypass" };
  const diff = (columns?: number) => shown(differencesText("0", [{ path: "a", to }], { colours, columns }), columns);
  expect(diff(44)).toEqual([
    "a",
    '  + { "name": "my cart", "match": { "paths":',
    '    [ "/cart" ] }, "mode": "bypass" }',
  ]);
  expect(diff()).toEqual(["a", `  + ${JSON.stringify(to)}`]);
});

test("a dry run lists each URL's changes below it", () => {
  const changes = ["route", "origin"].map((of) => ({ of, from: "old", to: "new" }));
  const text = previewText({ checked: 1, changed: [{ url: "https://a.test/", changes }] }, { colours, columns: 80 });
  expect(shown(text, 80).slice(0, 3)).toEqual(["https://a.test/", "  route   old -> new", "  origin  old -> new"]);
});

test("a cell without a value gets no line below its row", () => {
  const rowWith = (tags: string) => table(["URL", "TAGS"], ["https://a.test/a/b", tags], 20).slice(1);
  expect(rowWith("tea")).toEqual(["https://a.test/a/b", "    TAGS: tea"]);
  expect(rowWith("-")).toEqual(["https://a.test/a/b"]);
});

test("a wide command in advice continues after a backslash, but stays whole in a pipe", (context) => {
  needs("sh", context);
  const [start, option] = [
    "`npx meridian token create --name cms --scopes webhook",
    "--tags meridian-pages:127.0.0.1:8787`.",
  ];
  const lines = (columns?: number): string[] =>
    shown(whatToDo([], [`Call a webhook: ${start} ${option}`], { colours, columns }).join("\n"), columns);
  expect(lines(80).slice(-2)).toEqual([`     ${start} \\`, `       ${option}`]);
  expect(lines().at(-1)).toContain(`${start} ${option}`);
});
