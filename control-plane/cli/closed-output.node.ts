// Decides what a command does when its output has lost its reader (`| head -1`, `| true`, a closed terminal).
// A command that only prints exits quietly at once, with the code that a shell shows for a tool killed by SIGPIPE.
// Every other command finishes its work without output, and its exit code reports that work. That is the default, so a
// new command cannot be stopped halfway. Output that cannot be written for another reason (a full disk) is a failure.

import type { Command } from "commander";
import { EXIT } from "./exit-codes.ts";

/**
 * The exit code of a tool whose reader is gone: 128 plus the number of SIGPIPE, as for `yes | head -1` in any shell.
 */
const EXIT_CLOSED_PIPE = 141;

/** The commands that change nothing. */
const PRINTING_COMMANDS = [
  ...["status", "top", "explain", "logs", "tail", "doctor", "audit", "sign", "cost", "distances", "completion"],
  ...["purge show", "purge list", "purge verify", "config diff", "config history", "token list"],
  ...["region list", "region replace", "latency history"],
];

/**
 * With any of these options, a command exits as soon as its output is closed. `--every` is listed because it would
 * otherwise run forever; its results are already saved.
 */
const PRINTING_OPTIONS = ["dryRun", "print", "printRecord", "every"];

/** Commands that print a secret only once. They fail if standard output is closed. */
const SECRET_COMMANDS = ["token create", "token rotate"];

/** Whether a write error means that the pipe is closed or the terminal is gone. */
const isClosed = ({ code }: NodeJS.ErrnoException): boolean =>
  code === "EPIPE" || code === "EIO" || code === "ENXIO" || code === "ERR_STREAM_DESTROYED" || code === "EBADF";

const incompleteText = ({ message }: Error): string =>
  `meridian: the output is incomplete, because it cannot be written: ${message}`;

const wordsOf = (command: Command): string[] => (command.parent ? [...wordsOf(command.parent), command.name()] : []);

/**
 * Makes the process exit when standard output loses its reader. A closed standard error is ignored. `protectChanges`
 * undoes this for commands that change something.
 */
export function endWithReader(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (isClosed(error)) process.exit(EXIT_CLOSED_PIPE);
    console.error(incompleteText(error));
    process.exit(EXIT.failed);
  });
  process.stderr.on("error", (error: NodeJS.ErrnoException) => {
    if (!isClosed(error)) throw error;
  });
}

/** Keeps `command` running even if its output is closed. Does nothing for commands that only print. */
export function protectChanges(command: Command): void {
  const name = wordsOf(command).join(" ");
  const hasPrintingOption = PRINTING_OPTIONS.some((option) => command.getOptionValue(option) !== undefined);
  if (PRINTING_COMMANDS.includes(name) || hasPrintingOption) return;
  const printsSecret = SECRET_COMMANDS.includes(name);
  let hasFailed = false;
  process.stderr.removeAllListeners("error").on("error", () => undefined);
  process.stdout.removeAllListeners("error").on("error", (error: NodeJS.ErrnoException) => {
    if (hasFailed || (isClosed(error) && !printsSecret)) return;
    hasFailed = true;
    console.error(incompleteText(error));
    if (printsSecret)
      console.error("If the token's secret is lost, get a new one with:  npx meridian token rotate NAME");
  });
  process.on("exit", (code) => {
    if (hasFailed && code === EXIT.done) process.exitCode = EXIT.failed;
  });
}
