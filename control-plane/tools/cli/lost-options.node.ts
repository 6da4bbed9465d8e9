// Options that commander would drop without a word: all but the last of a repeated one, and those of a command that
// are given to a command below it. Each is used, refused or named, in every command.

import type { Command, Option } from "commander";

/** Options whose value is a list with commas, by the name of that value. */
const LIST = /<(?:list|ids)>$/;

/** They say where the API is, not what to do, and scripts add them to every command. */
const CONNECTION = ["--api", "--token"];

/**
 * Joins the values of a repeated list. Of another option the last value counts, with a warning: that is how a caller
 * overrides what a script has written.
 */
export function keepRepeatedOptions(command: Command): void {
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
  // Commander's own listener has stored the value by now.
  command.on(`option:${option.name()}`, (text: unknown) => {
    const value: unknown = command.getOptionValue(option.attributeName());
    if (last !== undefined && last.text !== text && !continues(value, last.value)) {
      command.configureOutput().writeErr?.(`warning: ${option.long} takes one value, so only the last one counts\n`);
    }
    last = { text, value };
  });
}

/** Whether the option's own parser collects values. */
const continues = (value: unknown, before: unknown): boolean =>
  Array.isArray(value) && Array.isArray(before) && before.every((item, index) => value[index] === item);

/** Refuses `purge list --tag a`: commander gives the option to `purge`, which does not run. */
export function refuseOptionsOfParent(command: Command): void {
  const { parent } = command;
  const known = [...CONNECTION, ...command.options.map(({ long }) => long)];
  const lost = parent?.options.find(
    (option) => parent.getOptionValueSource(option.attributeName()) === "cli" && !known.includes(option.long),
  );
  if (lost === undefined) return;
  command.error(`error: ${lost.long} is an option of ${parent?.name()}, not of ${parent?.name()} ${command.name()}`);
}
