// `npm run test:rest`: every test that `npm test` leaves out, except those that install programs or the package.
// `--all` adds those. They then start while the last scenarios end, so no core waits between the two.

import { parseArgs } from "node:util";
import { filePaths } from "../tidy/source-tree.ts";
import { type Kind, kindOf } from "./kinds.ts";
import { runInLanes } from "./lanes.node.ts";

const REST: readonly Kind[] = ["timed", "alerts", "scenario", "platform", "proof"];

const { all } = parseArgs({ options: { all: { type: "boolean" } } }).values;
const kinds: readonly Kind[] = all ? [...REST, "sites", "package"] : REST;

process.exitCode = await runInLanes(filePaths("test/").filter((path) => kinds.some((kind) => kind === kindOf(path))));
