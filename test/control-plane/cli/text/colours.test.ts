// A terminal gets the command line's own colours, and no others.

import { expect, it } from "vitest";
import { forTerminal, ownColours, wantsColours } from "../../../../control-plane/cli/text/colours.node.ts";
import { drawTable } from "../../../../control-plane/cli/text/table.node.ts";

const colours = ownColours({ isColorSupported: true });
const sequence = (open: number, close: number) => (text: string) => `\u001b[${open}m${text}\u001b[${close}m`;
const plain = {
  red: sequence(31, 39),
  green: sequence(32, 39),
  yellow: sequence(33, 39),
  bold: sequence(1, 22),
  dim: sequence(2, 22),
  underline: sequence(4, 24),
};

it.each(["red", "green", "yellow", "bold", "dim", "underline"] as const)("%s is written only if it is ours", (name) => {
  expect(forTerminal(colours[name]("a"))).toBe(plain[name]("a"));
  expect(forTerminal(plain[name]("a"))).toBe(plain[name]("a").replaceAll("\u001b", "\\u001b"));
});

it("foreign text cannot end a colour, and our own inner colour does not", () => {
  expect(forTerminal(colours.red("a\u001b[39mb"))).toBe(plain.red("a\\u001b[39mb"));
  expect(forTerminal(colours.dim(`${colours.bold("a")}b`))).toBe(plain.dim(`${plain.bold("a")}\u001b[2mb`));
});

it("a table is aligned with our colours and with escaped ones", () => {
  const rows = [
    [colours.red("a"), "x"],
    ["\u001b[30m", "y"],
  ];
  const [, ...lines] = forTerminal(drawTable(["A", "B"], rows, { colours })).split("\n");
  expect(lines).toEqual([`${plain.red("a")}           x`, "\\u001b[30m  y"]);
});

it.each([
  [{ TERM: "dumb" }, false],
  [{ TERM: "dumb", FORCE_COLOR: "1" }, true],
  [{ TERM: "dumb", CI: "true" }, true],
  [{ FORCE_COLOR: "1", NO_COLOR: "1" }, false],
])("the environment %j asks for colours: %s", (environment, isWanted) => {
  expect(wantsColours(environment)).toBe(isWanted);
});
