// The whole command line as commander's tree. Each command is a file in commands/ that registers itself.

import { readFileSync } from "node:fs";
import { Command, Help, type Option } from "commander";
import { packageFile } from "../package/locations.node.ts";
import { COMMAND_GROUPS, type ListedCommand } from "./command-list.node.ts";
import { hintFor } from "./guesses.ts";
import { refuseRewrittenPaths } from "./rewritten-paths.node.ts";
import { write } from "./terminal.node.ts";
import { columnsOf, joinSentences } from "./text/wrap.node.ts";

const COMMANDS = Object.values(COMMAND_GROUPS).flat();

/**
 * Builds the program. Given the arguments, it loads only the command that they name, because loading takes most of a
 * command's time. Usage errors throw a `CommanderError` instead of ending the process.
 */
export async function buildProgram(words?: readonly string[]): Promise<Command> {
  const { version } = JSON.parse(readFileSync(packageFile("package.json"), "utf8")) as {
    readonly version: string;
  };
  const program = new Command("npx meridian")
    .description("Run, purge, measure and operate a Meridian CDN.")
    .version(version, "-V, --version", "print the version")
    .showHelpAfterError("(see --help)");
  const needed = words === undefined ? COMMANDS : neededFor(words);
  for (const [heading, group] of Object.entries(COMMAND_GROUPS)) {
    for (const listed of group) {
      const command = needed.includes(listed) ? await load(program, listed) : addPlaceholder(program, listed);
      command.description(listed.description).helpGroup(heading);
    }
  }
  program.commandsGroup("Tools:").helpCommand(true).configureHelp({ formatItemList });
  program.hook("preAction", (_program, command) => {
    refuseUnknownCommand(command);
    refuseOptionsOfParent(command);
  });
  const isTerminal = columnsOf(process.stdout) !== undefined;
  // Configures a command and all its subcommands, which do not inherit later settings. Without `exitOverride`, a usage
  // error would exit with 1.
  const prepare = (command: Command): void => {
    command.exitOverride();
    // Errors quote arguments and lines of files, so they go through `write`, which escapes control characters.
    command.configureOutput({
      writeOut: (text) => write(process.stdout, isTerminal ? joinSentences(text) : text),
      writeErr: (text) => write(process.stderr, text),
      outputError: (text, print) => print(withHint(command, text)),
    });
    if (isTerminal) command.configureHelp({ ...command.configureHelp(), ...TERMINAL_HELP });
    keepRepeatedOptions(command);
    refuseRewrittenPaths(command);
    if (isBothCommandAndGroup(command)) command.allowExcessArguments();
    command.commands.forEach(prepare);
  };
  prepare(program);
  return program;
}

/**
 * The commands to load for these arguments. The program's own options take no values, so only the first command among
 * the arguments can run or show its help.
 */
function neededFor(words: readonly string[]): readonly ListedCommand[] {
  const named = words.flatMap((word) => COMMANDS.filter(({ name, alias }) => word === name || word === alias));
  // `completion` needs all commands, because it lists their options.
  return named[0]?.name === "completion" ? COMMANDS : named.slice(0, 1);
}

async function load(program: Command, { name }: ListedCommand): Promise<Command> {
  const file = (await import(`./commands/${name}.node.ts`)) as { readonly register: (program: Command) => void };
  file.register(program);
  return program.commands.at(-1) as Command;
}

/** Adds a command that never runs. It only appears in the program's help and in suggestions for a misspelled name. */
function addPlaceholder(program: Command, { name, alias, usage }: ListedCommand): Command {
  const command = program.command(`${name} ${usage.replace("[options]", "")}`.trim());
  // Commander prints "[options]" for a command that has any option.
  if (usage.includes("[options]")) command.option("--placeholder");
  return alias === undefined ? command : command.alias(alias);
}

/**
 * Replaces commander's "Did you mean" with a hint from guesses.ts, if there is one. Commander goes by spelling alone,
 * and proposes `relay` for `reload`.
 */
function withHint(command: Command, error: string): string {
  const hint = hintFor(command.parent === null ? "" : command.name(), error);
  return hint === undefined ? error : `${error.split("\n", 1)[0]}\n${hint}\n`;
}

/**
 * Help settings that leave more room for descriptions in a terminal. By default, commander does not wrap them below 40
 * columns.
 */
const TERMINAL_HELP = {
  minWidthToWrap: 20,
  subcommandTerm: (command: Command): string => new Help().subcommandTerm(command).replace(" [options]", ""),
};

/**
 * Formats a section of the help. The groups of commands stay under one heading, "Commands:", where tools look for them.
 */
function formatItemList(heading: string, items: string[]): string[] {
  const headings = Object.keys(COMMAND_GROUPS);
  if (!headings.includes(heading)) return items.length === 0 ? [] : [heading, ...items, ""];
  const [before, after] = [heading === headings[0] ? ["Commands:"] : [], heading === headings.at(-1) ? [""] : []];
  return [...before, ` ${heading}`, ...items, ...after];
}

/**
 * Whether a command has subcommands and no positional arguments. For example, both `latency` and `latency history` run.
 */
const isBothCommandAndGroup = ({ commands, registeredArguments }: Command): boolean =>
  commands.length > 0 && registeredArguments.length === 0;

/**
 * Reports a misspelled subcommand, as in `latency histroy`. Commander would call it an excess argument, and suggest
 * nothing.
 */
function refuseUnknownCommand(command: Command): void {
  const [unknown] = command.args;
  if (unknown === undefined || !isBothCommandAndGroup(command)) return;
  const names = command.commands.map((each) => each.name());
  command.error(`error: unknown command '${unknown}'\n(Did you mean ${names.join(", ")}?)`);
}

// Commander silently drops some options: all but the last of a repeated one, and a parent's options before a subcommand
// runs. The code below uses them, refuses them or warns of them.

/** Matches the flags of an option that takes a comma-separated list, such as `--regions <list>`. */
const LIST = /<(?:list|ids)>$/;

/**
 * Options that every subcommand tolerates, because scripts add them to all commands. They only say how to reach the
 * API.
 */
const CONNECTION = ["--api", "--token"];

/**
 * Joins the values of a repeated list option. For other options the last value wins, with a warning, so that a caller
 * can override a script's value.
 */
function keepRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    if (option.variadic || !(option.required || option.optional)) continue;
    if (LIST.test(option.flags)) joinValues(option);
    else nameSecondValue(command, option);
  }
}

function joinValues(option: Option): void {
  const { parseArg = (text: string): unknown => text } = option;
  const given: string[] = [];
  option.argParser((text) => {
    given.push(text);
    return parseArg(given.join(","), undefined);
  });
}

function nameSecondValue(command: Command, option: Option): void {
  let last: { readonly text: unknown; readonly value: unknown } | undefined;
  // Runs after commander's own listener, which stores the value.
  command.on(`option:${option.name()}`, (text: unknown) => {
    const value: unknown = command.getOptionValue(option.attributeName());
    if (last !== undefined && last.text !== text && !continues(value, last.value)) {
      command.configureOutput().writeErr?.(`warning: ${option.long} takes one value, so only the last one counts\n`);
    }
    last = { text, value };
  });
}

/** Whether `value` extends the array `before`, as for a repeatable option. */
const continues = (value: unknown, before: unknown): boolean =>
  Array.isArray(value) && Array.isArray(before) && before.every((item, index) => value[index] === item);

/** Refuses `purge list --tag a`: commander gives the option to `purge`, which does not run. */
function refuseOptionsOfParent(command: Command): void {
  const { parent } = command;
  const known = [...CONNECTION, ...command.options.map(({ long }) => long)];
  const lost = parent?.options.find(
    (option) => parent.getOptionValueSource(option.attributeName()) === "cli" && !known.includes(option.long),
  );
  if (lost === undefined) return;
  command.error(`error: ${lost.long} is an option of ${parent?.name()}, not of ${parent?.name()} ${command.name()}`);
}
