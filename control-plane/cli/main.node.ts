// The command line: `npx meridian` and, as `up`, `npm start`. A command sets `process.exitCode` and returns; only usage
// errors and unexpected errors arrive here, and each prints one line, never a stack. `exit-codes.ts` has the exit
// codes.

import { enableCompileCache } from "node:module";
import { CommanderError } from "commander";
import { printable } from "../../config/runtime/printable.ts";
import { endWithReader } from "../tools/cli/closed-output.node.ts";
import { buildProgram } from "../tools/cli/program.node.ts";
import { IS_CLONE, packageFile } from "../tools/package/locations.node.ts";

endWithReader();
// Compiling the commands takes a quarter of the time that `--help` needs. Node's usual folder for the compiled code is
// in the system's temporary one, where another user could plant code for this one. An installed package
// has no types to strip, and is never written to.
if (IS_CLONE) enableCompileCache(packageFile("node_modules/.cache/meridian"));
try {
  await (await buildProgram()).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) {
    process.exitCode = error.exitCode === 0 ? 0 : 2;
  } else {
    console.error(printable(`meridian: ${error instanceof Error ? error.message : String(error)}`));
    process.exitCode = 1;
  }
}
