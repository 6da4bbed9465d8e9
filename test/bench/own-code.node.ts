// `npm run bench -- own-code`: what a request costs through a team's code that only passes it on, before the cache and
// behind it, in relation to a script without own code.

import { fileURLToPath } from "node:url";
import { startSubject } from "./server.node.ts";
import { compareScripts } from "./side-by-side.node.ts";

const PASSING_ON = fileURLToPath(new URL("./passing-on/meridian.worker.ts", import.meta.url));

await compareScripts(
  { "no own code": () => startSubject(), "passed on": () => startSubject("usual", undefined, PASSING_ON) },
  {
    "edge hit": "/edge/hit",
    "edge hit, compressed": "/edge/page",
    "shard hit": "/hit",
    "shard hit, compressed": "/page",
  },
);
