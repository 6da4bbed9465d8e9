// Every command, option and environment variable is on the page of commands.

import { readFileSync } from "node:fs";
import { Command, Option } from "commander";
import { describe, expect, test } from "vitest";
import { addCommonOptions } from "../../control-plane/cli/common-options.node.ts";
import { buildProgram } from "../../control-plane/cli/program.node.ts";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { COMMANDS_PAGE, commandsPage, OPTION_GROUPS, unlistedVariables } from "./commands-page.ts";

describe("the page of commands", () => {
  test("has the command line's definitions (`npm run pages` writes it)", { timeout: 60_000 }, async () => {
    const page = commandsPage(await buildProgram());
    expect(readFileSync(ROOT + COMMANDS_PAGE, "utf8")).toBe(page);
    expect(page).not.toContain(ROOT);
  });

  test("has subcommands with their defaults and exit codes, the common options once, and no example or hidden option", () => {
    const program = new Command();
    addCommonOptions(program.command("a").description("do a").command("b").description("do b"))
      .argument("<host>", "such as *.example")
      .option("--limit <n>", "how many", "20")
      .addOption(new Option("--secret").hideHelp())
      .addHelpText("after", "\nExample:\n  npx meridian a b c\n\nExit codes: 0 done, 3 half.");
    const page = commandsPage(program);
    expect(page).toContain("### a b\n\n`a b <host>`\n\nDo b.");
    expect(page).toContain('- `host`: such as \\*.example\n- `--limit <n>`: how many (default: "20")');
    expect(page).toContain("Exit codes: 3 half.");
    expect(page).not.toContain("a b c");
    expect(page.match(/--api <url>/g)).toHaveLength(1);
    expect(page).not.toContain("--secret");
  });

  test("explains an option that subcommands share once, and again for another command", () => {
    const program = new Command();
    const a = program.command("a");
    for (const one of [a.command("b"), a.command("c"), program.command("d")]) one.option("--all", "every one");
    const page = commandsPage(program);
    expect(page).toContain("`a c [--all]`");
    expect(page.match(/every one/g)).toHaveLength(2);
  });

  test("gives options with one purpose one line, and names the commands that lack the common ones", () => {
    const program = new Command();
    program.command("a").option("--b <n>", "one").option("--c", "two").option("--d", "three");
    addCommonOptions(program.command("e"));
    const page = commandsPage(program, [{ command: "a", flags: ["--b", "--c"], purpose: "both" }]);
    expect(page).toContain("\n\n- `--b`, `--c`: both\n- `--d`: three\n");
    expect(page).toContain("take no token: `a`.");
  });

  test.each(OPTION_GROUPS)(
    "names $flags, which `$command` has and the linked page explains",
    { timeout: 60_000 },
    async (group) => {
      const command = group.command
        .split(" ")
        .reduce<Command | undefined>(
          (above, name) => above?.commands.find((one) => one.name() === name),
          await buildProgram(),
        );
      expect(command?.options.map(({ long }) => long)).toEqual(expect.arrayContaining([...group.flags]));
      for (const [, path] of group.purpose.matchAll(/\]\(([^#)]+)/g)) {
        const page = readFileSync(`${ROOT}docs/reference/${path}`, "utf8");
        expect(group.flags.filter((flag) => !page.includes(flag))).toEqual([]);
      }
    },
  );

  test("lists every variable of Meridian that a command reads", () => {
    expect(unlistedVariables(readTree(".ts"))).toEqual([]);
  });

  test("lacks a variable that is new", () => {
    const text = 'process.env.MERIDIAN_A ?? environment.MERIDIAN_API ?? read("MERIDIAN_B")';
    expect(unlistedVariables([{ path: "control-plane/cli/a.ts", text }])).toEqual(["MERIDIAN_A", "MERIDIAN_B"]);
  });
});
