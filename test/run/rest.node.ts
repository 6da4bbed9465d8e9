// `npm run test:rest`: every test that `npm test` leaves out, except those that install programs or the package.

import { filePaths } from "../tidy/source-tree.ts";
import { type Kind, kindOf } from "./kinds.ts";
import { runInLanes } from "./lanes.node.ts";

const REST: readonly Kind[] = ["timed", "alerts", "scenario", "platform", "proof"];

process.exitCode = await runInLanes(filePaths("test/").filter((path) => REST.some((kind) => kind === kindOf(path))));
