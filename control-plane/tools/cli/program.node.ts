// The whole command line as commander's tree. Each command is a file in commands/ that registers itself.

import { readFileSync } from "node:fs";
import { Command } from "commander";
import { packageFile } from "../package/locations.node.ts";
import { keepRepeatedOptions, refuseOptionsOfParent } from "./lost-options.node.ts";
import { forTerminal } from "./text/colours.node.ts";

/** Commands in the order that `--help` lists them. */
const COMMANDS = [
  "init",
  "up",
  "purge",
  "prefetch",
  "status",
  "latency",
  "deploy",
  "doctor",
  "explain",
  "tail",
  "top",
  "observe",
  "region",
  "config",
  "distances",
  "cost",
  "chaos",
  "token",
  "audit",
  "sign",
  "wrangler",
  "build",
  "completion",
];

/** The program with every command. Usage errors throw a `CommanderError` instead of ending the process. */
export async function buildProgram(): Promise<Command> {
  const { version } = JSON.parse(readFileSync(packageFile("package.json"), "utf8")) as {
    readonly version: string;
  };
  const program = new Command("npx meridian")
    .description("Run, purge, measure and operate a Meridian CDN.")
    .version(version, "-V, --version", "print the version")
    .showHelpAfterError("(see --help)");
  for (const name of COMMANDS) {
    const command = (await import(`./commands/${name}.node.ts`)) as { readonly register: (program: Command) => void };
    command.register(program);
  }
  program.hook("preAction", (_program, command) => {
    refuseUnknownCommand(command);
    refuseOptionsOfParent(command);
  });
  // Existing subcommands do not inherit these settings: without the override, a usage error would exit with 1.
  const prepare = (command: Command): void => {
    command.exitOverride();
    // Errors quote arguments and lines of files.
    command.configureOutput({
      writeOut: (text) => process.stdout.write(forTerminal(text)),
      writeErr: (text) => process.stderr.write(forTerminal(text)),
    });
    keepRepeatedOptions(command);
    if (isBothCommandAndGroup(command)) command.allowExcessArguments();
    command.commands.forEach(prepare);
  };
  prepare(program);
  return program;
}

/** `latency` does something by itself, and has commands below it. */
const isBothCommandAndGroup = ({ commands, registeredArguments }: Command): boolean =>
  commands.length > 0 && registeredArguments.length === 0;

/** For such a command, commander calls a misspelled command below it an excess argument, and suggests none. */
function refuseUnknownCommand(command: Command): void {
  const [unknown] = command.args;
  if (unknown === undefined || !isBothCommandAndGroup(command)) return;
  const names = command.commands.map((each) => each.name());
  command.error(`error: unknown command '${unknown}'\n(Did you mean ${names.join(", ")}?)`);
}
