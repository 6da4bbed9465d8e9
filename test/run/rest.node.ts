// `npm run test:rest`: every test that `npm test` leaves out, except those that install programs or the package.
// `--all` adds those. The name of a gate, of a part or of a list in `REPEATED_TESTS` runs only its tests.

import { parseArgs } from "node:util";
import { filePaths } from "../tidy/source-tree.ts";
import { GATES, REPEATED_TESTS, slowFilesOf } from "./gates.ts";
import { SLOW_PARTS } from "./kinds.ts";
import { runInLanes } from "./lanes.node.ts";

const { values, positionals } = parseArgs({ options: { all: { type: "boolean" } }, allowPositionals: true });
const known = [...GATES, ...Object.keys(SLOW_PARTS), ...Object.keys(REPEATED_TESTS)];
const unknown = positionals.find((name) => !known.includes(name));
if (unknown !== undefined) {
  console.error(`There is no gate or part "${unknown}". Name one of: ${known.join(", ")}.`);
  process.exit(2);
}
const usual = Object.keys(SLOW_PARTS).filter((part) => values.all || part !== "sites");
const names = positionals.length > 0 ? positionals : usual;

const paths = filePaths("test/");
const files = names.flatMap((name) => REPEATED_TESTS[name] ?? slowFilesOf(name, paths));
// Vitest would run the other files, and pass.
const missing = files.find((file) => !paths.includes(file));
if (missing !== undefined) {
  console.error(`test/run/gates.ts lists ${missing}, which does not exist.`);
  process.exit(2);
}

process.exitCode = await runInLanes(files);
