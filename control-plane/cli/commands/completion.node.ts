// `meridian completion`: prints a shell's script for tab completion. The script is generated from commander's tree, so
// it always matches the commands. It finds the command typed so far, and then offers an option's values, the options
// (after a dash), or else subcommands or arguments.

import { Argument, type Command, type Option } from "commander";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { quoted, wordFor } from "../../input/shell-word.ts";
import { installedFile } from "../../package/locations.node.ts";
import { processTerminal, type Terminal } from "../terminal.node.ts";
import { verbatim } from "../text/wrap.node.ts";

const ENTRY = installedFile("control-plane/cli/meridian.mjs");

const START_UP_LINES = `  ~/.bashrc
    source <(node ${wordFor(ENTRY)} completion bash)
  ~/.zshrc
    source <(node ${wordFor(ENTRY)} completion zsh)
  ~/.config/fish/config.fish
    node ${wordFor(ENTRY)} completion fish | source`;

/** Adds `completion`. It describes all commands of `program`, also those that are added later. */
export function register(program: Command, terminal: Terminal = processTerminal()): void {
  program
    .command("completion")
    .addArgument(new Argument("<shell>", "your shell").choices(SHELLS))
    .addHelpText(
      "after",
      `
Add the line for your shell to its start-up file. It also makes the meridian command available in every folder.`,
    )
    .addHelpText("after", verbatim(START_UP_LINES, terminal))
    .action((shell: Shell) =>
      terminal.out(verbatim(completionScript(shell, completableCommands(program), ENTRY), terminal)),
    );
}

/** The completions of a value: a list of words, file names, or none. */
export type Completable = readonly string[] | "files" | undefined;

export interface CompletableOption {
  /** The option's short and long form, such as `-V` and `--version`. */
  readonly names: readonly string[];
  readonly description: string;
  readonly takesValue: boolean;
  readonly values: Completable;
}

export interface CompletableCommand {
  /** The command's words after `meridian`, such as `purge list`. Empty for the program itself. */
  readonly path: string;
  readonly commands: readonly { readonly name: string; readonly description: string }[];
  readonly options: readonly CompletableOption[];
  /** The completions of the command's first argument. */
  readonly values: Completable;
}

/** Lists `command` and all its subcommands, recursively. */
export function completableCommands(command: Command, path = ""): CompletableCommand[] {
  const help = command.createHelp();
  const commands = help.visibleCommands(command);
  const own: CompletableCommand = {
    path,
    commands: commands.map((each) => ({ name: each.name(), description: each.description() })),
    options: help.visibleOptions(command).map((option) => ({
      names: [option.short, option.long].filter((name) => typeof name === "string"),
      description: option.description,
      takesValue: option.required || option.optional,
      values: valuesOf(option, option.flags),
    })),
    values: command.registeredArguments[0] && valuesOfArgument(command.registeredArguments[0]),
  };
  // `help` is commander's own and has nothing below it.
  const below = commands.filter((each) => each.name() !== "help");
  return [own, ...below.flatMap((each) => completableCommands(each, `${path} ${each.name()}`.trim()))];
}

const valuesOf = ({ argChoices }: Option | Argument, placeholder: string): Completable =>
  argChoices ?? (/<(file|folder)/.test(placeholder) ? "files" : undefined);

/**
 * The completions of an argument. One that takes a region is recognized by its description, which lists all regions.
 */
const valuesOfArgument = (argument: Argument): Completable =>
  argument.description === REGION_IDS.join(" ") ? REGION_IDS : valuesOf(argument, `<${argument.name()}>`);

const SHELLS = ["bash", "zsh", "fish"] as const;
export type Shell = (typeof SHELLS)[number];

/**
 * Generates a shell's completion script. Unless a `meridian` command exists, the script defines one that runs
 * `program`, the path of `meridian.mjs`, so that it works in every folder without npx.
 */
export function completionScript(shell: Shell, commands: readonly CompletableCommand[], program: string): string {
  const runs = `command node ${quoted(program)}`;
  const define =
    shell === "fish"
      ? `type -q meridian; or function meridian; ${runs} $argv; end`
      : `command -v meridian > /dev/null || meridian() { ${runs} "$@"; }`;
  return [
    `# Completion of meridian for ${shell}, written by: npx meridian completion ${shell}`,
    define,
    WRITERS[shell](commands),
  ].join("\n");
}

/** The `case` branches, for bash and zsh, that give the completions of each option's value. */
const valueCases = ({ options }: CompletableCommand): string =>
  options
    .filter(({ takesValue }) => takesValue)
    .map(({ names, values }) => `${names.join("|")}) ${assignValues(values)} ;;`)
    .join(" ");
const assignValues = (values: Completable): string =>
  values === "files" ? "values=files" : `values=${quoted((values ?? []).join(" "))}`;

/**
 * Shell code that finds the command typed so far, and stores it in `at` (zsh reserves `path`). It leaves `values` set
 * if the current word is an option's value.
 */
const WALK = `  for ((index = first; index < current; index++)); do
    word=\${line[index]}
    if [[ $word == -* ]]; then unset values; _meridian_value "$at" "$word"
    elif [[ -n \${values+set} ]]; then unset values
    elif [[ " $(_meridian_commands "$at") " == *" $word "* ]]; then at="\${at:+$at }$word"
    fi
  done`;

const branches = (commands: readonly CompletableCommand[], body: (command: CompletableCommand) => string): string =>
  commands.map((command) => `    ${quoted(command.path)}) ${body(command)} ;;`).join("\n");

const SHARED = (commands: readonly CompletableCommand[]): string => `_meridian_commands() {
  case "$1" in
${branches(
  commands.filter((command) => command.commands.length > 0),
  (command) => `echo ${quoted(command.commands.map(({ name }) => name).join(" "))}`,
)}
  esac
}
_meridian_value() {
  case "$1" in
${branches(
  commands.filter(({ options }) => options.some(({ takesValue }) => takesValue)),
  (command) => `case "$2" in ${valueCases(command)} esac`,
)}
  esac
}`;

const bash = (commands: readonly CompletableCommand[]): string => `${SHARED(commands)}
_meridian() {
  local at="" word index values options first=1 current=$COMP_CWORD
  local -a line=("\${COMP_WORDS[@]}")
  unset values
${WALK}
  word=\${COMP_WORDS[COMP_CWORD]}
  if [[ -z \${values+set} ]]; then
    case "$at" in
${branches(commands, (command) => {
  const names = command.options.flatMap((option) => option.names).join(" ");
  return `options=${quoted(names)}; ${assignValues(command.values)}`;
})}
    esac
    if [[ $word == -* ]]; then values=$options
    else
      local below=$(_meridian_commands "$at")
      [[ -n $below ]] && values=$below
    fi
  fi
  if [[ $values == files ]]; then
    compopt -o filenames 2> /dev/null
    COMPREPLY=($(compgen -f -- "$word"))
  else
    COMPREPLY=($(compgen -W "$values" -- "$word"))
  fi
}
complete -F _meridian meridian`;

/** The `name:description` words for zsh's _describe. A name must not contain a colon, which is not escaped. */
const described = (names: readonly string[], description: string): string =>
  names.map((name) => quoted(`${name}:${description}`)).join(" ");

const zsh = (commands: readonly CompletableCommand[]): string => `${SHARED(commands)}
_meridian() {
  local at="" word index values first=2 current=$CURRENT
  local -a line=("\${words[@]}") below options
  unset values
${WALK}
  if [[ -z \${values+set} ]]; then
    case "$at" in
${branches(
  commands,
  (command) =>
    `below=(${command.commands.map(({ name, description }) => described([name], description)).join(" ")}); ` +
    `options=(${command.options.map(({ names, description }) => described(names, description)).join(" ")}); ` +
    assignValues(command.values),
)}
    esac
    if [[ \${words[CURRENT]} == -* ]]; then _describe -o option options; return; fi
    if ((\${#below})); then _describe command below; return; fi
  fi
  if [[ $values == files ]]; then _files
  elif [[ -n $values ]]; then compadd -- \${=values}
  fi
}
(($+functions[compdef])) || { autoload -Uz compinit && compinit; }
compdef _meridian meridian`;

const fish = (commands: readonly CompletableCommand[]): string => {
  const paths = commands.map(({ path }) => quoted(path)).join(" ");
  const beforeValues = commands.flatMap(({ path, options }) =>
    options.flatMap(({ names, takesValue }) => (takesValue ? names.map((name) => quoted(`${path} ${name}`)) : [])),
  );
  const at = (path: string): string => `complete -c meridian -n ${quoted(`__meridian_at "${path}"`)}`;
  const values = (completable: Completable): string =>
    completable === "files" ? " -rF" : completable === undefined ? "" : ` -a ${quoted(completable.join(" "))}`;
  const lines = commands.flatMap((command) => [
    ...command.commands.map(({ name, description }) => `${at(command.path)} -a ${name} -d ${quoted(description)}`),
    ...command.options.map(({ names, description, takesValue, values: of }) => {
      const flags = names.map((name) => (name.startsWith("--") ? ` -l ${name.slice(2)}` : ` -s ${name.slice(1)}`));
      return `${at(command.path)}${flags.join("")}${takesValue && of !== "files" ? " -x" : ""}${values(of)} -d ${quoted(description)}`;
    }),
    ...(command.values === undefined ? [] : [`${at(command.path)}${values(command.values)}`]),
  ]);
  return `function __meridian_at
  set -l path ""
  set -l before ""
  for word in (commandline -opc)[2..]
    set -l next (string trim -- "$path $word")
    contains -- $next ${paths}; and not contains -- "$path $before" ${beforeValues.join(" ")}; and set path $next
    set before $word
  end
  test "$path" = "$argv[1]"
end
complete -c meridian -f
${lines.join("\n")}`;
};

const WRITERS: Readonly<Record<Shell, (commands: readonly CompletableCommand[]) => string>> = { bash, zsh, fish };
