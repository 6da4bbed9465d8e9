// `npm run bench -- recording`: what a hit costs with everything that happens besides the response (metrics, top lists,
// self-checks, the request log, traces of 1 %), in relation to a script that records nothing.

import { startSubject } from "./server.node.ts";
import { compareScripts } from "./side-by-side.node.ts";

await compareScripts(
  {
    "records nothing": () => startSubject("nothing"),
    "metrics, top lists, self-checks": () => startSubject("usual"),
    "the same, request log and traces": () => startSubject("all"),
  },
  { "edge hit": "/edge/hit", hit: "/hit" },
);
