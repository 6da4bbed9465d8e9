// The process in which `loadSourceAgain` loads a configuration. It sends the result to its parent and exits, even if the
// configuration has left a timer or a connection behind.

import { loadSource } from "./config-source.node.ts";

process.send?.(await loadSource(process.argv[2] as string), () => process.exit(0));
