// npm runs this after it has installed a clone's dependencies, and before it packs the clone, which it also does to
// install a git URL. It builds the package. Plain JavaScript, for any Node.

import { existsSync, symlinkSync } from "node:fs";
import { dirname, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { ownNode, runModule } from "./own-node.mjs";

// A clone's scripts run on this link. npm 10 removes it together with the packages for other platforms.
const link = fileURLToPath(new URL("../../../node_modules/.bin/node", import.meta.url));
const node = ownNode();
if (node !== undefined && process.platform !== "win32" && !existsSync(link)) {
  symlinkSync(relative(dirname(link), node), link);
}

// `npx meridian` in a clone runs this file too, and uses the sources.
if (process.env.npm_command !== "exec") await runModule(new URL("./build.node.ts", import.meta.url));
