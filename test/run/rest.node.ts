// `npm run test:rest`: every test that `npm test` leaves out, except those that install programs or the package.
// `--all` adds those. They then start while the last scenarios end, so no core waits between the two.
// Names of parts, as `.ci/run` has them, run only those.

import { parseArgs } from "node:util";
import { filePaths } from "../tidy/source-tree.ts";
import { kindOf, SLOW_PARTS } from "./kinds.ts";
import { runInLanes } from "./lanes.node.ts";

const { values, positionals } = parseArgs({ options: { all: { type: "boolean" } }, allowPositionals: true });
const usual = Object.keys(SLOW_PARTS).filter((part) => values.all || part !== "sites");
const kinds = (positionals.length > 0 ? positionals : usual).flatMap((part) => {
  const own = Object.hasOwn(SLOW_PARTS, part) ? SLOW_PARTS[part] : undefined;
  if (own !== undefined) return own;
  console.error(`There is no part "${part}". The parts are: ${Object.keys(SLOW_PARTS).join(", ")}.`);
  return process.exit(2);
});

process.exitCode = await runInLanes(filePaths("test/").filter((path) => kinds.some((kind) => kind === kindOf(path))));
