// `npm run test:rest`: every test that `npm test` leaves out, except those that install programs or the package.
// `--all` adds those. The name of a gate, of a part or of a list in `REPEATED_TESTS` runs only its tests.
// `--gate` narrows a part to the files of one gate.
// `--new-isolates` plays the second run instead (second-run.ts): all of it, or the share of the named gates.

import { parseArgs } from "node:util";
import { filePaths, readTree } from "../tidy/source-tree.ts";
import { GATES, REPEATED_TESTS, slowFilesOf } from "./gates.ts";
import { SLOW_PARTS } from "./kinds.ts";
import { runInLanes, runWithNewIsolates } from "./lanes.node.ts";
import { secondGateOf, storiesIn } from "./second-run.ts";

const flag = { type: "boolean" } as const;
const { values, positionals } = parseArgs({
  options: { all: flag, "new-isolates": flag, gate: { type: "string" } },
  allowPositionals: true,
});
const isSecondRun = values["new-isolates"] === true;
const known: readonly string[] = isSecondRun
  ? GATES
  : [...GATES, ...Object.keys(SLOW_PARTS), ...Object.keys(REPEATED_TESTS)];
const unknown = positionals.find((name) => !known.includes(name));
if (unknown !== undefined) {
  console.error(`There is no gate or part "${unknown}". Name one of: ${known.join(", ")}.`);
  process.exit(2);
}
if (values.gate !== undefined && !GATES.some((gate) => gate === values.gate)) {
  console.error(`There is no gate "${values.gate}". Name one of: ${GATES.join(", ")}.`);
  process.exit(2);
}

function firstRun(): string[] {
  const usual = Object.keys(SLOW_PARTS).filter((part) => values.all || part !== "sites");
  const names = positionals.length > 0 ? positionals : usual;
  const paths = filePaths("test/");
  const ofGate = values.gate === undefined ? paths : slowFilesOf(values.gate, paths);
  const files = names.flatMap((name) => REPEATED_TESTS[name] ?? slowFilesOf(name, ofGate));
  // Vitest would run the other files, and pass.
  const missing = files.find((file) => !paths.includes(file));
  if (missing !== undefined) {
    console.error(`test/run/gates.ts lists ${missing}, which does not exist.`);
    process.exit(2);
  }
  return files;
}

function secondRun(): string[] {
  const gates: readonly string[] = positionals.length > 0 ? positionals : GATES;
  return storiesIn(readTree(".ts")).filter((path) => gates.includes(secondGateOf(path)));
}

process.exitCode = await (isSecondRun ? runWithNewIsolates(secondRun()) : runInLanes(firstRun()));
