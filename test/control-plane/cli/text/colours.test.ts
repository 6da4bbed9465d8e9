// A terminal gets the command line's own colours, and no others.

import pc from "picocolors";
import { expect, it } from "vitest";
import { forTerminal, ownColours } from "../../../../control-plane/cli/text/colours.node.ts";
import { drawTable } from "../../../../control-plane/cli/text/table.node.ts";

const colours = ownColours({ isColorSupported: true });
const plain = pc.createColors(true);

it.each(["red", "green", "yellow", "bold", "dim", "underline"] as const)("%s is written only if it is ours", (name) => {
  expect(forTerminal(colours[name]("a"))).toBe(plain[name]("a"));
  expect(forTerminal(plain[name]("a"))).toBe(plain[name]("a").replaceAll("\u001b", "\\u001b"));
});

it("foreign text cannot end a colour, and our own inner colour does not", () => {
  expect(forTerminal(colours.red("a\u001b[39mb"))).toBe(plain.red("a\\u001b[39mb"));
  expect(forTerminal(colours.dim(`${colours.bold("a")}b`))).toBe(plain.dim(`${plain.bold("a")}b`));
});

it("a table is aligned with our colours and with escaped ones", () => {
  const rows = [
    [colours.red("a"), "x"],
    ["\u001b[30m", "y"],
  ];
  const [, ...lines] = forTerminal(drawTable(["A", "B"], rows, { colours })).split("\n");
  expect(lines).toEqual([`${plain.red("a")}           x`, "\\u001b[30m  y"]);
});
