// The command line: `npx meridian` and, as `up`, `npm start`. A command sets `process.exitCode` and returns; only usage
// errors and unexpected errors arrive here, and each prints one line, never a stack. `exit-codes.ts` has the exit
// codes.

import { enableCompileCache } from "node:module";
import { CommanderError } from "commander";
import { COMPILE_CACHE } from "../package/locations.node.ts";
import { endWithReader, protectChanges } from "./closed-output.node.ts";
import { printFailureAsJson } from "./json-failure.node.ts";
import { buildProgram } from "./program.node.ts";
import { write } from "./terminal.node.ts";

endWithReader();
const failure = printFailureAsJson(process.argv.slice(2));
// Compiled code is cached, because compiling the commands takes a quarter of the time that `--help` needs.
if (COMPILE_CACHE !== undefined) enableCompileCache(COMPILE_CACHE);
try {
  const program = await buildProgram(process.argv.slice(2));
  await program.hook("preAction", (_program, command) => protectChanges(command)).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) {
    process.exitCode = error.exitCode === 0 ? 0 : 2;
    if (!error.code.startsWith("commander.")) failure.code = error.code;
  } else {
    write(process.stderr, `meridian: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  }
}
